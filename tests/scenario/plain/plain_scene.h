// The calls that the tests of this directory share. Each one lets virtual time pass until its reply has come.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/bucket_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim::plain {

using Values = std::vector<std::string>;

inline ClientRequest Replacing(const Scene& s, const std::string& key, const std::string& value, const Ask& ask = {}) {
  ClientRequest request = s.RequestOf(ClientOp::kPut, key, value, ask);
  request.replace = true;
  return request;
}

inline ClientRequest IfUnchanged(const Scene& s, const std::string& key, const std::string& value, const Ask& ask) {
  ClientRequest request = s.RequestOf(ClientOp::kPut, key, value, ask);
  request.if_unchanged = true;
  return request;
}

inline ClientReply Await(Scene& s, int node, const ClientRequest& request) {
  return s.Call(node, request, request.budget + std::chrono::milliseconds(100));
}

// Waits until a new cluster has raised its version to the newest release.
inline void Begin(Scene& s) { s.Run(std::chrono::seconds(5)); }

inline void Create(Scene& s, const std::string& name, BucketSettings settings,
                   ConflictPolicy conflict = ConflictPolicy::kSiblings) {
  const absl::Status created =
      s.Change(1, [&](const ClusterState& state) { return CreateBucket(state, name, conflict, settings); });
  ASSERT_TRUE(created.ok()) << created;
}

// Reads the key from all its owners, and returns the merged values.
inline Values AllValues(Scene& s, const std::string& key, const std::string& bucket = "default") {
  const auto owners = static_cast<uint32_t>(s.Owners(key).size());
  ClientReply read = s.Get(s.Owners(key)[0], key, {.quorum = owners, .strict = true, .bucket = bucket});
  EXPECT_TRUE(read.status.ok() || absl::IsNotFound(read.status)) << read.status;
  return std::move(read.values);
}

inline void CutOwnersFromOthers(Scene& s, const std::string& key) {
  for (const int owner : s.Owners(key)) {
    for (const int other : s.Others(key)) s.CutBoth(owner, other);
  }
}

}  // namespace henge::sim::plain
