// Builds the list of hot keys for a node's status and the console. A client sees only keys of buckets that it may read.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "henge/v1/admin.pb.h"
#include "node/shards/door.h"
#include "sequencer/model/cache/hot_keys.h"

namespace henge {

using HotKeyList = google::protobuf::RepeatedPtrField<v1::HotKey>;
using BucketFilter = std::function<bool(std::string_view bucket)>;

// Returns a filter for the buckets that `caller` may read at this moment. The filter keeps no reference to `caller`.
BucketFilter ReadableBuckets(const Door& door, const Caller& caller);

void AppendHotKeys(const HotKeyList& list, std::vector<HotKey>* keys);
// Replaces `out` with the hottest of `keys` whose buckets pass the filter `shown`.
void ReportHotKeys(std::vector<HotKey> keys, const BucketFilter& shown, HotKeyList* out);

}  // namespace henge
