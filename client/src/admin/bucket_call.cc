#include "client/src/admin/bucket_call.h"

#include <chrono>
#include <future>
#include <memory>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/retry_policy.h"
#include "client/src/calls/wire.h"
#include "client/src/transport/single_call.h"

namespace henge::sdk {
namespace {

constexpr SteadyDuration kBucketCallPause = std::chrono::milliseconds(50);

struct BucketAttempt {
  absl::Status status;
  bool may_have_run = false;
  bool has_renewed = false;  // The node has denied the change, and the client has other credentials now.
  v1::ChangeBucketReply reply = {};
};

// A node that doesn't answer a question gets no change, whose outcome would then be unknown.
BucketAttempt AskForLife(const std::shared_ptr<Connection>& node, SteadyTime deadline) {
  auto promise = std::make_shared<std::promise<SingleEnd>>();
  AskForState(node->loop(), node, deadline, [node, promise](SingleEnd end, v1::ClusterStateReply&) {
    if (absl::IsDeadlineExceeded(end.status)) node->NoteSilence(SteadyClock::now());
    promise->set_value(std::move(end));
  });
  const SingleEnd end = promise->get_future().get();
  return {.status = end.status, .has_renewed = node->Renew(end.status, end.shown)};
}

BucketAttempt SendChange(const std::shared_ptr<Connection>& node, const v1::ChangeBucketRequest& request,
                         SteadyTime deadline) {
  const auto method = [](const NodeStubs& stubs, auto* context, const v1::ChangeBucketRequest& sent, auto* queue) {
    return stubs.admin->AsyncChangeBucket(context, sent, queue);
  };
  auto promise = std::make_shared<std::promise<BucketAttempt>>();
  SingleCall<v1::ChangeBucketRequest, v1::ChangeBucketReply>::Run(
      node->loop(), node, {SingleKind::kCommand, deadline}, method, request,
      [node, promise](const SingleEnd& end, v1::ChangeBucketReply& reply) {
        const absl::Status status = end.status.ok() ? StatusOf(reply.code(), reply.message()) : end.status;
        promise->set_value(
            {status, end.was_sent && IsTransient(status.code()), node->Renew(status, end.shown), std::move(reply)});
      });
  return promise->get_future().get();
}

BucketAttempt TryChange(Engine& engine, const v1::ChangeBucketRequest& request, SteadyTime deadline) {
  if (engine.dispatcher().closed()) return {ClientClosed()};
  const std::shared_ptr<Connection> node = engine.topology().AnyNode();
  if (node == nullptr || !node->ready()) return {engine.topology().NoneConnected()};
  const SteadyTime now = SteadyClock::now();
  const bool may_move = engine.topology().view()->HasOther(*node) && node->patience() < (deadline - now) / 2;
  BucketAttempt attempt = AskForLife(node, may_move ? now + node->patience() + 2 * node->round_trip() : deadline);
  if (attempt.status.ok()) attempt = SendChange(node, request, deadline);
  attempt.status = node->Explain(std::move(attempt.status));
  return attempt;
}

}  // namespace

absl::StatusOr<v1::ChangeBucketReply> ChangeBucketThrough(Engine& engine, const v1::ChangeBucketRequest& request,
                                                          SteadyTime deadline) {
  bool may_have_run = false;
  for (size_t denials = 0;; std::this_thread::sleep_for(kBucketCallPause)) {
    BucketAttempt attempt = TryChange(engine, request, deadline);
    const absl::Status& status = attempt.status;
    if (status.ok()) return std::move(attempt.reply);
    if (may_have_run && absl::IsAlreadyExists(status)) {
      return absl::AlreadyExistsError(
          absl::StrCat(status.message(), "; an earlier attempt of this call may have made it"));
    }
    may_have_run = may_have_run || attempt.may_have_run;
    if (IsDenial(status) && !attempt.has_renewed) ++denials;
    const bool may_pass =
        IsTransient(status.code()) || attempt.has_renewed || engine.topology().MayAskAnother(status, denials);
    if (!may_pass || SteadyClock::now() + kBucketCallPause + kAttemptTimeMin >= deadline) return status;
  }
}

}  // namespace henge::sdk
