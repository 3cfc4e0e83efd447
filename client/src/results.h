// Treats the results of all kinds of calls alike, for the hook and for a client that is closed.
#pragma once

#include <cstddef>
#include <functional>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/src/calls/operations.h"
#include "henge/client.h"

namespace henge::sdk {

template <class Result>
concept BatchResult = std::is_same_v<Result, std::vector<typename Result::value_type>>;

// Such as a WriteResult or a RedisResult.
template <class Result>
concept ResultWithOutcome = requires(Result result) {
  result.outcome;
};

// Of a batch: its first error.
template <class Result>
absl::Status ErrorOf(const Result& result) {
  if constexpr (BatchResult<Result>) {
    absl::Status first;
    for (const auto& item : result) first.Update(ErrorOf(item));
    return first;
  } else if constexpr (ResultWithOutcome<Result>) {
    return result.status;
  } else {
    return result.status();
  }
}

// The result of a call with so many keys or commands, of which no node has seen any.
template <class Result>
Result Refusal(const absl::Status& why, [[maybe_unused]] size_t items = 1) {
  if constexpr (BatchResult<Result>) {
    return Result(items, Refusal<typename Result::value_type>(why));
  } else if constexpr (ResultWithOutcome<Result>) {
    Result result;
    result.status = why;
    result.outcome = Outcome::kNotApplied;
    if constexpr (requires { result.values; }) result.values.resize(items);
    return result;
  } else {
    return why;
  }
}

// One call of a user with all its steps and retries. A plain value: whoever has the result calls its two ends once.
class Operation {
 public:
  Operation(Operations& all, const CallHook& hook, const CallInfo& call)
      : all_(&all), tell_(hook == nullptr ? nullptr : hook(call)), is_admitted_(all.Begin()) {}

  // False if the client is closed.
  bool is_admitted() const { return is_admitted_; }

  template <class Result>
  void TellHook(const Result& result) const {
    if (tell_ == nullptr) return;
    if constexpr (std::is_same_v<Result, absl::Status>) {
      tell_(result);
    } else {
      tell_(ErrorOf(result));
    }
  }
  void End() const { all_->End(); }

 private:
  Operations* all_;
  CallEnd tell_;  // comes first, so that nothing is counted if the hook throws
  bool is_admitted_;
};

// An Operation on the stack of a blocking call. It also ends if a function of the user throws.
class BlockingOperation {
 public:
  BlockingOperation(Operations& all, const CallHook& hook, const CallInfo& call)
      : all_(all), operation_(all, hook, call) {
    if (is_admitted()) all_.EnterThread();
  }
  ~BlockingOperation() {
    if (!has_result_) operation_.TellHook(absl::AbortedError("a function of the program has thrown an exception"));
    if (is_admitted()) all_.LeaveThread();
    operation_.End();
  }
  BlockingOperation(const BlockingOperation&) = delete;
  BlockingOperation& operator=(const BlockingOperation&) = delete;

  bool is_admitted() const { return operation_.is_admitted(); }

  template <class Result>
  Result EndWith(Result result) {
    has_result_ = true;
    operation_.TellHook(result);
    return result;
  }

 private:
  Operations& all_;
  const Operation operation_;
  bool has_result_ = false;
};

// The result must run on an IO thread, which keeps the Operations alive even if `done` destroys the client.
template <class Result>
std::function<void(Result)> EndingWith(Operation operation, std::function<void(Result)> done) {
  return [operation = std::move(operation), done = std::move(done)](Result result) {
    operation.TellHook(result);
    done(std::move(result));
    operation.End();
  };
}

}  // namespace henge::sdk
