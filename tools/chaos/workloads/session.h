// One client of a run: its connection, by gRPC or by RESP, and its part of the history. One thread uses it.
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
  int database = 0;           // of the bucket
  std::optional<Client> sdk;  // none: RESP
  // For RESP: the way to its own node, or to the one that comes `detours` after it.
  std::function<absl::StatusOr<RespRoute>(int detours)> route;
  std::string note;       // for each operation
  bool is_final = false;  // its reads are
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
  // No other call of any session returns the same.
  std::string UniqueValue();

  Operation Begin(Verb verb, std::string key, std::string value = "") const;
  // These end `operation`, and put into it what a read shows. Send() also returns an integer reply; a null or a 0
  // declines a write, unless it is to a counter or a pop.
  int64_t Send(Operation& operation, const std::vector<std::string>& command);
  void End(Operation& operation, const WriteResult& result) const;
  void End(Operation& operation, ResultKind ending, const absl::Status& status = absl::OkStatus()) const;
  void Record(const Operation& operation);

  // Whole operations, which are recorded.
  Operation Run(Verb verb, const std::vector<std::string>& command, std::string value = "");
  Operation Get(const std::string& key, std::string* context = nullptr);

  const std::set<std::string>& keys() const { return keys_; }
  uint64_t acknowledged_writes() const { return acknowledged_writes_; }
  uint64_t failed_writes() const { return failed_writes_; }
  // When a write had first waited for a second.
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
