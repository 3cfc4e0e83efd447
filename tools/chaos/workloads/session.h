// One client of a run: its gRPC or RESP connection, and its part of the history. One thread uses a session.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/runtime/xoshiro.h"
#include "henge/client.h"
#include "tools/chaos/history/recorder.h"
#include "tools/resp/resp_connection.h"

namespace henge::chaos {

struct SessionOptions {
  int64_t client = 0;
  uint64_t seed = 1;
  Model model = Model::kValues;
  std::string bucket;
  int database = 0;           // The bucket's Redis database number.
  std::optional<Client> sdk;  // The gRPC client. Without one, the session speaks RESP.
  // Returns the RESP route to the node that comes `detours` places after the client's own node.
  std::function<absl::StatusOr<RespRoute>(int detours)> route;
  std::string note;  // Text for people, which is copied into Operation::note of each operation.
  // If true, the session's reads are recorded as final reads, which check the state after all writes have ended.
  bool is_final = false;
};

class Session {
 public:
  Session(SessionOptions options, Recorder& recorder);

  int64_t client() const { return options_.client; }
  bool speaks_grpc() const { return options_.sdk.has_value(); }
  Client& sdk() { return *options_.sdk; }
  CallOptions call() const { return {.bucket = options_.bucket}; }
  Micros Now() const { return recorder_.Now(); }
  uint64_t Below(uint64_t bound) { return random_.Below(bound); }
  // Returns a value that no other call, in any session, returns.
  std::string UniqueValue();

  Operation Begin(Verb verb, std::string key, std::string value = "") const;
  // Send() and End() set the end time and the outcome of `operation`. Send() first runs `command`, stores the values
  // that a read returns, and returns the reply as an integer. A reply of null or 0 means that a write was served
  // without effect (kDeclined), unless the write is a pop or changes a counter.
  int64_t Send(Operation& operation, const std::vector<std::string>& command);
  void End(Operation& operation, const WriteResult& result) const;
  void End(Operation& operation, Ending ending, const absl::Status& status = absl::OkStatus()) const;
  void Record(const Operation& operation);

  // Run() and Get() each begin, send and record one operation.
  Operation Run(Verb verb, const std::vector<std::string>& command, std::string value = "");
  Operation Get(const std::string& key, std::string* context = nullptr);

  const std::set<std::string>& keys() const { return keys_; }
  uint64_t acknowledged_writes() const { return acknowledged_writes_; }
  uint64_t failed_writes() const { return failed_writes_; }
  // Returns the first time at which a write had been waiting for a second, or Micros::max().
  Micros first_delay() const { return first_delay_; }
  const std::string& last_failure() const { return last_failure_; }

 private:
  absl::Status Connect();
  int64_t SendByGrpc(Operation& operation, const std::vector<std::string>& command);
  int64_t SendByResp(Operation& operation, const std::vector<std::string>& command);

  SessionOptions options_;
  Recorder& recorder_;
  Xoshiro random_;
  std::optional<RespConnection> connection_;
  int detours_ = 0;
  Micros connected_at_{0};
  uint64_t values_made_ = 0;
  std::set<std::string> keys_;
  uint64_t acknowledged_writes_ = 0;
  uint64_t failed_writes_ = 0;
  Micros first_delay_ = Micros::max();
  std::string last_failure_;
};

}  // namespace henge::chaos
