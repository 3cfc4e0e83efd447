// Finds the connections of a server that begin calls and cancel them at once ("rapid reset", CVE-2023-44487).
//
// A cancelled call no longer counts for the limit of streams, but it still takes time and memory. The watch counts
// unfinished calls (call_counts.h).
//
// The count of the whole server is cheap to read. The watch reads those of the connections only when it has grown.
//
// Owned by the thread that accepts.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/base/time.h"
#include "core/runtime/clock.h"
#include "node/grpc_compat/call_counts.h"

namespace henge {

class ResetWatch {
 public:
  // The unfinished calls of a connection may grow by `per_second` in a second. `counts` and `clock` outlive the watch.
  ResetWatch(CallCounts& counts, const Clock& clock, int64_t per_second)
      : counts_(counts), clock_(clock), per_second_(per_second), compared_from_(clock.Now()) {}

  // Look() does nothing before this instant.
  MonotonicTime next_look() const { return next_look_; }
  // The connections that are beyond the limit. One that stays open may be named again.
  std::set<TcpEnds> Look();

 private:
  std::set<TcpEnds> Compare(const std::vector<ConnectionCalls>& connections, MonotonicTime now);

  CallCounts& counts_;
  const Clock& clock_;
  const int64_t per_second_;
  MonotonicTime next_look_{};
  MonotonicTime alert_until_{};  // looks are frequent until then
  int64_t total_ = 0;            // of the server, when the connections were last read
  // The unfinished calls of each connection at the instant compared_from_, by id. Later connections are missing.
  std::map<int64_t, int64_t> before_;
  MonotonicTime compared_from_;
};

}  // namespace henge
