#include "redis/geo/geo_index.h"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <string_view>
#include <vector>

namespace henge {
namespace {

constexpr double kEarthRadiusM = 6372797.560856;
constexpr double kRadiansOfDegree = std::numbers::pi / 180;
constexpr double kGreatestLongitude = 180;
constexpr double kGreatestLatitude = 85.05112878;  // The limit of the Web Mercator projection.
constexpr double kLatitudeOfPole = 90;

constexpr int kGeoAxisBits = 26;
constexpr double kGeoAxisSteps = 1 << kGeoAxisBits;
// The number of possible scores. The greatest longitude and the greatest latitude each need one extra bit.
constexpr uint64_t kGeoScores = uint64_t{1} << 2 * (kGeoAxisBits + 1);
constexpr uint64_t kGeoScoresOfHemisphere = uint64_t{1} << (2 * kGeoAxisBits - 1);

// A rectangle with at most this many members is not halved, because testing them all is faster.
constexpr size_t kFewGeoMembers = 8;
// Widens a bounding box by more than its rounding errors.
constexpr double kGeoMarginDegrees = 1e-5;

// Returns the coordinate's bits, spread to the even bit positions.
uint64_t GeoAxisBitsOf(double degrees, double greatest) {
  const auto step = static_cast<uint64_t>((degrees + greatest) / (2 * greatest) * kGeoAxisSteps);
  uint64_t bits = 0;
  for (int i = 0; i <= kGeoAxisBits; ++i) bits |= (step >> i & 1) << 2 * i;
  return bits;
}

double DegreesOfGeoAxis(uint64_t bits, double greatest) {
  uint32_t step = 0;
  for (int i = 0; i <= kGeoAxisBits; ++i) step |= (bits >> 2 * i & 1) << i;
  const auto edge = [greatest](uint32_t at) { return at / kGeoAxisSteps * (2 * greatest) - greatest; };
  return std::min((edge(step) + edge(step + 1)) / 2, greatest);
}

uint64_t GeoBitsOf(const GeoPoint& point, double greatest_latitude) {
  return GeoAxisBitsOf(point.longitude, kGreatestLongitude) << 1 | GeoAxisBitsOf(point.latitude, greatest_latitude);
}

GeoPoint PointOfGeoBits(uint64_t bits) {
  return {DegreesOfGeoAxis(bits >> 1, kGreatestLongitude), DegreesOfGeoAxis(bits, kGreatestLatitude)};
}

// Returns how many degrees of longitude and latitude the area extends from its center.
GeoPoint ReachOf(const GeoArea& area) {
  const double north = area.height_m / 2 / kEarthRadiusM;
  const double latitude = std::abs(area.center.latitude) * kRadiansOfDegree;
  // A box spans the most degrees of longitude at its edge next to the pole. The haversine formula for that edge works
  // on half angles, so for a box the angle is halved here and doubled again below.
  const double parts = area.box ? 2 : 1;
  const double widest_at = area.box ? std::min(latitude + north, kGreatestLatitude * kRadiansOfDegree) : latitude;
  const double angle = std::min(area.width_m / 2 / kEarthRadiusM / parts, std::numbers::pi / 2);
  const double sine = std::sin(angle) / std::cos(widest_at);
  const double east = sine < 1 ? parts * std::asin(sine) : std::numbers::pi;
  return {east / kRadiansOfDegree + kGeoMarginDegrees, north / kRadiansOfDegree + kGeoMarginDegrees};
}

enum class GeoOverlap : uint8_t { kNone, kPart, kWhole };

// Returns how much of the interval from `low` to `high` lies within `reach` degrees of `center`, the short way round.
GeoOverlap OverlapOnAxis(double low, double high, double center, double reach) {
  const double apart = std::abs(std::remainder((low + high) / 2 - center, 2 * kGreatestLongitude));
  const double half = (high - low) / 2;
  return apart - half > reach ? GeoOverlap::kNone : apart + half > reach ? GeoOverlap::kPart : GeoOverlap::kWhole;
}

// A rectangle on the map: the scores that have a common prefix, and the ranks of their members in the sorted set.
struct GeoRectangle {
  uint64_t first_score = 0;
  uint64_t scores = 0;
  size_t begin = 0;
  size_t end = 0;
};

}  // namespace

GeoPoint GeoPoint::OfScore(double score) {
  return PointOfGeoBits(score >= 0 && score < kGeoScores ? static_cast<uint64_t>(score) : 0);
}

bool GeoPoint::valid() const {
  return std::abs(longitude) <= kGreatestLongitude && std::abs(latitude) <= kGreatestLatitude;
}

double GeoPoint::Score() const { return static_cast<double>(GeoBitsOf(*this, kGreatestLatitude)); }

std::string GeoPoint::Geohash() const {
  constexpr std::string_view kLetters = "0123456789bcdefghjkmnpqrstuvwxyz";
  const uint64_t bits = GeoBitsOf(*this, kLatitudeOfPole);
  std::string text;
  for (int shift = 2 * kGeoAxisBits - 5; shift >= 0; shift -= 5) text += kLetters[(bits >> shift) % kLetters.size()];
  return text + kLetters[0];
}

// The haversine formula.
double GeoPoint::MetersTo(const GeoPoint& other) const {
  const double from = latitude * kRadiansOfDegree;
  const double to = other.latitude * kRadiansOfDegree;
  const double east = std::sin((other.longitude * kRadiansOfDegree - longitude * kRadiansOfDegree) / 2);
  if (east == 0) return kEarthRadiusM * std::abs(to - from);
  const double north = std::sin((to - from) / 2);
  const double haversine = north * north + std::cos(from) * std::cos(to) * east * east;
  return 2 * kEarthRadiusM * std::asin(std::sqrt(std::min(haversine, 1.0)));
}

std::optional<double> GeoArea::MetersTo(const GeoPoint& point) const {
  const GeoPoint corner{center.longitude, point.latitude};
  if (box && (center.MetersTo(corner) > height_m / 2 || point.MetersTo(corner) > width_m / 2)) return std::nullopt;
  const double meters = center.MetersTo(point);
  return box || meters <= width_m / 2 ? std::optional(meters) : std::nullopt;
}

void VisitRanksNear(const MemberIndex& index, const GeoArea& area, GeoRunVisitor visit) {
  const GeoPoint reach = ReachOf(area);
  const auto rank_of = [&](uint64_t score) { return index.CountBelow(static_cast<double>(score), ""); };
  std::vector<GeoRectangle> stack = {{0, kGeoScores, rank_of(0), rank_of(kGeoScores)}};
  while (!stack.empty()) {
    const auto [first_score, scores, begin, end] = stack.back();
    stack.pop_back();
    const GeoPoint low = PointOfGeoBits(first_score);
    const GeoPoint high = PointOfGeoBits(first_score + scores - 1);
    const GeoOverlap overlap =
        std::min(OverlapOnAxis(low.longitude, high.longitude, area.center.longitude, reach.longitude),
                 OverlapOnAxis(low.latitude, high.latitude, area.center.latitude, reach.latitude));
    if (begin == end || overlap == GeoOverlap::kNone) continue;
    const bool halve =
        scores > kGeoScoresOfHemisphere || (overlap == GeoOverlap::kPart && end - begin > kFewGeoMembers);
    if (!visit(begin, halve ? begin : end)) return;
    if (!halve) continue;
    const uint64_t half = scores / 2;
    const size_t middle = rank_of(first_score + half);
    stack.push_back({first_score + half, half, middle, end});
    stack.push_back({first_score, half, begin, middle});
    // Rectangles are visited by ascending score, except that the center's hemisphere comes first, as in Redis.
    if (half == kGeoScoresOfHemisphere && area.center.longitude >= 0) std::reverse(stack.end() - 2, stack.end());
  }
}

}  // namespace henge
