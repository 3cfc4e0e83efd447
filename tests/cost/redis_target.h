// A server that speaks the Redis protocol, such as Henge's Redis port or Valkey: SET and GET.
//
// Like an application's pool, each connection has one command in flight, and further commands wait for a free one. One
// thread of the target reads all replies. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "platform/os/file_descriptor.h"
#include "tools/bench/target.h"

namespace henge::bench {

class RedisTarget final : public BenchTarget {
 public:
  // If the server sends nothing for so long, all commands that wait for it fail.
  static constexpr std::chrono::milliseconds kSilenceMax{10'000};

  // Opens `connections` connections to `port` on this machine.
  static absl::StatusOr<std::unique_ptr<RedisTarget>> Connect(uint16_t port, int connections);
  ~RedisTarget() override;
  RedisTarget(const RedisTarget&) = delete;
  RedisTarget& operator=(const RedisTarget&) = delete;

  std::string name() const override { return "redis"; }
  void AsyncGet(uint64_t index, std::string_view key, Done done) override;
  void AsyncPut(uint64_t index, std::string_view key, std::string_view value, Done done) override;

 private:
  struct Command {
    std::string bytes;
    Done done;
  };
  struct Connection {
    FileDescriptor socket;
    std::string input = {};  // For the reading thread only.
    Done done = nullptr;     // Null while the connection is free. Protected by mutex_.
  };

  RedisTarget() = default;

  void Start(Command command);
  void ReadReplies();
  void Read(Connection& connection);
  // Fails all commands, those of the future too. A benchmark that has lost a connection is worth nothing.
  void Break(const absl::Status& why);

  FileDescriptor poller_;
  FileDescriptor stop_;
  std::deque<Connection> connections_;

  std::mutex mutex_;
  // Protected by mutex_:
  std::vector<Connection*> free_;
  std::deque<Command> waiting_;
  absl::Status broken_;

  std::thread reader_;
};

}  // namespace henge::bench
