// The table of workloads. A workload has one row for each protocol that it runs through.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "tools/chaos/workloads/worker.h"

namespace henge::chaos {

enum class Protocol : uint8_t { kGrpc, kResp };
inline const char* NameOf(Protocol protocol) { return protocol == Protocol::kGrpc ? "gRPC" : "RESP"; }

// The kind of bucket that a workload needs. Typed buckets are spread, so that each node has keys to lose.
enum class BucketUse : uint8_t { kVersioned, kTyped, kStrict, kLinearizable, kCached };
const char* NameOf(BucketUse use);

struct Workload {
  const char* name;
  Protocol protocol;
  BucketUse bucket;
  Model model;
  WorkerMaker* make;
  int keys;
  const char* description;
  bool needs_sites = false;
};

std::span<const Workload> AllWorkloads();
// Returns the workload of carts through gRPC, which every release of Henge serves.
inline const Workload& SiblingWorkload() { return AllWorkloads().front(); }

}  // namespace henge::chaos
