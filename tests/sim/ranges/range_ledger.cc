#include "tests/sim/ranges/range_ledger.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

bool IsStrictRange(const RangeQuery& query) { return query.consistency.mode == QuorumMode::kStrict; }

bool IsWithinBounds(const RangeQuery& query, const std::string& key) {
  return key.starts_with(query.prefix) && key >= query.start && (query.end.empty() || key < query.end);
}

bool Precedes(const RangeQuery& query, const std::string& a, const std::string& b) {
  return query.reverse ? a > b : a < b;
}

}  // namespace

void RangeLedger::Begin(const std::string& key, std::optional<std::string> value) {
  // A key's list of changes starts with a dummy change without a value, which stands for the time before the first
  // write.
  changes_.try_emplace(key, 1, Change{std::nullopt, SimTime::min()}).first->second.push_back({std::move(value)});
}

bool RangeLedger::MayShow(const std::string& key, const std::optional<std::string>& value, SimTime since) const {
  const auto chain = changes_.find(key);
  if (chain == changes_.end()) return !value.has_value();
  for (auto change = chain->second.rbegin(); change != chain->second.rend(); ++change) {
    if (change->value == value) return true;
    if (change->acked_at < since) break;
  }
  return false;
}

void RangeLedger::CheckPassed(const Walk& walk, const std::optional<std::string>& next, Violations* out) const {
  if (!IsStrictRange(walk.query)) return;
  for (const auto& [key, chain] : changes_) {
    const bool is_passed = (walk.last.empty() || Precedes(walk.query, walk.last, key)) &&
                           (!next.has_value() || Precedes(walk.query, key, *next));
    if (is_passed && IsWithinBounds(walk.query, key) && !MayShow(key, std::nullopt, walk.since)) {
      out->push_back({"P56", absl::StrCat("a strict range has skipped the acknowledged key ", key)});
    }
  }
}

void RangeLedger::Check(const RangeResult& page, SimTime begun, Walk* walk, Violations* out) const {
  const RangeQuery& query = walk->query;
  const bool strict = IsStrictRange(query);
  const ReplyFacts& facts = page.facts;
  if (facts.answered < facts.needed || facts.answered <= facts.fallbacks || (strict && facts.fallbacks > 0)) {
    out->push_back({"P57", absl::StrCat("a range that needs ", facts.needed, " answers was served by ", facts.answered,
                                        ", of which ", facts.fallbacks, " are fallbacks")});
  }
  if (query.limit > 0 && page.entries.size() > query.limit) out->push_back({"P56", "a page exceeds its limit"});
  if (!page.done && page.cursor == query.cursor) out->push_back({"P56", "a page has made no progress"});
  for (const RangeEntry& entry : page.entries) {
    if (!IsWithinBounds(query, entry.key) || (!walk->last.empty() && !Precedes(query, walk->last, entry.key))) {
      out->push_back({"P56", absl::StrCat("a range shows ", entry.key, " out of order, after '", walk->last, "'")});
    }
    CheckPassed(*walk, entry.key, out);
    if (entry.values.empty()) out->push_back({"P56", absl::StrCat("a range shows ", entry.key, " without a value")});
    for (const std::string& value : entry.values) {
      // A sloppy range may show any value that was ever written.
      if (MayShow(entry.key, value, strict ? begun : SimTime::min())) continue;
      out->push_back({"P56", absl::StrCat("a range shows ", entry.key, " with the deleted or replaced value ", value)});
    }
    walk->last = entry.key;
    walk->since = begun;
  }
  if (page.done) CheckPassed(*walk, std::nullopt, out);
  walk->query.cursor = page.cursor;
}

}  // namespace henge::sim
