// Pure functions that use a sorted set as an index of places on Earth.
//
// As in Redis, a score interleaves 26 bits of the longitude with 26 of the latitude, and the Earth is a sphere. Scores
// with a common prefix lie in one rectangle, so a search keeps halving the rectangles that touch its area.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "redis/model/types/member_index.h"

namespace henge {

// A place on Earth, in degrees.
struct GeoPoint {
  double longitude = 0;
  double latitude = 0;

  // Returns the middle of the score's rectangle. Any score gives a valid point.
  static GeoPoint OfScore(double score);

  bool valid() const;
  // Score() and Geohash() require valid(). Geohash() returns the standard form with 11 letters.
  double Score() const;
  std::string Geohash() const;
  double MetersTo(const GeoPoint& other) const;
};

// The area of a search: a box, or a circle whose diameter is both `width_m` and `height_m`.
struct GeoArea {
  GeoPoint center;
  bool box = false;
  double width_m = 0;
  double height_m = 0;

  // Returns the point's distance from the center, or nullopt if the point lies outside the area.
  std::optional<double> MetersTo(const GeoPoint& point) const;
};

// VisitRanksNear() calls `visit` with ranges of ranks in the sorted set, until `visit` returns false. The ranges hold
// all members in the area, and a few outside its bounding box. `visit` also gets an empty range for each search in the
// index, so that the caller can count that work against its limit.
using GeoRunVisitor = absl::FunctionRef<bool(size_t begin, size_t end)>;
void VisitRanksNear(const MemberIndex& index, const GeoArea& area, GeoRunVisitor visit);

}  // namespace henge
