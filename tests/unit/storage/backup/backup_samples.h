// Manifests for tests: the cluster has the members a, b and c, and each of them keeps every key.
#pragma once

#include <string>
#include <utility>

#include "storage/model/backup_manifest.h"

namespace henge {

inline BackupManifest ManifestOf(std::string name, uint32_t member) {
  BackupManifest manifest{.name = std::move(name), .number = 77, .member = MemberId(member), .store = StoreId(member)};
  manifest.state = *MakeInitialState("token", 3, {{"a", "a:1", "a:2"}, {"b", "b:1", "b:2"}, {"c", "c:1", "c:2"}});
  manifest.state.version = StateVersion(2);
  for (Member& one : manifest.state.members) one.store = StoreId(one.id.value());
  manifest.eras.resize(kPartitionCount);
  manifest.behind.resize(kPartitionCount);
  return manifest;
}

}  // namespace henge
