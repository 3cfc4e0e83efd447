// The keys of a running Redis, with their TTLs, as the records of an import. It only reads.
//
// It goes by SCAN, so it finds each key that is there all the time. Each key is of one instant, or a failed record.
// Before the keys of each database comes a record that names it as a bucket, with its number.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/cli/transfer/import_source.h"
#include "tools/cli/transfer/redis_key_reader.h"
#include "tools/cli/transfer/redis_link.h"

namespace henge::cli {

class RedisSource final : public ImportSource {
 public:
  // Reads the database of `url`. If it names none, all that have keys.
  static absl::StatusOr<std::unique_ptr<RedisSource>> Open(const RedisUrl& url, std::chrono::milliseconds timeout);

  absl::Status Read(const RecordSink& sink) override;
  std::string format_name() const override { return "redis"; }
  bool has_databases() const override { return true; }
  std::string Place(uint64_t number) const override;
  uint64_t position() const override { return position_; }
  double share() const override;
  std::vector<std::string> notes() const override;
  std::vector<std::string> libraries() const override { return libraries_; }

  // With the numbers of their keys, as far as the server tells them.
  const std::map<int, uint64_t>& databases() const { return databases_; }

 private:
  explicit RedisSource(RedisLink link) : link_(std::move(link)) {}

  void ReadInfo(const std::string& info, const std::optional<int>& only);
  absl::Status ReadDatabase(const RecordSink& sink);
  absl::Status Pass(const std::string& key, absl::StatusOr<KeyCopy> copy, const RecordSink& sink);
  absl::Status Reject(const std::string& key, const std::string& why, const RecordSink& sink);

  RedisLink link_;
  std::map<int, uint64_t> databases_;
  std::atomic<int> database_{0};
  uint64_t position_ = 0;
  std::map<std::string, uint64_t> unsupported_;  // keys by type
  std::vector<std::string> notes_;
  std::vector<std::string> libraries_;
};

}  // namespace henge::cli
