#include "tests/sim/workloads/field_ledger.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

// An expiry that no clock of a run ever reaches.
constexpr int64_t kFarExpiryMs = int64_t{1} << 45;
constexpr int64_t kNoExpiry = -1;

// Returns a long field name, so that even a hash with few fields spans several records.
std::string NameOfField(size_t field) { return absl::StrCat(field, std::string(700, '.')); }

}  // namespace

TypedStep FieldLedger::Step(size_t field, CommandWords words, int64_t expires_at_ms) {
  const bool creates = fields_[field].steps++ == 0;
  fields_[field].is_open = true;
  return {{.commands = {std::move(words)}}, [this, field, creates, expires_at_ms](const CommandEnd& end) {
            Field& known = fields_[field];
            if (end.kind == CommandEnd::Kind::kUnknown) return;
            known.is_open = false;
            if (end.kind == CommandEnd::Kind::kRefused) return;
            // The command may have changed nothing: an owner without a majority may lack the field, or the expiry that
            // was to be removed.
            if (!creates && end.value.elements.at(0).integer != 1) return;
            known.expires_at_ms = expires_at_ms;
            known.is_exclusive = known.is_exclusive && end.exclusive;
            // Without a majority, this command may have missed an earlier change of the expiry. Timestamps then decide
            // between the two, and clocks may be wrong, so the result stays unknown.
            known.is_open = !creates && !known.is_exclusive && known.steps > 2 && expires_at_ms != kNoExpiry;
          }};
}

TypedStep FieldLedger::Change(SimRandom& random) {
  size_t field = random.Below(fields_.size() + 1);
  const auto far = static_cast<int64_t>(kFarExpiryMs + random.Below(1'000'000));
  if (field < fields_.size() && !fields_[field].is_open && !fields_[field].is_brief &&
      fields_[field].expires_at_ms > -2) {
    const Field& known = fields_[field];
    // Only the reply to HPERSIST proves that the command saw an expiry, and even that reply doesn't say which expiry.
    if (known.expires_at_ms != kNoExpiry && (known.is_exclusive || known.steps <= 2)) {
      return Step(field, {"HPERSIST", key_, "FIELDS", "1", NameOfField(field)}, kNoExpiry);
    }
    if (known.expires_at_ms == kNoExpiry) {
      return Step(field, {"HPEXPIREAT", key_, absl::StrCat(far), "FIELDS", "1", NameOfField(field)}, far);
    }
  }
  field = fields_.size();
  fields_.emplace_back();
  const uint64_t dice = random.Below(4);
  if (dice == 0) return Step(field, {"HSET", key_, NameOfField(field), "v"}, kNoExpiry);
  if (dice == 1) return Step(field, {"HINCRBY", key_, NameOfField(field), "1"}, kNoExpiry);
  fields_[field].is_brief = dice == 2;
  const int64_t time = dice == 2 ? static_cast<int64_t>(1 + random.Below(300)) : far;
  return Step(field,
              {"HSETEX", key_, dice == 2 ? "PX" : "PXAT", absl::StrCat(time), "FIELDS", "1", NameOfField(field), "v"},
              time);
}

TypedStep FieldLedger::Read(bool at_rest) {
  CommandWords words = {"HPEXPIRETIME", key_, "FIELDS", absl::StrCat(fields_.size() + 1)};
  for (size_t field = 0; field <= fields_.size(); ++field) words.push_back(NameOfField(field));
  return {{.commands = {std::move(words)}}, [this, at_rest, before = fields_](const CommandEnd& end) {
            for (size_t field = 0; end.exclusive && field < before.size(); ++field) {
              const Field& known = before[field];
              if (known.is_open || known.steps != fields_[field].steps || !(at_rest || known.is_exclusive)) continue;
              const int64_t shown = end.value.elements.at(field).integer;
              if (known.is_brief ? shown != kNoExpiry : shown == known.expires_at_ms) continue;
              violations_->push_back({"I38", absl::StrCat(key_, ": field ", field, " expires at ", shown, ", not at ",
                                                          known.expires_at_ms)});
            }
          }};
}

}  // namespace henge::sim
