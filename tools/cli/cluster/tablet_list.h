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

// Returns the tablets (ranges of slots) of the bucket that --bucket names. If that bucket doesn't exist, returns the
// default map, in which each slot has its own partition.
TabletMap TabletsOfChosenBucket(const Context& context, const ClusterState& state);

// PrintTablets() and AddTabletsToJson() do nothing if the bucket has one partition for each slot. Both block while they
// ask the cluster for the sizes.
void PrintTablets(Context& context, const Ring& ring);
void AddTabletsToJson(Context& context, const Ring& ring, Json& json);

// Returns a text such as "slots 0-1364 (the key has slot 866)" for the tablet of `key`. Returns "" if the bucket isn't
// divided into ranges of slots.
std::string TabletOfKeyInWords(const TabletMap& tablets, const std::string& key);
void AddTabletOfKeyToJson(const TabletMap& tablets, const std::string& key, Json& json);

// Returns a text such as ", 1.2 GiB", or "" if no owner reports a size. Blocks while it asks the members.
std::string TabletSizeInWords(Context& context, const ClusterState& state, uint32_t partition);
// Returns, by bucket name, a summary of the bucket's tablets such as "12 on 3 nodes, up to 1.2 GiB". Covers only the
// buckets that are divided into ranges of slots. Blocks while it asks the members.
std::map<std::string, std::string> SummarizeTablets(Context& context);

// Returns a text such as "the split of slots 0-1364 of bucket db0".
std::string NameOfSplit(const SplitView& split);
bool AreSplitsPaused(const std::vector<MemberAnswer>& answers);
void SaySplits(Context& context, const std::vector<MemberAnswer>& answers);

}  // namespace henge::cli
