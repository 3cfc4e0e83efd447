// Writes many records at once; those of one key in the order of their lines.
//
// By default a record replaces what its key holds: the key is read for its context, then written. Like a put, a sloppy
// import goes on if too few owners are in reach for that read (P14). It then replaces what a single owner has, or
// nothing. Not thread-safe: one thread calls it; the client's threads come in only through its lock.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "henge/client.h"
#include "henge/redis.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/transfer/rules/send_pace.h"
#include "tools/cli/transfer/run_health.h"

namespace henge::cli {

struct ImportFigures {
  uint64_t written = 0;
  uint64_t failed = 0;
  uint64_t expired = 0;  // all their values had expired
  uint64_t kept = 0;     // ImportMode::kIfAbsent: their keys held a value
  uint64_t unread = 0;   // of those written: too few owners answered the read, so older values may stay as siblings
  uint64_t bytes = 0;    // of keys and values that were written
};

// The effect of a record on the values that its key holds already.
enum class ImportMode : uint8_t {
  kReplace,   // replaces them
  kMerge,     // replaces those that the record's own context covers
  kBlind,     // becomes their sibling
  kIfAbsent,  // is written only if there are none
  // Becomes their sibling unless an equal one is there. For a run that may write again what an earlier one has written.
  kBlindAgain,
};

class ImportRun {
 public:
  // `on_error` is called for records that are at fault, and for all that fail in a typed bucket; `key` is null if
  // there is none. It runs under the lock: it must be short, and must not call this object.
  using OnError = std::function<void(uint64_t line, const std::string* key, const absl::Status& why)>;

  ImportRun(Client client, CallOptions options, ImportMode mode, size_t in_flight_max, OnError on_error);
  // Waits for every record.
  ~ImportRun();
  ImportRun(const ImportRun&) = delete;
  ImportRun& operator=(const ImportRun&) = delete;

  // Blocks while too many records are in flight, or too many of their bytes, or an earlier one of this key. False, and
  // nothing done, once there is no use in going on (RunHealth).
  bool Add(uint64_t line, ImportRecord record);
  // Later records go to this bucket. Waits for those before. If it has no siblings, a merge would replace later writes,
  // so it writes only absent keys there.
  absl::Status UseBucket(const BucketOptions& bucket);
  // Reports a line without a valid record.
  void AddBad(uint64_t line, const absl::Status& why);
  // Waits for every record. Returns why there was no use in going on, or OK.
  absl::Status Wait();

  // The failures that were the cluster's.
  RunHealth::Trouble trouble() const;
  ImportFigures figures() const;
  // All lines before this one are finished: they are written, or can't be.
  uint64_t first_open_line(uint64_t lines_read) const;

 private:
  struct Item {
    uint64_t line;
    ImportRecord record;
    Patience patience;
    SendPace::Clock::time_point begun = {};
    std::string context = {};  // covers what the record replaces
    size_t next_value = 0;
    bool any_written = false;
    bool kept = false;  // the values of its key
    bool unread = false;
    uint64_t bytes = 0;
    uint64_t weight = 0;   // its share of the bytes in flight
    bool goes_on = false;  // it is written, and the key's next part may follow
  };
  using ItemPtr = std::shared_ptr<Item>;

  // For a later part of a collection, under the lock, when the one before has ended. False if it is to be left out.
  bool Continues(const ItemPtr& item);
  CallOptions OptionsOf(const Item& item) const;
  void WriteTyped(const ItemPtr& item);
  void Read(const ItemPtr& item);
  void ReadOneOwner(const ItemPtr& item);
  void OnRead(const ItemPtr& item, ReadResult read);
  void WriteIfAbsent(const ItemPtr& item);
  void Write(const ItemPtr& item);
  void OnWritten(const ItemPtr& item, const WriteResult& result);
  void End(const ItemPtr& item, const absl::Status& status);

  Client client_;
  CallOptions options_;
  const Millis timeout_;  // of a first attempt
  const ImportMode mode_;
  ImportMode mode_here_;                     // in the present bucket
  bool sloppy_ = false;                      // the same
  bool typed_ = false;                       // the same
  std::atomic<bool> owners_missing_{false};  // a read has found too few
  const OnError on_error_;

  mutable std::mutex mutex_;
  std::condition_variable ended_;
  RunHealth health_;
  absl::Status misuse_;            // why no record of the file can be written as asked
  std::set<std::string> keys_;     // in flight
  std::set<uint64_t> open_lines_;  // in flight, or failed with an error that may pass
  ItemPtr last_part_;              // of the latest collection in several parts
  size_t in_flight_ = 0;
  SendPace pace_{timeout_};
  ImportFigures figures_;
};

}  // namespace henge::cli
