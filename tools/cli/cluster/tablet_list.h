// Shows the tablets of buckets, and their splits.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/context.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

// One for each slot if there is no such bucket.
TabletMap TabletsOfChosenBucket(const Context& context, const ClusterState& state);

// These two do nothing unless the bucket lists its tablets. They block to ask the cluster for the sizes.
void PrintTablets(Context& context, const Ring& ring);
void AddTabletsToJson(Context& context, const Ring& ring, Json& json);

// "slots 0-1364 (the key has slot 866)". Empty unless the map has ranges.
std::string TabletOfKeyInWords(const TabletMap& tablets, const std::string& key);
void AddTabletOfKeyToJson(const TabletMap& tablets, const std::string& key, Json& json);

// ", 1.2 GiB". Empty if no owner reports a size. It blocks to ask the members.
std::string TabletSizeInWords(Context& context, const ClusterState& state, uint32_t partition);
// "12 on 3 nodes, up to 1.2 GiB", by the name of each bucket whose map has ranges. It blocks likewise.
std::map<std::string, std::string> SummarizeTablets(Context& context);

// "the split of slots 0-1364 of bucket db0"
std::string NameOfSplit(const SplitView& split);
bool AreSplitsPaused(const std::vector<MemberAnswer>& answers);
void SaySplits(Context& context, const std::vector<MemberAnswer>& answers);

}  // namespace henge::cli
