// This node as a sentinel: finds the master and the replicas, tells subscribers of their changes, and knows which
// clients take this node for a replica. By itself it asks the members only while there is such a subscriber.
//
// Owned by the PortContext; control loop only, except for MasterShownTo().
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/channels/sentinel_board.h"
#include "node/frontend/resp/key_service.h"

namespace henge {

// Whether this channel or pattern gets any of the events that a SentinelWatch publishes.
bool HearsSentinelEvents(ChannelKind kind, const std::string& name);

class SentinelWatch {
 public:
  // The references outlive the loop. `address` is that of the plain port. `sentinel_address` may be empty.
  SentinelWatch(Node& node, Clock& clock, KeyService& service, std::string address, std::string sentinel_address,
                const std::vector<std::string>& names);

  // For a client that asks about the service `name`, or about all if that is empty. `reader` names the client if it
  // looks for replicas.
  void Find(const std::string& name, std::string reader, ChannelHub::Done<SentinelRoles> done);

  // The connection `id` has subscribed to some of the events, or has left its channels.
  void AddListener(uint64_t id, ChannelKind kind);
  void RemoveListener(uint64_t id);
  // The subscribers without a token, and those at the sentinel port. They are kept apart from the hub's, so that no
  // other message can reach them.
  SubscriberTable& guests() { return guests_; }

  // The master's address, if that is another node, and some sentinel has just sent `reader` to the replicas. Any
  // thread.
  std::optional<std::string> MasterShownTo(const std::string& reader) const;

 private:
  void AskBoard(const SentinelQuestion& question, ChannelHub::Done<SentinelRoles> done);
  void NoteQuestion(bool is_replica, const std::string& reader);
  void Poll();
  void Announce(const SentinelRoles& roles);
  void Publish(const char* channel, std::string text);

  Node& node_;
  Clock& clock_;
  const MonotonicTime startup_ends_at_;
  SentinelBoard board_;
  std::set<std::string> names_;
  std::optional<SentinelRoles> announced_;  // what clients have heard of last
  std::set<uint64_t> listeners_;
  SubscriberTable guests_;
  bool looking_ = false;
  bool has_clients_ = false;  // some connection has shown that it is one of Sentinel's; a pattern doesn't show that

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::optional<std::string> followed_;           // the master's address, while this node is a replica
  std::map<std::string, MonotonicTime> readers_;  // until when each counts
};

}  // namespace henge
