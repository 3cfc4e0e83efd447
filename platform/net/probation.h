// Slows down the new connections of hosts whose connections were cut for misuse.
//
// Each misuse costs the node some time before it is noticed, and the client may dial again at once. So the host gets
// few new connections for a while. It gets some, because good clients may share its address. Open connections stay.
//
// Owned by the thread that accepts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "platform/net/accepted_connection.h"

namespace henge {

struct ProbationRules {
  Duration length{};       // from the host's last misuse
  Duration pause{};        // before each of its new connections
  Duration long_pause{};   // at least, after a misuse that comes `pause` or more into the probation
  size_t waiting_max = 0;  // connections of one host; beyond it the oldest is closed
};

class Probation {
 public:
  enum class Begins : uint8_t {
    kAtOnce,
    kIfRepeated,  // if an earlier misuse is between `pause` and `length` ago
  };

  explicit Probation(const ProbationRules& rules) : rules_(rules) {}

  // Whether Release() has nothing to do.
  bool empty() const { return hosts_.empty(); }
  bool Has(const std::string& host) const;

  // Begins or extends the probation of `host`.
  void NoteMisuse(const std::string& host, Begins begins, MonotonicTime now);
  // Keeps a connection of a host that is on probation.
  void Hold(const std::string& host, AcceptedConnection accepted);
  // The connections whose turn has come: the newest of each host, or all of a host whose probation is over.
  std::vector<AcceptedConnection> Release(MonotonicTime now);

 private:
  struct Host {
    MonotonicTime first_misuse{};
    bool on_probation = false;
    MonotonicTime began{};  // the probation
    MonotonicTime ends{};
    MonotonicTime next_turn{};
    std::deque<AcceptedConnection> waiting;  // the oldest is first
  };

  ProbationRules rules_;
  std::map<std::string, Host> hosts_;
};

}  // namespace henge
