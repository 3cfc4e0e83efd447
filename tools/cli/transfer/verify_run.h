// Reads many keys at once, and compares their values with the expected ones.
//
// Not thread-safe: one thread calls it; the client's threads come in only through its lock.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/client.h"
#include "henge/redis.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/transfer/collection_digest.h"
#include "tools/cli/transfer/rules/send_pace.h"
#include "tools/cli/transfer/run_health.h"

namespace henge::cli {

struct VerifyFigures {
  uint64_t equal = 0;
  uint64_t different = 0;
  uint64_t missing = 0;
  uint64_t expired = 0;       // by the file's own times, so the cluster need not have them
  uint64_t failed = 0;        // not read, or no record
  uint64_t bytes = 0;         // of keys and values that are equal
  uint32_t answered_min = 0;  // the fewest replicas that took part in a read
  uint64_t behind = 0;        // answers from replicas that lacked a version, over all reads

  uint64_t total() const { return equal + different + missing + expired + failed; }
  bool ok() const { return equal + expired == total(); }
};

class VerifyRun {
 public:
  // `on_complaint(line, what)` runs under the lock: it must be short, and must not call this object.
  using OnComplaint = std::function<void(uint64_t line, const std::string& what)>;

  VerifyRun(Client client, CallOptions options, size_t in_flight_max, OnComplaint on_complaint);
  ~VerifyRun();
  VerifyRun(const VerifyRun&) = delete;
  VerifyRun& operator=(const VerifyRun&) = delete;

  // Blocks while too many reads are in flight. The key must hold exactly the record's values, in any order,
  // and they must expire as it says. False, and
  // nothing done, once there is no use in going on (RunHealth).
  bool Add(uint64_t line, ImportRecord record);
  // Later records are those of this bucket. Waits for the reads before.
  absl::Status UseBucket(const std::string& bucket);
  // Reports a line without a valid record.
  void AddBad(uint64_t line, const absl::Status& why);
  // Compares the libraries of functions that the file has with those of the cluster. Each counts as a record.
  void AddLibraries(const std::vector<std::string>& wanted, const std::vector<std::string>& held,
                    const std::function<void(const std::string&)>& complain);
  // Waits for every read. Returns why there was no use in going on, or OK.
  absl::Status Wait();

  VerifyFigures figures() const;
  // The failures that were the cluster's; `on_complaint` didn't hear of them.
  RunHealth::Trouble trouble() const;

 private:
  struct Item {
    uint64_t line;
    ImportRecord wanted;
    Patience patience;
    uint64_t bytes = 0;
    SendPace::Clock::time_point begun = {};
  };

  // After the last part it reads the key, on the calling thread.
  void AddPart(uint64_t line, const ImportRecord& record);
  void Read(const std::shared_ptr<Item>& item);

  // The others run under the lock.
  void JudgeTyped(const Item& item, const RedisResult& read);
  void Judge(const Item& item, absl::StatusOr<ReadResult>& read);
  // Whether there is a value to compare. If not, the record is counted here.
  bool IsComparable(const Item& item, const absl::Status& read);
  // Whether the key expires as its first version in the file does. If not, the record is counted here.
  bool HasWantedExpiry(const Item& item, int64_t held_ms);
  void Complain(const Item& item, absl::string_view what);
  void End(const Item& item);

  Client client_;
  CallOptions options_;
  const Millis timeout_;  // of a first attempt
  const OnComplaint on_complaint_;
  CollectionDigest wanted_;  // the parts so far of the latest collection

  mutable std::mutex mutex_;
  std::condition_variable ended_;
  RunHealth health_;
  SendPace pace_{timeout_};
  size_t in_flight_ = 0;
  bool any_read_ = false;
  VerifyFigures figures_;
};

}  // namespace henge::cli
