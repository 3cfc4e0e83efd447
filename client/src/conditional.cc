// Conditional writes, and increments.
#include <utility>

#include "client/src/impl.h"

namespace henge {
inline namespace v0 {
namespace {

sdk::CallPtr WithCondition(sdk::CallPtr call, WriteCondition condition, sdk::WriteDone done) {
  call->write_done = std::move(done);
  if (condition.context.has_value()) {
    call->op = call->op == ClientOp::kSet ? ClientOp::kPut : ClientOp::kDelete;
    call->context = *std::move(condition.context);
    call->if_unchanged = true;
    call->needs_context = true;
    return call;
  }
  call->condition = condition.value.has_value() ? KeyCondition::kValue
                    : condition.version != 0    ? KeyCondition::kVersion
                                                : KeyCondition::kAbsent;
  call->version = condition.version;
  call->expected = std::move(condition.value).value_or("");
  return call;
}

}  // namespace

void Client::PutIfAsync(std::string_view key, std::string_view value, WriteCondition condition, CallOptions options,
                        std::function<void(WriteResult)> done) {
  if (!impl_->Begin("put_if", options.bucket, &done)) return;
  sdk::CallPtr call = impl_->NewCall(ClientOp::kSet, key, options);
  call->value = value;
  call = WithCondition(std::move(call), std::move(condition), std::move(done));
  call->may_be_leased = call->condition == KeyCondition::kAbsent && !impl_->IsSequenced(options);
  impl_->dispatcher().Start(std::move(call));
}

void Client::DeleteIfAsync(std::string_view key, WriteCondition condition, CallOptions options,
                           std::function<void(WriteResult)> done) {
  if (!impl_->Begin("delete_if", options.bucket, &done)) return;
  impl_->dispatcher().Start(
      WithCondition(impl_->NewCall(ClientOp::kDeleteIf, key, options), std::move(condition), std::move(done)));
}

void Client::IncrementAsync(std::string_view key, int64_t delta, CallOptions options,
                            std::function<void(WriteResult)> done) {
  if (!impl_->Begin("increment", options.bucket, &done)) return;
  sdk::CallPtr call = impl_->NewCall(ClientOp::kIncrement, key, options);
  call->delta = delta;
  call->write_done = std::move(done);
  impl_->dispatcher().Start(std::move(call));
}

WriteResult Client::PutIf(std::string_view key, std::string_view value, WriteCondition condition, CallOptions options) {
  return impl_->Await(
      [&](auto done) { PutIfAsync(key, value, std::move(condition), std::move(options), std::move(done)); });
}

WriteResult Client::DeleteIf(std::string_view key, WriteCondition condition, CallOptions options) {
  return impl_->Await(
      [&](auto done) { DeleteIfAsync(key, std::move(condition), std::move(options), std::move(done)); });
}

WriteResult Client::Increment(std::string_view key, int64_t delta, CallOptions options) {
  return impl_->Await([&](auto done) { IncrementAsync(key, delta, std::move(options), std::move(done)); });
}

}  // namespace v0
}  // namespace henge
