#include "client/src/transport/redial.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "client/src/calls/reconnect_pause.h"
#include "client/src/calls/state_request.h"
#include "client/src/transport/unary.h"
#include "core/base/backoff.h"

namespace henge::sdk {
namespace {

// If so many dials find no node that answers, the pauses grow. A lone node would otherwise wake up to a flood of them.
constexpr int kQuickDials = 4;
constexpr int kDialPauseDoublingsMax = 10;
// A node that wakes up from a stall answers on both connections at about the same time, and then the old one stays.
constexpr SteadyDuration kLastChance = std::chrono::milliseconds(100);

// A refusal is a sign of life, too.
bool CameFromNode(const absl::Status& status) {
  return !absl::IsUnavailable(status) && !absl::IsDeadlineExceeded(status) && !absl::IsCancelled(status);
}

}  // namespace

void Redial::Begin(const OwnerPtr& owner, SteadyTime at) {
  if (!std::exchange(is_searching_, true)) DialAt(owner, at);
}

void Redial::DialAt(const OwnerPtr& owner, SteadyTime at) {
  loop_.RunAt(at, [this, owner, search = search_] {
    if (search == search_) Dial(owner);
  });
}

void Redial::Dial(const OwnerPtr& owner) {
  const absl::StatusOr<NodeStubsPtr> present = channel_.Get();
  const NodeStubsPtr spare = channel_.MakeSpare();
  if (!present.ok() || spare == nullptr) return End();
  Ask(owner, **present, [this](const absl::Status& status) {
    if (CameFromNode(status)) return NoteLife();
    // A connection that has broken is made anew anyway.
    if (!absl::IsDeadlineExceeded(status)) End();
  });
  Ask(owner, *spare, [this, owner, spare](const absl::Status& status) {
    if (!CameFromNode(status)) return;
    loop_.RunAt(SteadyClock::now() + kLastChance, [this, owner, spare, search = search_] {
      if (search != search_) return;
      NoteLife();
      owner->OnBetterChannel(spare);
    });
  });
  const SteadyDuration pause = BackoffAfter(++dials_ - kQuickDials, pause_, kDialPauseDoublingsMax);
  DialAt(owner, SteadyClock::now() + std::max(pause_, std::min(pause, kReconnectPauseMax)));
}

void Redial::Ask(const OwnerPtr& owner, const NodeStubs& stubs, std::function<void(const absl::Status&)> done) {
  const auto start = [&](grpc::ClientContext* context, grpc::CompletionQueue* queue) {
    credentials_.Show(context);
    return stubs.admin->AsyncGetClusterState(context, StateRequest(), queue);
  };
  UnaryCall<v1::ClusterStateReply>::Run(
      loop_, timeout_, start,
      [this, owner, search = search_, done = std::move(done)](const absl::Status& status, v1::ClusterStateReply&) {
        if (search == search_) done(status);
      });
}

}  // namespace henge::sdk
