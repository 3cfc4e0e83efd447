// The answers of the admin API about a key, and about the wait of its reaping, as messages.
#pragma once

#include <map>
#include <string>

#include "core/base/ids.h"
#include "core/model/ring/cluster_state.h"
#include "henge/v1/admin.pb.h"
#include "node/shards/node.h"

namespace henge {

using StoreNames = std::map<StoreId, std::string>;  // of the members

void WaitToProto(const ReapWait& wait, const ClusterState& state, v1::ReapingWait* out);
void ExplanationToProto(const KeyExplanation& explanation, const StoreNames& names, const ClusterState& state,
                        v1::ExplainReply* out);

}  // namespace henge
