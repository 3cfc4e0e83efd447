// SentinelWatch lets this node act as a Redis sentinel. It finds the master and the replicas, and publishes their
// changes. It also remembers the clients to which this node must present itself as a replica. It polls the members only
// while a client subscribes to its events.
//
// The PortContext owns it. All methods but MasterShownTo() run on the control loop.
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

// Returns true if the channel or pattern `name` matches any event that a SentinelWatch publishes.
bool HearsSentinelEvents(ChannelKind kind, const std::string& name);

class SentinelWatch {
 public:
  // The references must outlive the loop. `address` is the plain port's address. `sentinel_address` may be empty.
  SentinelWatch(Node& node, Clock& clock, KeyService& service, std::string address, std::string sentinel_address,
                const std::vector<std::string>& names);

  // Finds the master and the replicas for a client that asks about the service `name`, or about all services if `name`
  // is empty. `reader` identifies the client if it asks for replicas, and is empty otherwise.
  void Find(const std::string& name, std::string reader, ChannelHub::Done<SentinelRoles> done);

  // These methods record that the connection `id` has subscribed to Sentinel events, or has left all its channels.
  void AddListener(uint64_t id, ChannelKind kind);
  void RemoveListener(uint64_t id);
  // Returns the subscribers that have no token or use the sentinel port. They are kept out of the ChannelHub, so that
  // they receive only Sentinel events, and never an application's messages.
  SubscriberTable& guests() { return guests_; }

  // Returns the master's address if this node is a replica and a sentinel has recently sent `reader` to the replicas.
  // Any thread may call it.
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
  std::optional<SentinelRoles> announced_;  // The roles that clients were last told.
  std::set<uint64_t> listeners_;
  SubscriberTable guests_;
  bool polling_ = false;
  // True once a client has asked a sentinel's question or subscribed to an event by name. A pattern doesn't count.
  bool has_clients_ = false;

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::optional<std::string> followed_;  // the master's address, while this node is a replica
  // The clients that a sentinel has sent to the replicas, each with the time at which it is forgotten.
  std::map<std::string, MonotonicTime> readers_;
};

}  // namespace henge
