#include "node/peer/peer_edge.h"

#include <algorithm>
#include <utility>

#include "core/base/remote_clock.h"
#include "node/rpc/frame_codec.h"
#include "node/shards/shard.h"
#include "proto/codec/peer_codec.h"

namespace henge {
namespace {

// An answer in a list is never refused up to this size, which is about that of a refusal.
constexpr size_t kSmallAnswerBytes = 128;

// Whether the answer brings records. Such a call has changed nothing, so it may be refused after the fact.
bool BringsRecords(const PeerReply& reply) {
  if (const auto* forward = std::get_if<ForwardReply>(&reply)) return !forward->reply.values.empty();
  if (const auto* vote = std::get_if<VoteReply>(&reply)) return !vote->object.empty();
  return std::holds_alternative<ReadReply>(reply) || std::holds_alternative<ScanReply>(reply);
}

absl::Status UnreadAnswersError() {
  return absl::ResourceExhaustedError("the caller has not read this node's last answers: it asks for too much at once");
}

// The caller treats a refused job as one whose answer was lost.
ItemList WithoutLargeAnswers(const ItemList& answers) {
  ItemList kept;
  answers.ForEach([&kept](const ListItem& answer) {
    if (answer.body.size() <= kSmallAnswerBytes) return kept.Add(answer);
    kept.Add(answer.number, answer.partition, [](ByteWriter* out) { WriteStatus(UnreadAnswersError(), out); });
  });
  return kept;
}

absl::StatusOr<PeerReply> UnreadRefusal(bool forward) {
  absl::Status status = UnreadAnswersError();
  if (!forward) return status;
  // The client that asked has to slow down, not the node that forwarded its request.
  ForwardReply refusal;
  refusal.reply.status = std::move(status);
  refusal.reply.outcome = MutationOutcome::kNotApplied;
  refusal.reply.retry_after_ms = kClientRetryAfterMs;
  return PeerReply(std::move(refusal));
}

}  // namespace

PeerEdge::PeerEdge(int shard, Executor& loop, const Clock& clock, PeerHandler& handler)
    : gatherer_(loop, shard), clock_(clock), handler_(handler), shard_(dynamic_cast<Shard*>(&handler)) {}

void PeerEdge::Serve(std::shared_ptr<ReplyStream> stream, MemberId from, std::vector<Call> calls) {
  for (Call& call : calls) {
    const uint32_t place = waiting_.Add({stream, call.id, call.bytes, ItemsOfRequest(call.request)});
    const auto answer = [this, place](absl::StatusOr<PeerReply>&& reply) { Answer(place, std::move(reply)); };
    if (shard_ != nullptr) {
      shard_->HandlePeer(from, std::move(call.request), call.deadline, answer, stream.get());
    } else {
      handler_.Handle(from, std::move(call.request), call.deadline, answer);
    }
  }
}

void PeerEdge::Answer(uint32_t place, absl::StatusOr<PeerReply>&& reply) {
  const ListReply* const part = EarlyPartOf(reply);
  if (part == nullptr) return Send(waiting_.Take(place), std::move(reply));
  Waiting& call = waiting_[place];
  const int64_t items = std::min(std::ssize(part->answers), call.items - 1);
  call.items -= items;
  Send({call.stream, call.id, 0, items}, std::move(reply));
}

void PeerEdge::Send(const Waiting& answered, absl::StatusOr<PeerReply>&& reply) {
  ListReply* const list = reply.ok() ? std::get_if<ListReply>(&*reply) : nullptr;
  if (list != nullptr && !answered.stream->HasRoomFor(list->answers.bytes().size(), /*reserved=*/true)) {
    list->answers = WithoutLargeAnswers(list->answers);
  }
  const bool refusable = reply.ok() && BringsRecords(*reply);
  const bool forward = refusable && std::holds_alternative<ForwardReply>(*reply);
  v1::PeerAnswer* message = &Encode(std::move(reply), answered.id);
  size_t size = message->ByteSizeLong();
  if (refusable && !answered.stream->HasRoomFor(size, /*reserved=*/forward)) {
    message = &Encode(UnreadRefusal(forward), answered.id);
    size = message->ByteSizeLong();
  }
  std::string& fragment = gatherer_.Add(answered.stream, answered.bytes, size, answered.items);
  if (fragment.empty()) AppendVarintField(v1::PeerFrame::kTimeUsFieldNumber, TimeToWire(clock_.Now()), &fragment);
  AppendField(v1::PeerFrame::kAnswersFieldNumber, *message, size, &fragment);
  if (size > kSharedFrameBytesMax) v1::PeerAnswer().Swap(message);  // it would keep its memory
}

v1::PeerAnswer& PeerEdge::Encode(absl::StatusOr<PeerReply>&& reply, uint64_t id) {
  v1::PeerAnswer& message = scratch_[reply.ok() ? reply->index() : scratch_.size() - 1];
  PeerReplyToProto(std::move(reply), &message);
  message.set_id(id);
  return message;
}

}  // namespace henge
