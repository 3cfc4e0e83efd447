// Converts the answers of peers to and from Protobuf. peer_codec.cc converts their calls.
#include <chrono>
#include <utility>

#include "core/base/remote_clock.h"
#include "core/base/status_macros.h"
#include "core/model/ring/slot.h"
#include "core/model/versions/vv_codec.h"
#include "proto/codec/client_codec.h"
#include "proto/codec/peer_codec.h"
#include "proto/codec/tree_codec.h"
#include "proto/codec/wire_util.h"

namespace henge {
namespace {

void ToProto(TreeReply reply, v1::PeerAnswer* out) { TreeReplyToProto(std::move(reply), out->mutable_tree()); }

// Encodes the fields that two acknowledgements have in common: an owner's for a merged record, and a fallback node's
// for a stored hint.
template <class Ack, class Answer>
void AckToProto(const Ack& ack, Answer* answer) {
  answer->set_minter_counter(ack.minter_counter);
  answer->clear_others();
  if (!ack.others.has_value()) return;
  EncodeVv(ack.others->vv, answer->mutable_others()->mutable_vector());
  answer->mutable_others()->set_stamp(ack.others->hlc_max);
  if (!ack.others->retried.empty()) ack.others->retried.EncodeTo(answer->mutable_others()->mutable_retried());
}

template <class Ack, class Answer>
absl::StatusOr<PeerReply> AckFromProto(Ack ack, const Answer& answer) {
  ack.minter_counter = answer.minter_counter();
  if (!answer.has_others()) return ack;
  ByteReader in(answer.others().vector());
  ack.others = Context{.vv = DecodeVv(&in), .hlc_max = answer.others().stamp()};
  if (!in.AtEnd()) return absl::InternalError("the ack of a peer has a broken version vector");
  if (answer.others().retried().empty()) return ack;
  ByteReader retried(answer.others().retried());
  ack.others->retried = RetriedWrites::Decode(&retried);
  if (!retried.AtEnd()) return absl::InternalError("the ack of a peer has a broken list of retried writes");
  return ack;
}

void ToProto(const MergeReply& reply, v1::PeerAnswer* out) {
  AckToProto(reply, out->mutable_merge());
  out->mutable_merge()->set_incomplete(reply.incomplete);
}

void ToProto(const HintReply& reply, v1::PeerAnswer* out) { AckToProto(reply, out->mutable_hint()); }

void ToProto(const LeaseReply& reply, v1::PeerAnswer* out) {
  out->mutable_lease()->set_granted(reply.granted);
  out->mutable_lease()->set_stamp_before(reply.stamp_before);
}

void ToProto(VoteReply reply, v1::PeerAnswer* out) {
  v1::VoteAnswer* answer = out->mutable_vote();
  answer->set_granted(reply.granted);
  answer->set_whole(reply.whole);
  answer->set_promised(reply.promised.value());
  answer->set_object(std::move(reply.object));
  answer->set_age_ms(reply.age_ms);
  answer->set_process(reply.process);
  answer->set_remembers_us(
      static_cast<uint64_t>(std::chrono::floor<std::chrono::microseconds>(reply.remembers).count()));
  answer->clear_recalled();
  for (const RecentWrite& write : reply.recalled) {
    v1::VoteAnswer::Write* to = answer->add_recalled();
    to->set_id_high(write.id.high);
    to->set_id_low(write.id.low);
    to->set_version(write.reply.stored().first);
    to->set_number(write.reply.stored().second);
  }
}

void ToProto(ReadReply reply, v1::PeerAnswer* out) {
  v1::ReadAnswer* answer = out->mutable_read();
  answer->set_found(reply.found);
  answer->set_same(reply.same);
  answer->set_object(std::move(reply.object));
  answer->set_written_at_ms(reply.written_at_ms);
  answer->set_era(reply.era.value());
  answer->set_awaits(reply.awaits.value());
  if (!reply.mark.has_value()) return answer->clear_mark();
  v1::WireMark* mark = answer->mutable_mark();
  mark->set_lifetime(reply.mark->lifetime.value());
  mark->set_epoch(reply.mark->epoch);
  mark->set_counter(reply.mark->counter);
}

void ToProto(ForwardReply reply, v1::PeerAnswer* out) {
  ClientReplyToProto(std::move(reply.reply), out->mutable_forward()->mutable_reply());
}

void ToProto(ScanReply reply, v1::PeerAnswer* out) {
  v1::ScanAnswer* answer = out->mutable_scan();
  answer->clear_items();
  for (ScannedRecord& item : reply.items) {
    v1::ScanAnswer::Item* to = answer->add_items();
    to->set_bucket(item.key.bucket.value());
    to->set_key(std::move(item.key.key));
    to->set_object(std::move(item.object));
  }
  answer->set_cursor(std::move(reply.cursor));
  answer->set_done(reply.done);
  answer->set_era(reply.era.value());
  answer->set_awaits(reply.awaits.value());
}

void ToProto(ListReply reply, v1::PeerAnswer* out) {
  out->mutable_list()->set_items(std::move(reply.answers).TakeBytes());
  out->mutable_list()->set_more(!reply.last);
}

void ToProto(ControlReply reply, v1::PeerAnswer* out) { out->mutable_control()->set_body(std::move(reply.body)); }

ReadReply FromProto(v1::ReadAnswer* in) {
  ReadReply reply;
  reply.found = in->found();
  reply.same = in->same();
  if (!in->object().empty()) reply.object = std::move(*in->mutable_object());
  reply.written_at_ms = in->written_at_ms();
  reply.era = Era(in->era());
  reply.awaits = MemberId(in->awaits());
  if (in->has_mark()) {
    reply.mark = Mark{Lifetime(in->mark().lifetime()), in->mark().epoch(), in->mark().counter()};
  }
  return reply;
}

VoteReply FromProto(v1::VoteAnswer* in) {
  VoteReply reply{.granted = in->granted(), .whole = in->whole(), .promised = Term(in->promised())};
  if (!in->object().empty()) reply.object = std::move(*in->mutable_object());
  reply.age_ms = in->age_ms();
  reply.process = in->process();
  reply.remembers = TimeFromWire(in->remembers_us()).time_since_epoch();
  for (const v1::VoteAnswer::Write& write : in->recalled()) {
    reply.recalled.push_back({{write.id_high(), write.id_low()},
                              KeptReply(KeptReply::Stored{write.version(), write.number()}),
                              /*chosen=*/true});
  }
  return reply;
}

ScanReply FromProto(v1::ScanAnswer* in) {
  ScanReply reply;
  reply.items.reserve(in->items_size());
  for (v1::ScanAnswer::Item& item : *in->mutable_items()) {
    PartitionId partition = PartitionOf(item.key());
    reply.items.push_back(ScannedRecord{{partition, BucketId(item.bucket()), std::move(*item.mutable_key())},
                                        std::move(*item.mutable_object())});
  }
  reply.cursor = std::move(*in->mutable_cursor());
  reply.done = in->done();
  reply.era = Era(in->era());
  reply.awaits = MemberId(in->awaits());
  return reply;
}

}  // namespace

void PeerReplyToProto(absl::StatusOr<PeerReply> reply, v1::PeerAnswer* out) {
  out->set_code(static_cast<uint32_t>(reply.status().code()));
  if (!reply.ok()) {
    out->clear_answer();
    return out->set_message(MessageToWire(reply.status()));
  }
  out->clear_message();
  std::visit([out](auto& r) { ToProto(std::move(r), out); }, *reply);
}

absl::StatusOr<PeerReply> PeerReplyFromProto(v1::PeerAnswer* in) {
  if (in->code() != 0) return StatusFromWire(in->code(), in->message());
  switch (in->answer_case()) {
    case v1::PeerAnswer::kMerge:
      return AckFromProto(MergeReply{.incomplete = in->merge().incomplete()}, in->merge());
    case v1::PeerAnswer::kRead:
      return FromProto(in->mutable_read());
    case v1::PeerAnswer::kForward: {
      HENGE_ASSIGN_OR_RETURN(ClientReply reply, ClientReplyFromProto(in->mutable_forward()->mutable_reply()));
      return ForwardReply{std::move(reply)};
    }
    case v1::PeerAnswer::kList: {
      absl::StatusOr<ItemList> answers = ItemList::Parse(std::move(*in->mutable_list()->mutable_items()));
      if (!answers.ok()) return absl::InternalError(answers.status().message());
      return ListReply{*std::move(answers), !in->list().more()};
    }
    case v1::PeerAnswer::kScan:
      return FromProto(in->mutable_scan());
    case v1::PeerAnswer::kControl:
      return ControlReply{std::move(*in->mutable_control()->mutable_body())};
    case v1::PeerAnswer::kHint:
      return AckFromProto(HintReply{}, in->hint());
    case v1::PeerAnswer::kLease:
      return LeaseReply{in->lease().granted(), in->lease().stamp_before()};
    case v1::PeerAnswer::kVote:
      return FromProto(in->mutable_vote());
    case v1::PeerAnswer::kTree: {
      HENGE_ASSIGN_OR_RETURN(TreeReply reply, TreeReplyFromProto(in->mutable_tree()));
      return reply;
    }
    case v1::PeerAnswer::ANSWER_NOT_SET:
      break;
  }
  return absl::InternalError("an answer of a peer of a kind that this version doesn't know");
}

}  // namespace henge
