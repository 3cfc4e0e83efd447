// Remembers the last version that this process minted as a fallback, for each recent key.
//
// A fallback has no record that could hold a mint mark, and it deletes hints after their delivery (P12). Marks in
// memory are enough, because only this lifetime may continue its epochs (P4). If a mark is forgotten, the next mint
// opens a new epoch. A value of one loop; bounded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "core/model/ring/record_key.h"
#include "core/model/versions/mint.h"

namespace henge {

class LastMints {
 public:
  std::optional<Mark> Of(const RecordKey& key) const {
    const auto at = marks_.find(key);
    return at == marks_.end() ? std::nullopt : std::optional(at->second);
  }
  // Whether the last one made `dot`, or came after it.
  bool Covers(const RecordKey& key, const Dot& dot) const {
    const std::optional<Mark> last = Of(key);
    return last.has_value() && last->lifetime == dot.actor.lifetime &&
           *last >= Mark{dot.actor.lifetime, dot.actor.epoch, dot.counter};
  }
  void Note(const RecordKey& key, const Mark& mark) {
    if (marks_.size() >= kKeysMax && !marks_.contains(key)) marks_.clear();
    marks_[key] = mark;
  }

 private:
  static constexpr size_t kKeysMax = 4096;

  absl::flat_hash_map<RecordKey, Mark> marks_;  // looked up only, never iterated
};

}  // namespace henge
