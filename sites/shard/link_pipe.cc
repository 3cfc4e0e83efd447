#include "sites/shard/link_pipe.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/runtime/timer_await.h"
#include "sites/shard/shard_core.h"

namespace henge {
namespace {

// The smallest limit on the bytes in flight. It is small because each shard of each member has its own limit, and all
// share one link.
constexpr size_t kLinkWindowBytesMin = size_t{8} << 10;
constexpr size_t kLinkWindowBytesFirst = size_t{32} << 10;
constexpr size_t kLinkWindowBytesMax = size_t{16} << 20;
constexpr size_t kLinkPieceBytesMax = size_t{256} << 10;
constexpr size_t kWholeCallBytesMax = size_t{2} << 20;
// An answer that takes this much longer than two round trips has waited in a queue.
constexpr Duration kLinkQueueTimeMax = std::chrono::milliseconds(300);
constexpr Duration kLinkCallTime = std::chrono::seconds(4);
// A call's timeout grows by one second for this many bytes.
constexpr size_t kSlowLinkBytesOfSecond = size_t{100} << 10;
constexpr Duration kPieceRetryPause = std::chrono::milliseconds(200);
// The upload of a call fails if the receiving node accepts no piece for this long while the link is up.
constexpr Duration kPieceFailureTimeMax = std::chrono::seconds(5);

}  // namespace

LinkPipe::LinkPipe(ShardCore& core, Feed& feed) : core_(core), feed_(feed), window_bytes_(kLinkWindowBytesFirst) {
  last_upload_.Set(true);
  last_call_.Set(true);
}

Task<LinkPipe::Bytes> LinkPipe::Exchange(std::string request) {
  Turn upload(&last_upload_);
  Turn call(&last_call_);
  const size_t size = request.size();
  co_await upload.before;
  // Small calls are sent whole. So are all calls while a site has release 0.4, which doesn't support pieces.
  if (size <= std::min(window_bytes_, kWholeCallBytesMax) || !core_.sites().uses_cuts()) {
    core_.env.executor.Post([next = upload.own]() mutable { next.Set(true); });
    co_await call.before;
    co_await AwaitCapacity(size);
    const Completion<Bytes> sent = Send(feed_.link.target, std::move(request), kLinkCallTime);
    core_.env.executor.Post([next = call.own]() mutable { next.Set(true); });
    const Bytes answer = co_await sent;
    if (!answer.ok()) co_return answer.status();
    co_return DecodeLinkAnswer(*answer);
  }
  Transfer transfer{std::move(request), core_.env.random.Next64(), feed_.link.target};
  const absl::Status uploaded = co_await Upload(&transfer, &upload);
  co_await call.before;
  Bytes reply = std::string();
  if (uploaded.ok()) reply = co_await RunUploaded(&transfer, &call);
  core_.env.executor.Post([next = call.own]() mutable { next.Set(true); });
  HENGE_CHECK(passed_bytes_ >= size);
  passed_bytes_ -= size;
  if (!uploaded.ok()) co_return uploaded;
  co_return reply;
}

Task<LinkPipe::Bytes> LinkPipe::ExchangeAhead(std::string request) {
  if (request.size() > window_bytes_ / 2 || bytes_in_flight_ > 2 * window_bytes_)
    co_return co_await Exchange(std::move(request));
  const Completion<Bytes> sent = Send(feed_.link.target, std::move(request), kLinkCallTime);
  const Bytes answer = co_await sent;
  if (!answer.ok()) co_return answer.status();
  co_return DecodeLinkAnswer(*answer);
}

// ---- The window ----

Task<void> LinkPipe::AwaitCapacity(size_t bytes) {
  while (bytes > 0 && bytes_in_flight_ >= window_bytes_) {
    const Completion<bool> capacity = awaiting_capacity_.emplace_back();
    co_await capacity;
  }
}

Completion<LinkPipe::Bytes> LinkPipe::Send(const LinkTarget& target, std::string request, Duration time) {
  Completion<Bytes> answer;
  if (!core_.IsOpen(feed_)) {
    answer.Set(absl::UnavailableError("the link is down"));
    return answer;
  }
  const size_t bytes = request.size();
  const MonotonicTime sent = core_.now();
  bytes_in_flight_ += bytes;
  if (2 * bytes_in_flight_ >= window_bytes_) filled_at_ = sent;
  auto done = [this, alive = feed_.weak_from_this(), answer, bytes, sent](Bytes reply) mutable {
    const FeedPtr feed = alive.lock();
    if (feed == nullptr) return;
    HENGE_CHECK(bytes_in_flight_ >= bytes);
    bytes_in_flight_ -= bytes;
    if (reply.ok() || absl::IsDeadlineExceeded(reply.status())) AdjustWindow(bytes, core_.now() - sent);
    for (Completion<bool>& waiter : std::exchange(awaiting_capacity_, {})) waiter.Set(true);
    answer.Set(std::move(reply));
  };
  core_.end.links->Call(target, std::move(request), sent + time + std::chrono::seconds(bytes / kSlowLinkBytesOfSecond),
                        core_.env.executor, std::move(done));
  return answer;
}

// Doubles the limit on the bytes in flight with each round trip that uses the limit, and halves it when answers are
// late.
void LinkPipe::AdjustWindow(size_t bytes, Duration took) {
  if (std::exchange(up_since_, feed_.link.up_since) != feed_.link.up_since) round_trip_ = Duration::max();
  round_trip_ = std::min({round_trip_, feed_.link.round_trip, took});
  if (took > 2 * round_trip_ + kLinkQueueTimeMax) {
    window_bytes_ -= std::min(took < kLinkCallTime ? bytes / 2 : bytes, window_bytes_ - kLinkWindowBytesMin);
  } else if (filled_at_ >= core_.now() - took - round_trip_) {
    window_bytes_ = std::min(window_bytes_ + bytes, kLinkWindowBytesMax);
  }
}

// ---- Pieces ----

Completion<LinkPipe::Bytes> LinkPipe::SendPiece(const Transfer& transfer, size_t offset, size_t size) {
  const CallPiece piece{transfer.id, transfer.request.size(), offset, transfer.request.substr(offset, size)};
  return Send(transfer.target, EncodeLinkCall(core_.HeaderFor(feed_), piece), kLinkCallTime);
}

Task<AnswerTo<CallPiece>> LinkPipe::AwaitPiece(Transfer* transfer, size_t offset, size_t size, Completion<Bytes> sent) {
  for (;;) {
    const Bytes answer = co_await sent;
    if (answer.ok()) {
      transfer->failing_since.reset();
      co_return ParseAnswer<CallPiece>(DecodeLinkAnswer(*answer));
    }
    const MonotonicTime since = transfer->failing_since.emplace(transfer->failing_since.value_or(core_.now()));
    const bool is_open = co_await AwaitOpenLink(&core_, &feed_, kPieceRetryPause);
    if (!is_open || core_.now() > std::max(since, feed_.link.up_since) + kPieceFailureTimeMax)
      co_return answer.status();
    sent = SendPiece(*transfer, offset, size);
  }
}

Task<absl::Status> LinkPipe::Upload(Transfer* transfer, Turn* turn) {
  struct Piece {
    size_t offset = 0;
    size_t size = 0;
    Completion<Bytes> sent;
  };
  std::deque<Piece> pieces;
  const size_t total = transfer->request.size();
  absl::Status status;
  for (size_t next = 0; next < total && status.ok();) {
    co_await AwaitCapacity(total - next);
    const size_t size = std::min({window_bytes_ / 4, kLinkPieceBytesMax, total - next});
    pieces.push_back({next, size, SendPiece(*transfer, next, size)});
    next += size;
    for (; !pieces.empty() && pieces.front().sent.is_set() && status.ok(); pieces.pop_front()) {
      const AnswerTo<CallPiece> taken =
          co_await AwaitPiece(transfer, pieces.front().offset, pieces.front().size, pieces.front().sent);
      status = taken.status();
    }
  }
  passed_bytes_ += total;
  core_.env.executor.Post([next = turn->own]() mutable { next.Set(true); });
  for (const Piece& piece : pieces) {
    if (!status.ok()) break;
    const AnswerTo<CallPiece> taken = co_await AwaitPiece(transfer, piece.offset, piece.size, piece.sent);
    status = taken.status();
  }
  co_return status;
}

// Polls for the answer to a call whose pieces have all arrived. The other node delays its reply to each poll for a
// while, so the loop needs no pause.
Task<LinkPipe::Bytes> LinkPipe::RunUploaded(Transfer* transfer, Turn* turn) {
  core_.env.executor.Post([next = turn->own]() mutable { next.Set(true); });
  for (;;) {
    Task<AnswerTo<CallPiece>> asking = AwaitPiece(transfer, 0, 0, SendPiece(*transfer, 0, 0));
    const AnswerTo<CallPiece> reply = co_await asking;
    if (!reply.ok()) co_return reply.status();
    if (!reply->answer.empty()) co_return DecodeLinkAnswer(reply->answer);
  }
}

}  // namespace henge
