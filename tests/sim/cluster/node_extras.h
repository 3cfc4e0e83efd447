// The links and hooks that a simulated world of several clusters adds to each of its nodes.
//
// A NodeExtras must outlive the nodes.
#pragma once

#include <span>

#include "core/model/messages/messages.h"
#include "core/runtime/site_links.h"
#include "storage/records/store_engine.h"

namespace henge::sim {

class SimNode;

class NodeExtras {
 public:
  virtual ~NodeExtras() = default;

  virtual SiteLinks& LinksOf(const SimNode& node) = 0;
  // Runs when the node's process has started, before its loops run.
  virtual void OnStart(SimNode& node) = 0;
  // OnCommit and OnPeerRequest run on a loop of the node.
  virtual void OnCommit(SimNode& node, std::span<const CommitItem> items) = 0;
  virtual void OnPeerRequest(SimNode& node, PeerRequest* request) = 0;
};

}  // namespace henge::sim
