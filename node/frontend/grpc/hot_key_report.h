// The hot keys in a node's status and in the console, for those who may read them. Pure.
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

// The buckets that the caller may read now. The result outlives the caller.
BucketFilter ReadableBuckets(const Door& door, const Caller& caller);

void AppendHotKeys(const HotKeyList& list, std::vector<HotKey>* keys);
// Replaces `out` with the hottest of `keys` in those buckets.
void ReportHotKeys(std::vector<HotKey> keys, const BucketFilter& shown, HotKeyList* out);

}  // namespace henge
