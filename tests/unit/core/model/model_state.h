// Records and eras as small numbers, for the states of models that explore all histories of a small cluster.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/model/versions/conflict.h"
#include "core/model/versions/object.h"
#include "replica/model/eras.h"

namespace henge {

// The records that histories lead to, each one once. A model keeps their indices; 0 is the empty record.
template <class Id>
class ObjectTable {
 public:
  explicit ObjectTable(ConflictPolicy policy) : policy_(policy) { Of(Object()); }

  const Object& operator[](Id id) const { return all_[id]; }
  size_t size() const { return all_.size(); }
  Id Of(const Object& object) {
    const auto [at, is_new] = ids_.try_emplace(object.Encode(), static_cast<Id>(all_.size()));
    if (is_new) {
      EXPECT_LE(all_.size(), size_t{std::numeric_limits<Id>::max()}) << "the model has more records than ids";
      all_.push_back(object);
    }
    return at->second;
  }
  Id Merge(Id a, Id b) {
    const auto [at, is_new] = merges_.try_emplace({a, b}, Id{0});
    if (is_new) {
      Object merged = all_[a];
      const bool changed = MergeRecord(policy_, &merged, all_[b]);
      EXPECT_EQ(changed, merged != all_[a]);
      at->second = Of(merged);
    }
    return at->second;
  }
  // Whether the version `dot` is one of the siblings.
  bool Shows(Id id, const Dot& dot) const {
    const auto& siblings = all_[id].siblings();
    return std::any_of(siblings.begin(), siblings.end(), [&dot](const Sibling& s) { return s.dot == dot; });
  }

 private:
  const ConflictPolicy policy_;
  std::vector<Object> all_;
  std::map<std::string, Id> ids_;
  std::map<std::pair<Id, Id>, Id> merges_;
};

// The eras of a partition in four bytes.
struct SmallEras {
  uint8_t known = 0;
  uint8_t proved = 0;
  uint8_t era = 0;
  uint8_t floor = 0;

  PartitionEras Out() const { return {Era(known), proved != 0, Era(era), Era(floor)}; }
  static SmallEras In(const PartitionEras& e) {
    return {static_cast<uint8_t>(e.known.value()), static_cast<uint8_t>(e.proved), static_cast<uint8_t>(e.era.value()),
            static_cast<uint8_t>(e.floor.value())};
  }
};

}  // namespace henge
