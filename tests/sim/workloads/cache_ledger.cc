#include "tests/sim/workloads/cache_ledger.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge::sim {

// A write that finds the key absent has to delete it, too.
TypedStep CacheLedger::Change(SimRandom& random) {
  const size_t key = random.Below(1 + random.Below(kKeys));
  const std::string value = absl::StrCat(NameOf(key), "=", ++now_, std::string(random.Below(60), '.'));
  const CommandWords choices[] = {{"SET", NameOf(key), value},       {"SET", NameOf(key), value},
                                  {"META.SET", NameOf(key), value},  {"SET", NameOf(key), value, "PX", "700"},
                                  {"SET", NameOf(key), value, "XX"}, {"DEL", NameOf(key)},
                                  {"PEXPIRE", NameOf(key), "0"}};
  known_at_[value] = INT64_MAX;
  return {{.commands = {choices[random.Below(std::size(choices))]}},
          [this, key, value, begun = now_](const CommandEnd& end) {
            if (end.kind == CommandEnd::Kind::kRefused) known_at_.erase(value);
            if (end.kind != CommandEnd::Kind::kAnswered) return;
            known_at_[value] = std::min(known_at_[value], ++now_);
            replaced_at_[key] = std::max(replaced_at_[key], begun);
          }};
}

TypedStep CacheLedger::Flush() {
  return {{.commands = {CommandWords(1, "FLUSHDB")}}, [this, begun = ++now_](const CommandEnd& end) {
            if (end.kind != CommandEnd::Kind::kAnswered) return;
            for (int64_t& at : replaced_at_) at = std::max(at, begun);
          }};
}

TypedStep CacheLedger::Read(size_t key) {
  return {{.commands = {{"GET", NameOf(key)}}}, [this, key, replaced = replaced_at_[key]](const CommandEnd& end) {
            if (end.value.kind != RespValue::Kind::kBulk) return;
            ++*hits_;
            const auto known = known_at_.find(end.value.text);
            if (known == known_at_.end() || !end.value.text.starts_with(NameOf(key))) {
              return violations_->push_back({"I35", "a hit shows a value that was not written: " + end.value.text});
            }
            if (known->second < replaced)
              violations_->push_back({"I35", "a hit shows a replaced value: " + end.value.text});
            known->second = std::min(known->second, ++now_);
          }};
}

}  // namespace henge::sim
