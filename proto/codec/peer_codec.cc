#include "proto/codec/peer_codec.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/remote_clock.h"
#include "core/base/status_macros.h"
#include "core/model/ring/fence.h"
#include "core/model/ring/slot.h"
#include "core/model/terms/ballots.h"
#include "proto/codec/client_codec.h"
#include "proto/codec/tree_codec.h"
#include "proto/codec/wire_util.h"

namespace henge {
namespace {

constexpr size_t kScanCursorBytesMax = kKeyBytesMax + 64;
constexpr auto kControlKindMax = static_cast<uint32_t>(ControlKind::kCaches);

template <class... Ts>
struct Overloaded : Ts... {
  using Ts::operator()...;
};
template <class... Ts>
Overloaded(Ts...) -> Overloaded<Ts...>;

absl::Status Invalid(const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat("bad peer call: ", what));
}

// ---- Requests

void KeyToProto(RecordKey key, LayoutEpoch epoch, Era era, v1::WireKey* out) {
  out->set_partition(key.partition.value());
  out->set_bucket(key.bucket.value());
  out->set_key(std::move(key.key));
  out->set_epoch(epoch.value());
  out->set_era(era.value());
}

absl::StatusOr<RecordKey> KeyFromProto(v1::WireKey* in) {
  HENGE_RETURN_IF_ERROR(CheckKeyIn(BucketId(in->bucket()), in->key()));
  PartitionId partition = PartitionOf(in->key());
  if (in->partition() != partition.value()) {
    return Invalid(absl::StrCat("partition ", in->partition(), " for a key of partition ", partition.value()));
  }
  return RecordKey{partition, BucketId(in->bucket()), std::move(*in->mutable_key())};
}

void ActorToProto(const Actor& actor, v1::WireActor* out) {
  out->set_store(actor.store.value());
  out->set_lifetime(actor.lifetime.value());
  out->set_epoch(actor.epoch);
}

Actor ActorFromProto(const v1::WireActor& in) { return {StoreId(in.store()), Lifetime(in.lifetime()), in.epoch()}; }

void BaseToProto(const RecordBase& base, v1::WireBase* out) {
  out->set_root(base.root);
  out->set_hash(base.record.hash);
  out->set_kind(base.record.kind.code());
  out->set_bytes(base.record.bytes);
}

RecordBase BaseFromProto(const v1::WireBase& in) {
  return {in.root(), {in.hash(), KeyKind::FromCode(in.kind()), in.bytes()}};
}

void ToProto(MergeRequest request, v1::PeerCall* out) {
  v1::MergeCall* call = out->mutable_merge();
  KeyToProto(std::move(request.key), request.epoch, request.era, call->mutable_key());
  call->set_object(std::move(request.object));
  call->set_cause(static_cast<uint32_t>(request.cause));
  if (request.base.has_value()) {
    BaseToProto(*request.base, call->mutable_base());
  } else {
    call->clear_base();
  }
  if (!request.minter.has_value()) return call->clear_minter();
  ActorToProto(*request.minter, call->mutable_minter());
}

void ToProto(HintRequest request, v1::PeerCall* out) {
  v1::HintCall* call = out->mutable_hint();
  KeyToProto(std::move(request.key), request.epoch, request.era, call->mutable_key());
  call->set_target(request.target.value());
  call->set_object(std::move(request.object));
  call->set_needed(request.needed);
  if (!request.minter.has_value()) return call->clear_minter();
  ActorToProto(*request.minter, call->mutable_minter());
}

void ToProto(ReadRequest request, v1::PeerCall* out) {
  v1::ReadCall* call = out->mutable_read();
  KeyToProto(std::move(request.key), request.epoch, request.era, call->mutable_key());
  call->clear_known_digest();
  if (request.known_digest.has_value()) call->set_known_digest(*request.known_digest);
  call->set_from_hints(request.from_hints);
  call->set_for_exchange(request.for_exchange);
}

void ToProto(LeaseRequest request, v1::PeerCall* out) {
  v1::LeaseCall* call = out->mutable_lease();
  KeyToProto(std::move(request.key), request.epoch, Era(), call->mutable_key());
  call->set_wish(static_cast<uint32_t>(request.wish));
  call->set_holder(request.holder);
  call->set_stamp(request.stamp);
}

void ToProto(VoteRequest request, v1::PeerCall* out) {
  v1::VoteCall* call = out->mutable_vote();
  KeyToProto(std::move(request.key), request.epoch, request.era, call->mutable_key());
  call->set_kind(static_cast<uint32_t>(request.kind));
  call->set_term(request.term.value());
  call->set_object(std::move(request.object));
  call->clear_recall();
  for (const OpId& id : request.recall) {
    call->add_recall(id.high);
    call->add_recall(id.low);
  }
}

void ToProto(ForwardRequest request, v1::PeerCall* out) {
  v1::ForwardCall* call = out->mutable_forward();
  ClientRequestToProto(std::move(request.request), call->mutable_request());
  call->set_as_fallback(request.as_fallback);
}

void ToProto(ScanRequest request, v1::PeerCall* out) {
  v1::ScanCall* call = out->mutable_scan();
  call->set_partition(request.partition.value());
  call->set_epoch(request.epoch.value());
  call->set_cursor(std::move(request.cursor));
  call->set_bytes_max(request.bytes_max);
  call->set_for_exchange(request.for_exchange);
  call->set_era(request.era.value());
  call->mutable_known()->Assign(request.known.begin(), request.known.end());
}

void ToProto(ControlRequest request, v1::PeerCall* out) {
  v1::ControlCall* call = out->mutable_control();
  call->set_kind(static_cast<uint32_t>(request.kind));
  call->set_body(std::move(request.body));
}

absl::StatusOr<PeerRequest> FromProto(v1::MergeCall* in) {
  MergeRequest request;
  request.epoch = LayoutEpoch(in->key().epoch());
  request.era = Era(in->key().era());
  HENGE_ASSIGN_OR_RETURN(request.key, KeyFromProto(in->mutable_key()));
  request.object = std::move(*in->mutable_object());
  if (in->has_minter()) request.minter = ActorFromProto(in->minter());
  if (in->has_base()) request.base = BaseFromProto(in->base());
  if (in->cause() <= static_cast<uint32_t>(MergeCause::kExchange)) request.cause = static_cast<MergeCause>(in->cause());
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::HintCall* in) {
  HintRequest request;
  if (in->target() == 0) return Invalid("a hint for nobody");
  if (in->needed() < 1 || in->needed() > kReplicasMax) {
    return Invalid(absl::StrCat("a hint of a write to ", in->needed(), " nodes, expected 1 to ", kReplicasMax));
  }
  request.epoch = LayoutEpoch(in->key().epoch());
  request.era = Era(in->key().era());
  HENGE_ASSIGN_OR_RETURN(request.key, KeyFromProto(in->mutable_key()));
  request.target = MemberId(in->target());
  request.object = std::move(*in->mutable_object());
  request.needed = in->needed();
  if (in->has_minter()) request.minter = ActorFromProto(in->minter());
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::ReadCall* in) {
  ReadRequest request;
  request.epoch = LayoutEpoch(in->key().epoch());
  request.era = Era(in->key().era());
  HENGE_ASSIGN_OR_RETURN(request.key, KeyFromProto(in->mutable_key()));
  if (in->has_known_digest()) request.known_digest = in->known_digest();
  request.from_hints = in->from_hints();
  request.for_exchange = in->for_exchange();
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::LeaseCall* in) {
  if (in->wish() < static_cast<uint32_t>(LeaseWish::kTake) || in->wish() > static_cast<uint32_t>(LeaseWish::kEnd)) {
    return Invalid(absl::StrCat("a wish of number ", in->wish(), " about a lease"));
  }
  LeaseRequest request;
  request.epoch = LayoutEpoch(in->key().epoch());
  HENGE_ASSIGN_OR_RETURN(request.key, KeyFromProto(in->mutable_key()));
  request.wish = static_cast<LeaseWish>(in->wish());
  request.holder = in->holder();
  request.stamp = in->stamp();
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::VoteCall* in) {
  if (in->kind() < static_cast<uint32_t>(VoteKind::kAsk) || in->kind() > static_cast<uint32_t>(VoteKind::kSettle)) {
    return Invalid(absl::StrCat("a vote of kind ", in->kind()));
  }
  VoteRequest request{.kind = static_cast<VoteKind>(in->kind()), .term = Term(in->term())};
  const bool has_no_term = request.kind == VoteKind::kAsk || request.kind == VoteKind::kAlone;
  if (request.term > kTermMax || (request.kind != VoteKind::kLoad && (request.term == Term()) != has_no_term)) {
    return Invalid(absl::StrCat("a vote of kind ", in->kind(), " on term ", in->term()));
  }
  if (in->recall_size() % 2 != 0 || static_cast<size_t>(in->recall_size()) > 2 * kTurnCommandsMax) {
    return Invalid(absl::StrCat("a vote that recalls ", in->recall_size(), " halves of ids"));
  }
  request.epoch = LayoutEpoch(in->key().epoch());
  request.era = Era(in->key().era());
  HENGE_ASSIGN_OR_RETURN(request.key, KeyFromProto(in->mutable_key()));
  if (!in->object().empty()) request.object = std::move(*in->mutable_object());
  for (int i = 0; i < in->recall_size(); i += 2) request.recall.push_back({in->recall(i), in->recall(i + 1)});
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::ForwardCall* in) {
  ForwardRequest request;
  HENGE_ASSIGN_OR_RETURN(request.request, ClientRequestFromProto(in->mutable_request()));
  request.as_fallback = in->as_fallback();
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::ScanCall* in) {
  if (in->partition() >= kPartitionCount) return Invalid(absl::StrCat("no partition ", in->partition()));
  if (in->cursor().size() > kScanCursorBytesMax) return Invalid("a scan cursor that is too long");
  ScanRequest request;
  request.partition = PartitionId(static_cast<uint16_t>(in->partition()));
  request.epoch = LayoutEpoch(in->epoch());
  request.cursor = std::move(*in->mutable_cursor());
  request.bytes_max = in->bytes_max();
  request.for_exchange = in->for_exchange();
  request.era = Era(in->era());
  request.known.assign(in->known().begin(), in->known().end());
  if (request.known.size() > kScanKnownMax || !std::is_sorted(request.known.begin(), request.known.end())) {
    return Invalid("a scan with too many hashes of known records, or with hashes out of order");
  }
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::ControlCall* in) {
  if (in->kind() < 1 || in->kind() > kControlKindMax) {
    return Invalid(absl::StrCat("a control message of kind ", in->kind(), ", which this version doesn't know"));
  }
  return ControlRequest{static_cast<ControlKind>(in->kind()), std::move(*in->mutable_body())};
}

// ---- Replies

void ToProto(const MergeReply& reply, v1::PeerAnswer* out) {
  out->mutable_merge()->set_minter_counter(reply.minter_counter);
}

void ToProto(const HintReply& reply, v1::PeerAnswer* out) {
  out->mutable_hint()->set_minter_counter(reply.minter_counter);
}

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
    to->set_version(write.version);
    to->set_number(write.number);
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
    reply.recalled.push_back({{write.id_high(), write.id_low()}, write.version(), write.number(), /*chosen=*/true});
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

PartitionId PartitionOfRequest(const PeerRequest& request) {
  return std::visit(
      Overloaded{
          [](const MergeRequest& r) { return r.key.partition; }, [](const ReadRequest& r) { return r.key.partition; },
          [](const ForwardRequest& r) { return PartitionOf(r.request.key); },
          [](const ScanRequest& r) { return r.partition; }, [](const ControlRequest&) { return kControlPartition; },
          [](const HintRequest& r) { return r.key.partition; }, [](const LeaseRequest& r) { return r.key.partition; },
          [](const VoteRequest& r) { return r.key.partition; },
          [](const TreeRequest& r) { return PartitionId(static_cast<uint16_t>(r.first)); }},
      request);
}

void PeerRequestToProto(PeerRequest request, Duration budget, v1::PeerCall* out) {
  out->set_budget_us(BudgetToWire(budget));
  std::visit(Overloaded{[out](TreeRequest& r) { TreeRequestToProto(std::move(r), out->mutable_tree()); },
                        [out](auto& r) { ToProto(std::move(r), out); }},
             request);
}

absl::StatusOr<PeerRequest> PeerRequestFromProto(v1::PeerCall* in) {
  switch (in->call_case()) {
    case v1::PeerCall::kMerge:
      return FromProto(in->mutable_merge());
    case v1::PeerCall::kRead:
      return FromProto(in->mutable_read());
    case v1::PeerCall::kForward:
      return FromProto(in->mutable_forward());
    case v1::PeerCall::kScan:
      return FromProto(in->mutable_scan());
    case v1::PeerCall::kControl:
      return FromProto(in->mutable_control());
    case v1::PeerCall::kHint:
      return FromProto(in->mutable_hint());
    case v1::PeerCall::kLease:
      return FromProto(in->mutable_lease());
    case v1::PeerCall::kVote:
      return FromProto(in->mutable_vote());
    case v1::PeerCall::kTree: {
      HENGE_ASSIGN_OR_RETURN(TreeRequest request, TreeRequestFromProto(in->mutable_tree()));
      return request;
    }
    case v1::PeerCall::CALL_NOT_SET:
      break;
  }
  return Invalid("of a kind that this version doesn't know");
}

void PeerReplyToProto(absl::StatusOr<PeerReply> reply, v1::PeerAnswer* out) {
  out->set_code(static_cast<uint32_t>(reply.status().code()));
  if (!reply.ok()) {
    out->clear_answer();
    return out->set_message(MessageToWire(reply.status()));
  }
  out->clear_message();
  std::visit(Overloaded{[out](TreeReply& r) { TreeReplyToProto(std::move(r), out->mutable_tree()); },
                        [out](auto& r) { ToProto(std::move(r), out); }},
             *reply);
}

absl::StatusOr<PeerReply> PeerReplyFromProto(v1::PeerAnswer* in) {
  if (in->code() != 0) return StatusFromWire(in->code(), in->message());
  switch (in->answer_case()) {
    case v1::PeerAnswer::kMerge:
      return MergeReply{in->merge().minter_counter()};
    case v1::PeerAnswer::kRead:
      return FromProto(in->mutable_read());
    case v1::PeerAnswer::kForward: {
      HENGE_ASSIGN_OR_RETURN(ClientReply reply, ClientReplyFromProto(in->mutable_forward()->mutable_reply()));
      return ForwardReply{std::move(reply)};
    }
    case v1::PeerAnswer::kScan:
      return FromProto(in->mutable_scan());
    case v1::PeerAnswer::kControl:
      return ControlReply{std::move(*in->mutable_control()->mutable_body())};
    case v1::PeerAnswer::kHint:
      return HintReply{in->hint().minter_counter()};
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
