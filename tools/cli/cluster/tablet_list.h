// Shows the tablets of the bucket that --bucket names, for `ring` and `explain`.
#pragma once

#include <string>

#include "core/model/ring/ring.h"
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

}  // namespace henge::cli
