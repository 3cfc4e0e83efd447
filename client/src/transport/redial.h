// Looks for a better connection to an address whose present one keeps silent. Behind a load balancer the address leads
// to several nodes, and only one of them may be frozen. The balancer may also have forgotten the connection.
//
// It asks the present connection and a new one for a sign of life. If only the new one answers, that one wins.
// Runs on the connection's loop. Owned by the Connection, which its timers and calls keep alive.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "client/src/transport/channel.h"
#include "client/src/transport/io_loop.h"
#include "client/src/transport/node_channel.h"

namespace henge::sdk {

class RedialOwner {
 public:
  // `spare` answers, and the present channel doesn't.
  virtual void OnBetterChannel(NodeStubsPtr spare) = 0;

 protected:
  ~RedialOwner() = default;
};

class Redial {
 public:
  using OwnerPtr = std::shared_ptr<RedialOwner>;

  // `pause`: between the first dials. `timeout`: of each.
  Redial(IoLoop& loop, NodeChannel& channel, const Credentials& credentials, SteadyDuration pause,
         SteadyDuration timeout)
      : loop_(loop), channel_(channel), credentials_(credentials), pause_(pause), timeout_(timeout) {}

  // Dials from `at` on, unless a search is under way already.
  void Begin(const OwnerPtr& owner, SteadyTime at);
  // Ends the search, because the present connection has shown life.
  void NoteLife() {
    dials_ = 0;
    End();
  }

 private:
  void End() {
    if (is_searching_) ++search_;
    is_searching_ = false;
  }
  void DialAt(const OwnerPtr& owner, SteadyTime at);
  void Dial(const OwnerPtr& owner);
  // `done` runs only while this search lasts.
  void Ask(const OwnerPtr& owner, const NodeStubs& stubs, std::function<void(const absl::Status&)> done);

  IoLoop& loop_;
  NodeChannel& channel_;
  const Credentials& credentials_;
  const SteadyDuration pause_;
  const SteadyDuration timeout_;
  bool is_searching_ = false;
  uint64_t search_ = 0;  // counts the searches that have ended
  int dials_ = 0;        // since the last sign of life
};

}  // namespace henge::sdk
