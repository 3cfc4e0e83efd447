// A sorted set as an index of places on Earth. Pure.
//
// As in Redis, a score interleaves 26 bits of the longitude with 26 of the latitude, and the Earth is a sphere. Scores
// with a common prefix lie in one rectangle, so a search halves the rectangles that touch its area.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "redis/model/types/member_index.h"

namespace henge {

// In degrees.
struct GeoPoint {
  double longitude = 0;
  double latitude = 0;

  // The middle of the score's rectangle. Any score gives a valid point.
  static GeoPoint OfScore(double score);

  bool valid() const;
  // Both of a valid point. The standard geohash has 11 letters.
  double Score() const;
  std::string Geohash() const;
  double MetersTo(const GeoPoint& other) const;
};

// A box, or a circle with the diameter `width_m`, which is also its height.
struct GeoArea {
  GeoPoint center;
  bool box = false;
  double width_m = 0;
  double height_m = 0;

  // From the center; nothing if the point lies outside.
  std::optional<double> MetersTo(const GeoPoint& point) const;
};

// Calls `visit` with runs of ranks until it returns false. The runs hold all members in the area, and few beyond its
// bounding box. An empty run stands for a search in the index, so that the caller can count that work.
using GeoRunVisitor = absl::FunctionRef<bool(size_t begin, size_t end)>;
void VisitRanksNear(const MemberIndex& index, const GeoArea& area, GeoRunVisitor visit);

}  // namespace henge
