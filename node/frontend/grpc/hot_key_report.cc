#include "node/frontend/grpc/hot_key_report.h"

#include <utility>

#include "core/model/ring/bucket.h"

namespace henge {

BucketFilter ReadableBuckets(const Door& door, const Caller& caller) {
  if (!caller.lapsed.empty() || caller.principal == nullptr) {
    return [all = caller.lapsed.empty() && door.rules() == nullptr](std::string_view) { return all; };
  }
  return [principal = *caller.principal](std::string_view bucket) { return principal.RoleIn(bucket) >= Role::kRead; };
}

void AppendHotKeys(const HotKeyList& list, std::vector<HotKey>* keys) {
  for (const v1::HotKey& one : list) keys->push_back({one.bucket(), one.key(), one.per_second()});
}

void ReportHotKeys(std::vector<HotKey> keys, const BucketFilter& shown, HotKeyList* out) {
  // Keys with an invalid bucket name are dropped too. They can occur because a request may name any bytes as its
  // bucket.
  std::erase_if(keys, [&shown](const HotKey& one) { return !CheckBucketName(one.bucket).ok() || !shown(one.bucket); });
  KeepHottest(kHotKeysShown, &keys);
  out->Clear();
  for (HotKey& one : keys) {
    v1::HotKey& to = *out->Add();
    to.set_bucket(std::move(one.bucket));
    to.set_key(std::move(one.key));
    to.set_per_second(one.per_second);
  }
}

}  // namespace henge
