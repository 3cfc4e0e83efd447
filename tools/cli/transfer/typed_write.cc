#include "tools/cli/transfer/typed_write.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

namespace henge::cli {
namespace {

constexpr int kTypedWriteAttemptsMax = 5;

RedisBatch BatchOfRecord(const ImportRecord& record) {
  RedisBatch batch{.commands = {}, .transaction = true};
  if (record.is_hash()) {
    batch.commands = {{"DEL", record.key}, {"HSET", record.key}};
    for (const auto& [name, value] : record.fields) {
      batch.commands.back().push_back(name);
      batch.commands.back().push_back(value);
    }
  } else {
    batch.commands.push_back({"SET", record.key, record.values.front()});
  }
  const std::optional<int64_t>& expiry = record.expires_at_ms.front();
  if (expiry == 0) batch.commands.push_back({"PERSIST", record.key});
  if (expiry > 0) batch.commands.push_back({"PEXPIREAT", record.key, absl::StrCat(*expiry)});
  return batch;
}

// Its calls keep it alive.
class TypedWrite : public std::enable_shared_from_this<TypedWrite> {
 public:
  TypedWrite(const Redis& redis, const ImportRecord& record, bool if_absent, TypedWriteDone done)
      : redis_(redis), key_(record.key), batch_(BatchOfRecord(record)), if_absent_(if_absent), done_(std::move(done)) {}

  void Attempt() {
    ++attempts_;
    if (!if_absent_) return Write();
    redis_.ExecuteBatchAsync({.commands = {{"WATCH", key_}, {"EXISTS", key_}}},
                             [self = shared_from_this()](const RedisResult& seen) { self->OnSeen(seen); });
  }

 private:
  void OnSeen(const RedisResult& seen) {
    if (!seen.ok()) return OnEnded(seen);
    if (seen.values[1].integer != 0) return done_(absl::AlreadyExistsError("the key holds a value"));
    batch_.watched = {{key_, seen.values[0].integer}};
    Write();
  }

  void Write() {
    redis_.ExecuteBatchAsync(batch_, [self = shared_from_this()](const RedisResult& result) { self->OnEnded(result); });
  }

  void OnEnded(const RedisResult& result) {
    // Twice the same transaction leaves the same key.
    const bool lost =
        (absl::IsUnavailable(result.status) || absl::IsUnknown(result.status)) && result.outcome == Outcome::kUnknown;
    if ((lost || absl::IsAborted(result.status)) && attempts_ < kTypedWriteAttemptsMax) return Attempt();
    const bool refused = absl::IsFailedPrecondition(result.status) || absl::IsOutOfRange(result.status);
    done_(refused ? absl::InvalidArgumentError(result.status.message()) : result.status);
  }

  const Redis& redis_;
  const std::string key_;
  RedisBatch batch_;
  const bool if_absent_;
  const TypedWriteDone done_;
  int attempts_ = 0;
};

}  // namespace

void WriteTypedRecord(const Redis& redis, const ImportRecord& record, bool if_absent, TypedWriteDone done) {
  if (const absl::Status fits = CheckValueSizes(record); !fits.ok()) return done(fits);
  // PEXPIREAT with such a time would delete what the key holds.
  const int64_t expiry = record.expires_at_ms.front().value_or(0);
  if (expiry != 0 && expiry <= absl::ToUnixMillis(absl::Now())) return done(absl::OutOfRangeError("it has expired"));
  std::make_shared<TypedWrite>(redis, record, if_absent, std::move(done))->Attempt();
}

}  // namespace henge::cli
