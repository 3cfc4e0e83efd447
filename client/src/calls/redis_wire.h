// Pure conversions between the types of henge/redis.h and the messages of Kv.Execute.
#pragma once

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "henge/v1/client.pb.h"

namespace henge::sdk {

// Builds the request for `batch`. Returns INVALID_ARGUMENT if it is empty or too large, or the database is negative.
absl::StatusOr<v1::ExecuteRequest> ExecuteRequestOf(RedisBatch batch, const RedisOptions& options);

RedisValue TakeRedisValue(v1::CommandValue& wire);

// Sets the status and the outcome of a result that has all its values. For a transaction, it replaces the value of EXEC
// by the values of its commands.
void JudgeRedisValues(bool transaction, RedisResult* result);

}  // namespace henge::sdk
