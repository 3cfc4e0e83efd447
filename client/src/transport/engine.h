// The state that all copies of one Client share. Its IO threads keep it alive until they end.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "client/src/calls/operations.h"
#include "client/src/calls/random_ids.h"
#include "client/src/transport/channel.h"
#include "client/src/transport/dispatcher.h"
#include "client/src/transport/io_loop.h"
#include "client/src/transport/topology.h"
#include "henge/client.h"

namespace henge::sdk {

class Engine : public std::enable_shared_from_this<Engine> {
 public:
  Engine(ClientOptions options, Credentials credentials, const std::vector<std::string>& endpoints);

  // Starts the IO threads and learns the ring. Stop() must follow, also after a failure.
  absl::Status Start();
  // Ends the calls in flight with CANCELLED. On a user's thread it waits for the IO threads, so that no function of the
  // user runs afterwards. On an IO thread it doesn't wait; the threads end later by themselves.
  void Stop();
  // As Client::Close(). The IO threads go on until Stop(), and end later calls.
  void Close(SteadyTime deadline);

  const ClientOptions& options() const { return options_; }
  IoLoop& loop() { return *loops_.front(); }
  RandomIds& random() { return random_; }
  Topology& topology() { return topology_; }
  Dispatcher& dispatcher() { return dispatcher_; }
  Operations& operations() { return operations_; }
  void Warn(std::string_view line) const {
    if (options_.log != nullptr) options_.log(LogLevel::kWarning, line);
  }
  // Whether the caller is one of the IO threads, which must not wait for themselves.
  bool InIoThread() const;

 private:
  static std::vector<std::unique_ptr<IoLoop>> MakeLoops(int count);
  std::shared_ptr<Connection> MakeConnection(const std::string& address);

  const ClientOptions options_;
  const Credentials credentials_;
  RandomIds random_;
  Operations operations_;
  const std::vector<std::unique_ptr<IoLoop>> loops_;
  std::atomic<size_t> next_loop_{0};
  Dispatcher dispatcher_;
  Topology topology_;
};

}  // namespace henge::sdk
