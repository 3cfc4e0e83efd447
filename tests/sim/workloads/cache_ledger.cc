#include "tests/sim/workloads/cache_ledger.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "redis/model/types/collection.h"

namespace henge::sim {

// Returns a random write of `key`. After any of these commands the old value must be gone. Even a command that finds
// the key absent must delete it, because other owners may still hold it.
CommandWords CacheLedger::WriteOfKey(size_t key, const std::string& value, SimRandom& random) const {
  const CommandWords choices[] = {{"SET", NameOf(key), value},       {"SET", NameOf(key), value},
                                  {"META.SET", NameOf(key), value},  {"SET", NameOf(key), value, "PX", "700"},
                                  {"SET", NameOf(key), value, "XX"}, {"DEL", NameOf(key)},
                                  {"PEXPIRE", NameOf(key), "0"}};
  return choices[random.Below(std::size(choices))];
}

// Returns a random write of a hash field. The command also writes the value, padded, to a second field that lies in
// another record. If the two fields ever differ, a replica has mixed two versions of the hash.
CommandWords CacheLedger::WriteOfField(size_t key, const std::string& value, SimRandom& random) const {
  if (random.OneIn(30)) return {"DEL", tag_};
  if (random.OneIn(6)) return {"HDEL", tag_, NameOf(key), NameOf(kKeys + key)};
  return {"HSET", tag_, NameOf(key), value, NameOf(kKeys + key), value + std::string(kPageFullBytes, ' ')};
}

TypedStep CacheLedger::Change(SimRandom& random) {
  const size_t key = random.Below(1 + random.Below(kKeys));
  const std::string value = absl::StrCat(NameOf(key), "=", ++now_, std::string(random.Below(60), '.'));
  known_at_[value] = INT64_MAX;
  return {{.commands = {in_hash_ ? WriteOfField(key, value, random) : WriteOfKey(key, value, random)}},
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
  if (in_hash_) return ReadFields();
  return {{.commands = {{"GET", NameOf(key)}}}, [this, key, replaced = replaced_at_[key]](const CommandEnd& end) {
            if (end.value.kind != RespValue::Kind::kBulk) return;
            ++*hits_;
            CheckHit(key, end.value.text, replaced);
          }};
}

TypedStep CacheLedger::ReadFields() {
  CommandWords words = {"HMGET", tag_};
  for (size_t key = 0; key < 2 * kKeys; ++key) words.push_back(NameOf(key));
  return {{.commands = {words}}, [this, replaced = replaced_at_](const CommandEnd& end) {
            const std::vector<RespValue>& fields = end.value.elements;
            if (std::ranges::count(fields, RespValue::Kind::kBulk, &RespValue::kind) == 0) return;
            ++*hits_;
            for (size_t key = 0; key < kKeys; ++key) {
              const std::string& value = fields.at(key).text;
              const std::string& twin = fields.at(kKeys + key).text;
              if (twin != (value.empty() ? "" : value + std::string(kPageFullBytes, ' ')))
                violations_->push_back({"I35", "a hit shows half of a write to " + NameOf(key)});
              if (!value.empty()) CheckHit(key, value, replaced[key]);
            }
          }};
}

void CacheLedger::CheckHit(size_t key, const std::string& value, int64_t replaced) {
  const auto known = known_at_.find(value);
  if (known == known_at_.end() || !value.starts_with(NameOf(key)))
    return violations_->push_back({"I35", "a hit shows a value that was not written: " + value});
  if (known->second < replaced) violations_->push_back({"I35", "a hit shows a replaced value: " + value});
  known->second = std::min(known->second, ++now_);
}

}  // namespace henge::sim
