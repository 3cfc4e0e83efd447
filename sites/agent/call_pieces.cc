#include "sites/agent/call_pieces.h"

#include "core/base/limits.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// While either limit is reached, the first piece of a new call is refused.
constexpr size_t kHeldPieceBytesMax = size_t{128} << 20;
constexpr size_t kCallsInPiecesMax = 8192;
// How long the pieces of an idle call are kept. It exceeds the two minutes for which a sender waits out a broken link.
constexpr Duration kIdlePiecesKeptFor = std::chrono::seconds(150);
// Replaces kIdlePiecesKeptFor once a call has begun to run, and for all calls while memory is short.
constexpr Duration kIdlePiecesKeptAtLeast = std::chrono::seconds(15);
constexpr Duration kPieceAnswerWait = std::chrono::seconds(2);

}  // namespace

size_t CallPieces::HeldBytes() const {
  size_t bytes = 0;
  for (const auto& [name, call] : calls_) bytes += call->bytes;
  return bytes;
}

void CallPieces::DropAbandoned() {
  const bool is_short = HeldBytes() > kHeldPieceBytesMax;
  std::erase_if(calls_, [&](const auto& one) {
    return core_.now() - one.second->used_at >
           (is_short || one.second->has_begun ? kIdlePiecesKeptAtLeast : kIdlePiecesKeptFor);
  });
}

absl::Status CallPieces::Begin(const std::shared_ptr<Call>& call, size_t size, const Run& run) {
  std::string request;
  request.reserve(std::exchange(call->bytes, 0));
  for (auto& [offset, bytes] : std::exchange(call->pieces, {})) {
    if (offset == request.size()) request += std::exchange(bytes, {});
  }
  if (request.size() != size)
    return absl::UnavailableError("the node there lacks pieces of a large shipment, as after a restart");
  call->has_begun = true;
  run(request, [call](const absl::StatusOr<std::string>& answer) {
    call->answer = answer.ok() ? *answer : EncodeLinkAnswer(answer.status());
    std::exchange(call->answered, {}).Set(true);
  });
  return absl::OkStatus();
}

Task<AnswerTo<CallPiece>> CallPieces::Take(SiteId from, CallPiece piece, Run run) {
  if (piece.size > kSocketFrameBytesMax)
    co_return absl::InvalidArgumentError("a shipment is larger than any message between members");
  const std::pair name(from, piece.call);
  if (!calls_.contains(name)) {
    if (calls_.size() >= kCallsInPiecesMax || HeldBytes() > kHeldPieceBytesMax)
      co_return absl::UnavailableError("the node there has too many shipments to store");
    calls_[name] = std::make_shared<Call>();
  }
  const std::shared_ptr<Call> call = calls_.at(name);
  call->used_at = core_.now();
  if (const size_t bytes = piece.bytes.size(); bytes > 0) {
    const bool fits = !call->has_begun && call->bytes + bytes <= piece.size;
    if (fits && call->pieces.try_emplace(piece.offset, std::move(piece.bytes)).second) call->bytes += bytes;
    co_return CallPiece::Reply();
  }
  if (!call->has_begun) {
    if (absl::Status begun = Begin(call, piece.size, run); !begun.ok()) co_return begun;
  }
  if (call->answer.empty()) {
    const Completion<bool> answered = call->answered = {};
    const CompleteAt<bool> late(core_.env.executor, answered, core_.now() + kPieceAnswerWait, false);
    co_await answered;
  }
  co_return CallPiece::Reply{call->answer};
}

}  // namespace henge
