// Yields the keys of a running Redis, with their TTLs, as the records of an import. The source never writes to the
// server.
//
// It uses SCAN, so it finds every key that exists during the whole import. Each key is read at one instant, or becomes
// a failed record. Before the keys of each database, the source yields a record that names the database's bucket and
// number.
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
  // Opens a source for the database that `url` names or, if it names none, for all databases that have keys.
  static absl::StatusOr<std::unique_ptr<RedisSource>> Open(const RedisUrl& url, std::chrono::milliseconds timeout);

  absl::Status Read(const RecordSink& sink) override;
  std::string format_name() const override { return "redis"; }
  bool has_databases() const override { return true; }
  std::string Place(uint64_t number) const override;
  uint64_t position() const override { return position_; }
  double share() const override;
  std::vector<std::string> notes() const override;
  std::vector<std::string> libraries() const override { return libraries_; }

  // Maps each database to be read to its number of keys, as far as the server reports it.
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
  std::map<std::string, uint64_t> unsupported_;  // The number of keys of each type that Henge lacks.
  std::vector<std::string> notes_;
  std::vector<std::string> libraries_;
};

}  // namespace henge::cli
