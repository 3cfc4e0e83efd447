#include "proto/codec/peer_codec.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/remote_clock.h"
#include "core/base/status_macros.h"
#include "core/model/messages/list_items.h"
#include "core/model/ring/fence.h"
#include "core/model/ring/slot.h"
#include "proto/codec/client_codec.h"
#include "proto/codec/tree_codec.h"
#include "proto/codec/wire_util.h"

namespace henge {
namespace {

constexpr size_t kScanCursorBytesMax = kKeyBytesMax + 64;
constexpr auto kControlKindMax = static_cast<uint32_t>(ControlKind::kSites);

template <class... Ts>
struct Overloaded : Ts... {
  using Ts::operator()...;
};
template <class... Ts>
Overloaded(Ts...) -> Overloaded<Ts...>;

absl::Status Invalid(const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat("bad peer call: ", what));
}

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

// The calls are used again, so an absent field must be cleared.
template <class Call>
void ReplacingToProto(const OpId& op_id, Call* call) {
  if (op_id.IsNone()) return call->clear_replacing();
  call->mutable_replacing()->set_high(op_id.high);
  call->mutable_replacing()->set_low(op_id.low);
}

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
  ReplacingToProto(request.replacing, call);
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
  ReplacingToProto(request.replacing, call);
  if (!request.minter.has_value()) return call->clear_minter();
  ActorToProto(*request.minter, call->mutable_minter());
}

void ToProto(ReadRequest request, v1::PeerCall* out) {
  v1::ReadCall* call = out->mutable_read();
  KeyToProto(std::move(request.key), request.epoch, request.era, call->mutable_key());
  call->clear_known_digest();
  if (request.known_digest.has_value()) call->set_known_digest(*request.known_digest);
  call->clear_known_leaf();
  if (request.known_leaf.has_value()) call->set_known_leaf(*request.known_leaf);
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
  call->set_forwarded_before(request.request.forwarded_before);
  ClientRequestToProto(std::move(request.request), call->mutable_request());
  call->set_as_fallback(request.as_fallback);
}

void ToProto(ListRequest request, v1::PeerCall* out) {
  v1::ListCall* call = out->mutable_list();
  call->set_kind(static_cast<uint32_t>(request.kind));
  call->set_items(std::move(request.items).TakeBytes());
  call->set_valid_until_us(request.valid_until.has_value() ? TimeToWire(*request.valid_until) : 0);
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
  call->set_only(request.only.value());
  if (!request.range.has_value()) return call->clear_range();
  v1::ScanCall::Range* range = call->mutable_range();
  range->set_bucket(request.range->bucket.value());
  range->set_start(std::move(request.range->start));
  range->set_end(std::move(request.range->end));
  range->set_reverse(request.range->reverse);
  range->set_limit(request.range->limit);
  range->set_from_hints(request.from_hints);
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
  request.replacing = {in->replacing().high(), in->replacing().low()};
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
  request.replacing = {in->replacing().high(), in->replacing().low()};
  if (in->has_minter()) request.minter = ActorFromProto(in->minter());
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::ReadCall* in) {
  ReadRequest request;
  request.epoch = LayoutEpoch(in->key().epoch());
  request.era = Era(in->key().era());
  HENGE_ASSIGN_OR_RETURN(request.key, KeyFromProto(in->mutable_key()));
  if (in->has_known_digest()) request.known_digest = in->known_digest();
  if (in->has_known_leaf()) request.known_leaf = in->known_leaf();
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
  if (in->recall_size() % 2 != 0)
    return Invalid(absl::StrCat("a vote that recalls ", in->recall_size(), " halves of ids"));
  HENGE_RETURN_IF_ERROR(CheckVote(in->kind(), Term(in->term()), static_cast<size_t>(in->recall_size()) / 2));
  VoteRequest request{.kind = static_cast<VoteKind>(in->kind()), .term = Term(in->term())};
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
  request.request.forwarded_before = in->forwarded_before();
  request.as_fallback = in->as_fallback();
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::ListCall* in) {
  if (in->kind() != static_cast<uint32_t>(ListKind::kVotes) && in->kind() != static_cast<uint32_t>(ListKind::kJobs)) {
    return Invalid(absl::StrCat("a list of kind ", in->kind()));
  }
  ListRequest request{.kind = static_cast<ListKind>(in->kind())};
  HENGE_ASSIGN_OR_RETURN(request.items, ItemList::Parse(std::move(*in->mutable_items())));
  if (request.items.empty()) return Invalid("a list without items");
  if (in->valid_until_us() != 0) request.valid_until = TimeFromWire(in->valid_until_us());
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
  request.only = BucketId(in->only());
  if (request.known.size() > kScanKnownMax || !std::is_sorted(request.known.begin(), request.known.end())) {
    return Invalid("a scan with too many hashes of known records, or with hashes out of order");
  }
  if (!in->has_range()) return request;
  v1::ScanCall::Range& range = *in->mutable_range();
  if (std::max(range.start().size(), range.end().size()) > kScanCursorBytesMax || range.limit() == 0 ||
      range.limit() > kRangeKeysMax) {
    return Invalid("a range with a bound that is too long, or with a limit out of bounds");
  }
  request.range = {BucketId(range.bucket()), std::move(*range.mutable_start()), std::move(*range.mutable_end()),
                   range.reverse(), range.limit()};
  request.from_hints = range.from_hints();
  return request;
}

absl::StatusOr<PeerRequest> FromProto(v1::ControlCall* in) {
  if (in->kind() < 1 || in->kind() > kControlKindMax) {
    return Invalid(absl::StrCat("a control message of kind ", in->kind(), ", which this version doesn't know"));
  }
  return ControlRequest{static_cast<ControlKind>(in->kind()), std::move(*in->mutable_body())};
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
          [](const ListRequest& r) { return r.items.partition(); },
          [](const TreeRequest& r) { return PartitionId(static_cast<uint16_t>(r.first)); }},
      request);
}

std::optional<MonotonicTime>* ValidityOfRequest(PeerRequest& request) {
  if (auto* forward = std::get_if<ForwardRequest>(&request)) return &forward->request.valid_until;
  if (auto* list = std::get_if<ListRequest>(&request)) return &list->valid_until;
  return nullptr;
}

uint32_t ItemsOfRequest(const PeerRequest& request) {
  const auto* const list = std::get_if<ListRequest>(&request);
  return list == nullptr ? 1 : static_cast<uint32_t>(list->items.size());
}

const ListReply* EarlyPartOf(const absl::StatusOr<PeerReply>& reply) {
  const ListReply* const part = reply.ok() ? std::get_if<ListReply>(&*reply) : nullptr;
  return part != nullptr && !part->last ? part : nullptr;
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
    case v1::PeerCall::kList:
      return FromProto(in->mutable_list());
    case v1::PeerCall::kTree: {
      HENGE_ASSIGN_OR_RETURN(TreeRequest request, TreeRequestFromProto(in->mutable_tree()));
      return request;
    }
    case v1::PeerCall::CALL_NOT_SET:
      break;
  }
  return Invalid("of a kind that this version doesn't know");
}

}  // namespace henge
