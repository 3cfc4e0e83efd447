#include "tests/sim/workloads/flush_ledger.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/database_commands.h"

namespace henge::sim {
namespace {

std::string KeyOfRound(size_t round, uint64_t number) { return absl::StrCat("{flushed}", round, "-", number); }

}  // namespace

TypedStep FlushLedger::Record(std::vector<Span>* spans, CommandWords words) {
  spans->push_back({.sent = ++events_});
  return {{.bucket = kBucket, .commands = {std::move(words)}},
          [this, spans, at = spans->size() - 1](const CommandEnd& end) {
            (*spans)[at].is_refused = end.kind == CommandEnd::Kind::kRefused;
            if (end.exclusive) (*spans)[at].answered = ++events_;
          }};
}

TypedStep FlushLedger::Change(SimRandom& random) {
  const bool is_full = !rounds_.empty() && (flushes_.empty() || flushes_.back().sent < rounds_.back().sent);
  if (is_full && random.OneIn(3)) return Record(&flushes_, {"FLUSHDB"});
  CommandWords words = {"MSET"};
  const uint64_t deletes_max = CoordinatorOptions().flush_deletes_max / kSpreadFlushDivisor;
  for (uint64_t number = 0; number <= (is_full ? 0 : deletes_max); ++number) {
    words.insert(words.end(), {KeyOfRound(rounds_.size(), number), "v"});
  }
  return Record(&rounds_, std::move(words));
}

void FlushLedger::Judge(size_t round, int64_t read_sent, bool is_shown) {
  const Span& write = rounds_[round];
  if (write.answered > read_sent) return;
  const auto must_take = [&](const Span& flush) { return write.answered < flush.sent && flush.answered < read_sent; };
  const auto may_take = [&](const Span& flush) { return !flush.is_refused && write.sent < flush.answered; };
  if (is_shown ? std::ranges::none_of(flushes_, must_take) : std::ranges::any_of(flushes_, may_take)) return;
  violations_->push_back({"I40", absl::StrCat(KeyOfRound(round, 0), is_shown ? " is back" : " is lost")});
}

TypedStep FlushLedger::Read() {
  CommandWords words = {"MGET"};
  for (size_t round = 0; round <= rounds_.size(); ++round) words.push_back(KeyOfRound(round, 0));
  return {{.bucket = kBucket, .commands = {std::move(words)}}, [this, sent = ++events_](const CommandEnd& end) {
            for (size_t round = 0; end.exclusive && round + 1 < end.value.elements.size(); ++round) {
              Judge(round, sent, end.value.elements[round].kind != RespValue::Kind::kNull);
            }
          }};
}

}  // namespace henge::sim
