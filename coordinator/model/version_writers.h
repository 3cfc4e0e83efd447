// Remembers which mutations made the versions that this coordinator has seen lately, even if these were replaced since.
//
// A record has the op id of a version only until the version is replaced. If a conditional mutation is retried later,
// this class knows whether it was applied (P8). A loop-affine value of bounded size: new entries replace old ones.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/model/versions/dot.h"
#include "core/model/versions/object.h"
#include "core/model/versions/version_vector.h"

namespace henge {

class VersionWriters {
 public:
  // The fate of a mutation that made none of a record's present versions.
  enum class Fate : uint8_t {
    kNotApplied,  // others have made all versions since
    kReplaced,    // it was applied, and a later version was built on it
    kUnknown,
  };

  // `settled`: so many owners have the version that each later writer reads it.
  void Note(const Object& object, bool settled) {
    const bool alone = object.siblings().size() == 1;
    for (const Sibling& sibling : object.siblings()) {
      Note(sibling.dot, sibling.op_id, sibling.request_hash, alone, settled);
    }
  }

  // `alone`: the record has no other version beside it.
  void Note(const Dot& dot, const OpId& op_id, uint64_t request_hash, bool alone, bool settled) {
    if (entries_.empty()) entries_.resize(size_t{1} << kPlaceBits);
    Entry& entry = entries_[PlaceOf(dot)];
    const bool known = entry.dot == dot;
    entry = Entry{dot, op_id, request_hash, alone && (!known || entry.alone), settled || (known && entry.settled)};
  }

  // `object` has no version of the mutation `op_id`, whose client had seen `seen`.
  Fate FateOf(const OpId& op_id, uint64_t request_hash, const Object& object, const VersionVector& seen) const {
    bool all_known = true;
    uint64_t missed = 0;
    for (const VersionVector::Entry& since : object.vv().entries()) {
      const uint64_t known = seen.Get(since.actor);
      if (since.counter <= known) continue;
      if (since.counter - known > kVersionsMax - missed) return Fate::kUnknown;
      missed += since.counter - known;
      for (uint64_t above = since.counter - known; above > 0; --above) {
        const Dot dot{since.actor, known + above};
        const bool present = std::any_of(object.siblings().begin(), object.siblings().end(),
                                         [&dot](const Sibling& sibling) { return sibling.dot == dot; });
        if (present) continue;
        const Entry* entry = Find(dot);
        // If there were several versions, the writer that replaced them may have left this change out. Only a settled
        // one had no unseen rival.
        const bool own = entry != nullptr && entry->op_id == op_id;
        const bool built_on = own && entry->alone && entry->settled;
        if (own) return built_on && entry->request_hash == request_hash ? Fate::kReplaced : Fate::kUnknown;
        all_known = all_known && entry != nullptr;
      }
    }
    return all_known ? Fate::kNotApplied : Fate::kUnknown;
  }

 private:
  static constexpr int kPlaceBits = 12;
  // If the client has missed more versions than this, the answer is kUnknown.
  static constexpr uint64_t kVersionsMax = 256;

  struct Entry {
    Dot dot;
    OpId op_id;
    uint64_t request_hash = 0;
    bool alone = false;
    bool settled = false;
  };

  // Equal in each run of a simulation.
  static size_t PlaceOf(const Dot& dot) {
    constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
    const uint64_t actor = (dot.actor.lifetime.value() + dot.actor.epoch) * kGoldenRatio;
    return static_cast<size_t>(((actor + dot.counter) * kGoldenRatio) >> (64 - kPlaceBits));
  }

  const Entry* Find(const Dot& dot) const {
    if (entries_.empty()) return nullptr;
    const Entry& entry = entries_[PlaceOf(dot)];
    return entry.dot == dot ? &entry : nullptr;
  }

  std::vector<Entry> entries_;  // each at the place of its dot; none before the first note
};

}  // namespace henge
