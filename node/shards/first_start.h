// The settings that made a cluster, kept in each store. Every later start must describe the same cluster; a start that
// does not is refused by the settings that differ.
//
// Start-up only: these block on the store.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "core/runtime/meta_store.h"
#include "core/runtime/random.h"

namespace henge {

struct FirstStart {
  std::string token;  // empty: not set, as a single node may leave it
  uint32_t replicas = kReplicasDefault;
  std::vector<InitialMember> members;  // of a single node: its name alone, since it may move
};

// The settings that differ from the first start, without addresses, and both values: "the zone of n1 is b, and a
// in the data". The token's values are left out, and so is `replicas`, which counts only once. Empty if nothing
// differs.
std::string DifferenceFrom(const FirstStart& known, const FirstStart& configured);

// Checks `*configured` against what the store knows. Members may have moved: `*configured` then gets their first
// addresses, and the first N. A single node without a token then gets its own, drawn at the
// first start (P30). FAILED_PRECONDITION with the differences; the store is unchanged.
absl::Status CheckFirstStart(MetaStore& store, Random& random, FirstStart* configured);

// Writes `configured` into a store that this member has claimed, if it has none yet.
absl::Status KeepFirstStart(MetaStore& store, const FirstStart& configured);

}  // namespace henge
