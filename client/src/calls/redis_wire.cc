#include "client/src/calls/redis_wire.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"

namespace henge::sdk {
namespace {

// Reserves space in the request for the fields that each attempt sets later.
constexpr size_t kAttemptFieldBytes = 16;

static_assert(static_cast<int>(RedisValue::Kind::kMap) == v1::CommandValue::Kind_MAX);

}  // namespace

absl::StatusOr<v1::ExecuteRequest> ExecuteRequestOf(RedisBatch batch, const RedisOptions& options) {
  if (batch.commands.empty()) return absl::InvalidArgumentError("the batch has no command");
  if (options.database < 0) return absl::InvalidArgumentError("the number of the database is negative");
  v1::ExecuteRequest request;
  request.set_bucket(options.bucket);
  request.set_redis_db(static_cast<uint32_t>(options.database));
  request.set_transaction(batch.transaction);
  for (std::vector<std::string>& words : batch.commands) {
    v1::ExecuteRequest::Command* command = request.add_commands();
    for (std::string& word : words) command->add_words(std::move(word));
  }
  for (auto& [key, version] : batch.watched) {
    v1::ExecuteRequest::Watched* watched = request.add_watched();
    watched->set_key(std::move(key));
    watched->set_version(version);
  }
  const size_t bytes = request.ByteSizeLong() + kAttemptFieldBytes;
  if (bytes <= kClientFrameBytesMax) return request;
  return absl::InvalidArgumentError(absl::StrCat("the commands have ", bytes, " bytes, at most ", kClientFrameBytesMax,
                                                 " are allowed: send fewer at once"));
}

RedisValue TakeRedisValue(v1::CommandValue& wire) {
  if (!v1::CommandValue::Kind_IsValid(wire.kind())) {
    return {.kind = RedisValue::Kind::kError, .text = "ERR this client doesn't know the type of the reply"};
  }
  RedisValue value{.kind = static_cast<RedisValue::Kind>(wire.kind()), .integer = wire.integer()};
  if (!wire.text().empty()) value.text = std::move(*wire.mutable_text());
  value.elements.reserve(wire.elements_size());
  for (v1::CommandValue& element : *wire.mutable_elements()) value.elements.push_back(TakeRedisValue(element));
  return value;
}

void JudgeRedisValues(bool transaction, RedisResult* result) {
  if (transaction) {
    RedisValue exec = std::move(result->values.front());
    result->values = std::move(exec.elements);
    if (exec.kind != RedisValue::Kind::kArray) {
      result->outcome = Outcome::kNotApplied;
      result->status = exec.is_null() ? absl::AbortedError("a watched key has changed: read it again")
                                      : absl::FailedPreconditionError(exec.text);
      return;
    }
  }
  result->outcome = Outcome::kApplied;
  const auto error = std::ranges::find(result->values, RedisValue::Kind::kError, &RedisValue::kind);
  if (error != result->values.end()) result->status = absl::FailedPreconditionError(error->text);
}

}  // namespace henge::sdk
