// The geospatial commands, which work on sorted sets.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "redis/command_table.h"
#include "redis/geo/geo_index.h"
#include "redis/member_access.h"
#include "redis/sets/scores.h"

namespace henge {
namespace {

// The costs in work steps of measuring the distance to a member, and of printing its coordinates.
constexpr size_t kStepsOfGeoTest = 80;
constexpr size_t kStepsOfGeoReply = 300;

constexpr std::pair<std::string_view, double> kMetersOfUnits[] = {
    {"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};

std::optional<double> ReadMetersOfUnit(CommandCall& call, size_t at) {
  for (const auto& [unit, meters] : kMetersOfUnits) {
    if (IsWord(call.words[at], unit)) return meters;
  }
  call.reply.Error("ERR unsupported unit provided. please use M, KM, FT, MI");
  return std::nullopt;
}

bool ReadGeoPoint(CommandCall& call, size_t at, GeoPoint* point) {
  const std::optional<double> longitude = ReadDouble(call, at);
  const std::optional<double> latitude = longitude ? ReadDouble(call, at + 1) : std::nullopt;
  if (!latitude) return false;
  *point = {*longitude, *latitude};
  return point->valid() ||
         call.Refuse(absl::StrFormat("ERR invalid longitude,latitude pair %f,%f", *longitude, *latitude));
}

std::optional<GeoPoint> PointOfMember(const MemberIndex& index, std::string_view name) {
  const Element* member = index.Find(name);
  return member != nullptr ? std::optional(GeoPoint::OfScore(member->score())) : std::nullopt;
}

void ReplyWithDistance(double distance, ReplyWriter& reply) { reply.Bulk(absl::StrFormat("%.4f", distance)); }

void ReplyWithGeoPoint(const std::optional<GeoPoint>& point, ReplyWriter& reply) {
  if (!point) return reply.NullArray();
  reply.Array(2);
  reply.Double(FormatRedisFloat(point->longitude));
  reply.Double(FormatRedisFloat(point->latitude));
}

void ReplyWithGeohash(const std::optional<GeoPoint>& point, ReplyWriter& reply) {
  point ? reply.Bulk(point->Geohash()) : reply.Null();
}

void RunGeoAdd(CommandCall& call) {
  ScoreOptions options;
  size_t at = 2;
  while (at < call.words.size() && options.TakeBasic(call.words[at])) ++at;
  const size_t left = call.words.size() - at;
  if (left == 0 || left % 3 != 0 || (options.only_new && options.only_existing)) return call.reply.Error(kSyntaxError);
  std::vector<ScoredName> members;
  for (GeoPoint point; at < call.words.size(); at += 3) {
    if (!ReadGeoPoint(call, at, &point)) return;
    members.push_back({point.Score(), call.words[at + 2]});
  }
  AddScores(call, members, options);
}

void RunGeoLookup(CommandCall& call, decltype(&ReplyWithGeoPoint) show) {
  const MemberIndex* index = MembersToRead(call, call.key(), KeyType::kSortedSet);
  if (index == nullptr) return;
  call.reply.Array(call.words.size() - 2);
  for (size_t at = 2; at < call.words.size() && call.Spend(kStepsOfGeoReply); ++at) {
    show(PointOfMember(*index, call.words[at]), call.reply);
  }
}

void RunGeoDist(CommandCall& call) {
  if (call.words.size() > 5) return call.reply.Error(kSyntaxError);
  const std::optional<double> unit_m = call.words.size() == 5 ? ReadMetersOfUnit(call, 4) : 1;
  const MemberIndex* index = unit_m ? MembersToRead(call, call.key(), KeyType::kSortedSet) : nullptr;
  if (index == nullptr || !call.Spend(kStepsOfGeoReply)) return;
  const std::optional<GeoPoint> from = PointOfMember(*index, call.words[2]);
  const std::optional<GeoPoint> to = PointOfMember(*index, call.words[3]);
  (from && to) ? ReplyWithDistance(from->MetersTo(*to) / *unit_m, call.reply) : call.reply.Null();
}

// The syntaxes of GEORADIUS, GEORADIUSBYMEMBER and GEOSEARCH, in that order.
enum class GeoSyntax : uint8_t { kAroundPoint, kAroundMember, kOptions };

// Parses and runs one search command. A method that returns false has written the error reply.
class GeoSearch {
 public:
  GeoSearch(CommandCall& call, GeoSyntax syntax) : call_(call), syntax_(syntax) {}

  void Run() {
    if (syntax_ == GeoSyntax::kOptions && may_store()) destination_ = call_.words[Take(1)];
    index_ = MembersToRead(call_, call_.words[Take(1)], KeyType::kSortedSet);
    if (index_ == nullptr || !ReadFixedWords()) return;
    while (at_ < call_.words.size()) {
      if (!ReadOption(call_.words[Take(1)])) return;
    }
    if (!CheckOptions()) return;
    Find();
    SortAndTruncate();
    destination_ ? Store() : Reply();
  }

 private:
  struct Match {
    const Element* member = nullptr;
    double meters = 0;
  };

  bool may_store() const { return call_.spec.role >= Role::kWrite; }
  bool Has(size_t words) const { return at_ + words <= call_.words.size(); }
  // Consumes `words` words, and returns the index of the first.
  size_t Take(size_t words) { return std::exchange(at_, at_ + words); }

  bool ReadFixedWords() {
    if (syntax_ == GeoSyntax::kOptions) return true;
    if (syntax_ == GeoSyntax::kAroundPoint) return ReadCenter() && ReadRadius();
    if (!index_->empty()) return ReadCenterMember() && ReadRadius();
    Take(3);  // Redis doesn't check these words if the key is absent.
    return true;
  }

  bool ReadCenter() {
    from_point_ = true;
    return ReadGeoPoint(call_, Take(2), &area_.center);
  }

  bool ReadCenterMember() {
    from_member_ = true;
    const std::optional<GeoPoint> center = PointOfMember(*index_, call_.words[Take(1)]);
    if (center) area_.center = *center;
    return center || index_->empty() || call_.Refuse("ERR could not decode requested zset member");
  }

  bool ReadRadius() {
    by_radius_ = true;
    const std::optional<double> radius = ReadDouble(call_, Take(1), "ERR need numeric radius");
    if (!radius) return false;
    return *radius < 0 ? call_.Refuse("ERR radius cannot be negative") : ReadUnitOf(2 * *radius, 2 * *radius);
  }

  bool ReadBox() {
    area_.box = true;
    const std::optional<double> width = ReadDouble(call_, Take(1), "ERR need numeric width");
    const std::optional<double> height = width ? ReadDouble(call_, Take(1), "ERR need numeric height") : std::nullopt;
    if (!height) return false;
    return *width < 0 || *height < 0 ? call_.Refuse("ERR height or width cannot be negative")
                                     : ReadUnitOf(*width, *height);
  }

  bool ReadUnitOf(double width, double height) {
    const std::optional<double> unit_m = ReadMetersOfUnit(call_, Take(1));
    if (!unit_m) return false;
    unit_m_ = *unit_m;
    area_.width_m = width * unit_m_;
    area_.height_m = height * unit_m_;
    return true;
  }

  bool ReadOption(std::string_view word) {
    if (IsWord(word, "asc") || IsWord(word, "desc")) {
      descending_ = IsWord(word, "desc");
      return true;
    }
    if (IsWord(word, "count") && Has(1)) {
      count_ = call_.Integer(Take(1));
      return count_ && (*count_ > 0 || call_.Refuse("ERR COUNT must be > 0"));
    }
    if (syntax_ == GeoSyntax::kOptions) {
      if (IsWord(word, "frommember") && Has(1) && !from_point_) return ReadCenterMember();
      if (IsWord(word, "fromlonlat") && Has(2) && !from_member_) return ReadCenter();
      if (IsWord(word, "byradius") && Has(2) && !area_.box) return ReadRadius();
      if (IsWord(word, "bybox") && Has(3) && !by_radius_) return ReadBox();
      if (may_store() && TakeFlag(word, "storedist", &store_distance_)) return true;
    } else if (may_store() && Has(1) && (IsWord(word, "store") || IsWord(word, "storedist"))) {
      store_distance_ = IsWord(word, "storedist");
      destination_ = call_.words[Take(1)];
      return true;
    }
    return TakeFlag(word, "withdist", &with_distance_) || TakeFlag(word, "withhash", &with_score_) ||
           TakeFlag(word, "withcoord", &with_point_) || TakeFlag(word, "any", &any_) || call_.Refuse(kSyntaxError);
  }

  size_t details() const { return with_distance_ + with_score_ + with_point_; }

  bool CheckOptions() {
    const bool by_options = syntax_ == GeoSyntax::kOptions;
    if (destination_ && details() > 0) {
      return call_.Refuse(absl::StrCat("ERR ", by_options ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS",
                                       " is not compatible with WITHDIST, WITHHASH and WITHCOORD options"));
    }
    if (by_options && !from_point_ && !from_member_) {
      return call_.Refuse("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + call_.words[0]);
    }
    if (by_options && !by_radius_ && !area_.box) {
      return call_.Refuse("ERR exactly one of BYRADIUS and BYBOX can be specified for " + call_.words[0]);
    }
    return !any_ || count_ || call_.Refuse("ERR the ANY argument requires COUNT argument");
  }

  void Find() {
    const auto goes_on = [this] { return (!any_ || std::ssize(matches_) < *count_) && call_.Spend(kStepsOfGeoTest); };
    VisitRanksNear(*index_, area_, [&](size_t rank, size_t end) {
      if (rank == end) return goes_on();
      index_->Walk(rank, /*backwards=*/false, [&](const Element& member) {
        const std::optional<double> meters = area_.MetersTo(GeoPoint::OfScore(member.score()));
        if (meters) matches_.push_back({&member, *meters});
        return ++rank < end && goes_on();
      });
      return goes_on();
    });
  }

  void SortAndTruncate() {
    if ((descending_.has_value() || (count_ && !any_)) && call_.Spend(StepsToSort(matches_.size(), 0))) {
      const double sign = descending_.value_or(false) ? -1 : 1;
      std::ranges::stable_sort(matches_, {}, [sign](const Match& match) { return sign * match.meters; });
    }
    if (count_ && std::ssize(matches_) > *count_) matches_.resize(*count_);
  }

  void Store() {
    std::vector<ScoredName> scored;
    scored.reserve(matches_.size());
    for (const auto& [member, meters] : matches_) {
      scored.push_back({store_distance_ ? meters / unit_m_ : member->score(), member->name()});
    }
    StoreMembers(call_, *destination_, KeyType::kSortedSet, scored,
                 syntax_ == GeoSyntax::kOptions ? "geosearchstore" : "georadiusstore");
  }

  void Reply() {
    call_.reply.Array(matches_.size());
    for (const auto& [member, meters] : matches_) {
      if (!call_.Spend(details() > 0 ? kStepsOfGeoReply : kStepsOfElement)) return;
      if (details() > 0) call_.reply.Array(1 + details());
      call_.reply.Bulk(member->name());
      if (with_distance_) ReplyWithDistance(meters / unit_m_, call_.reply);
      if (with_score_) call_.reply.Integer(static_cast<int64_t>(member->score()));
      if (with_point_) ReplyWithGeoPoint(GeoPoint::OfScore(member->score()), call_.reply);
    }
  }

  CommandCall& call_;
  GeoSyntax syntax_;
  size_t at_ = 1;  // The index of the next word to parse.
  const MemberIndex* index_ = nullptr;

  GeoArea area_;
  double unit_m_ = 1;
  bool from_point_ = false;
  bool from_member_ = false;
  bool by_radius_ = false;
  std::optional<bool> descending_;
  std::optional<int64_t> count_;
  bool any_ = false;
  bool with_distance_ = false;
  bool with_score_ = false;
  bool with_point_ = false;
  std::optional<std::string_view> destination_;
  bool store_distance_ = false;

  std::vector<Match> matches_;
};

void RunGeoSearch(CommandCall& call, GeoSyntax syntax) { GeoSearch(call, syntax).Run(); }

void FindGeoDestination(const CommandWords& words, std::vector<std::string_view>* keys) {
  AppendStoreKey(words, 5, keys);
}

constexpr CommandRow kGeoRows[] = {
    {{"geoadd", -5, "write denyoom", kOneKey, Role::kWrite,
      "key [NX|XX] [CH] longitude latitude member [longitude latitude member ...]", "Sets the places of members."},
     RunGeoAdd},
    {{"geodist", -4, "readonly", kOneKey, Role::kRead, "key member member [M|KM|FT|MI]",
      "Measures how far apart two members are."},
     RunGeoDist},
    {{"geohash", -2, "readonly", kOneKey, Role::kRead, "key [member ...]", "Returns places as geohashes."},
     RunWith<RunGeoLookup, ReplyWithGeohash>},
    {{"geopos", -2, "readonly", kOneKey, Role::kRead, "key [member ...]", "Returns places as coordinates."},
     RunWith<RunGeoLookup, ReplyWithGeoPoint>},
    {{"georadius",
      -6,
      "write denyoom movablekeys",
      {1, 1, 1, 0, FindGeoDestination},
      Role::kWrite,
      "key longitude latitude radius M|KM|FT|MI [ASC|DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH] "
      "[STORE key|STOREDIST key]",
      "Finds the members around a point."},
     RunWith<RunGeoSearch, GeoSyntax::kAroundPoint>},
    {{"georadius_ro", -6, "readonly", kOneKey, Role::kRead,
      "key longitude latitude radius M|KM|FT|MI [ASC|DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH]",
      "As GEORADIUS, but only reads."},
     RunWith<RunGeoSearch, GeoSyntax::kAroundPoint>},
    {{"georadiusbymember",
      -5,
      "write denyoom movablekeys",
      {1, 1, 1, 0, FindGeoDestination},
      Role::kWrite,
      "key member radius M|KM|FT|MI [ASC|DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH] [STORE "
      "key|STOREDIST key]",
      "Finds the members around a member."},
     RunWith<RunGeoSearch, GeoSyntax::kAroundMember>},
    {{"georadiusbymember_ro", -5, "readonly", kOneKey, Role::kRead,
      "key member radius M|KM|FT|MI [ASC|DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH]",
      "As GEORADIUSBYMEMBER, but only reads."},
     RunWith<RunGeoSearch, GeoSyntax::kAroundMember>},
    {{"geosearch", -7, "readonly", kOneKey, Role::kRead,
      "key FROMMEMBER member|FROMLONLAT longitude latitude BYRADIUS radius|BYBOX width height M|KM|FT|MI [ASC|DESC] "
      "[COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH]",
      "Finds the members in a circle or a box."},
     RunWith<RunGeoSearch, GeoSyntax::kOptions>},
    {{"geosearchstore", -8, "write denyoom", kTwoKeys, Role::kWrite,
      "destination source FROMMEMBER member|FROMLONLAT longitude latitude BYRADIUS radius|BYBOX width height "
      "M|KM|FT|MI [ASC|DESC] [COUNT count [ANY]] [STOREDIST]",
      "Stores the result of GEOSEARCH."},
     RunWith<RunGeoSearch, GeoSyntax::kOptions>},
};

}  // namespace

std::span<const CommandRow> GeoRows() { return kGeoRows; }

}  // namespace henge
