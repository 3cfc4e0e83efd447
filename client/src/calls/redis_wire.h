// Between the types of henge/redis.h and the messages of Kv.Execute. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "henge/v1/client.pb.h"

namespace henge::sdk {

// INVALID_ARGUMENT for a batch that no node would read.
absl::StatusOr<v1::ExecuteRequest> ExecuteRequestOf(RedisBatch batch, const RedisOptions& options);

RedisValue TakeRedisValue(v1::CommandValue& wire);

// Sets the status and the outcome of a result whose values have all come. The value of EXEC becomes those of its
// commands.
void JudgeRedisValues(bool transaction, RedisResult* result);

}  // namespace henge::sdk
