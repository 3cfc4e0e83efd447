// The table of workloads. A workload has one row for each protocol that it runs through.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "tools/chaos/workloads/worker.h"

namespace henge::chaos {

enum class Protocol : uint8_t { kGrpc, kResp };
inline const char* NameOf(Protocol protocol) { return protocol == Protocol::kGrpc ? "gRPC" : "RESP"; }

// The kind of bucket that a workload needs. A typed bucket gets its keys spread over all nodes, so that a fault on any
// node affects some keys.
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
// Returns the workload that writes shopping carts with siblings through gRPC. Every release of Henge can serve it.
inline const Workload& SiblingWorkload() { return AllWorkloads().front(); }

}  // namespace henge::chaos
