#include "proto/codec/client_codec.h"

#include <chrono>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/remote_clock.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "core/model/versions/context.h"
#include "proto/codec/wire_util.h"

namespace henge {
namespace {

absl::Status CheckLength(const char* what, size_t size, size_t max) {
  if (size <= max) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(what, " of ", size, " bytes is longer than the limit of ", max));
}

absl::StatusOr<ClientOp> OpFromWire(int op) {
  if (op >= 1 && op <= static_cast<int>(std::size(kClientOps))) return static_cast<ClientOp>(op);
  return absl::InvalidArgumentError(absl::StrCat("unknown operation ", op, ": use one of henge.v1.Op"));
}

// Checks the fields that say which values a write replaces.
absl::Status CheckWhatIsReplaced(ClientOp op, const v1::Request& in) {
  const OpId supersedes{in.supersedes_high(), in.supersedes_low()};
  if (op != ClientOp::kPut && op != ClientOp::kDelete) {
    if (in.replace()) return absl::InvalidArgumentError("only a put or a delete takes `replace`: leave it out");
    if (in.keeps_unseen() || !supersedes.IsNone()) {
      return absl::InvalidArgumentError("only a put or a delete takes `keeps_unseen` or `supersedes`: leave it out");
    }
  }
  if (in.replace() && (!in.context().empty() || in.if_unchanged() || in.keeps_unseen())) {
    return absl::InvalidArgumentError(
        "`replace` replaces all values of the key, so it takes no context and no `if_unchanged` or `keeps_unseen`: "
        "leave one side out");
  }
  if (!supersedes.IsNone() && supersedes == OpId{in.op_id_high(), in.op_id_low()}) {
    return absl::InvalidArgumentError("the write supersedes itself: give it a new op id");
  }
  const bool is_marked = in.context() == kCoversNothing;
  const bool covers_nothing = is_marked || (in.keeps_unseen() && in.context().empty());
  if ((op == ClientOp::kDelete && covers_nothing) || (is_marked && in.if_unchanged())) {
    return absl::InvalidArgumentError("the context covers no value: read the key, and pass the context of that read");
  }
  return absl::OkStatus();
}

// Refuses the fields that an operation on several keys would ignore, and those that only it takes.
absl::Status CheckSeveralKeys(ClientOp op, const v1::Request& in) {
  const absl::string_view name = AbslText(TraitsOf(op).name);
  if ((in.items_size() > 0 && !HasItems(op)) || (in.has_range() && !IsRangeOp(op))) {
    return absl::InvalidArgumentError(absl::StrCat("the operation ", name, " takes no `",
                                                   in.has_range() && !IsRangeOp(op) ? "range" : "items",
                                                   "`: leave it out"));
  }
  if (!HasItems(op) && !IsRangeOp(op)) return absl::OkStatus();
  const bool has_condition = !in.context().empty() || in.if_unchanged() || in.condition() != v1::CONDITION_NONE;
  if (has_condition || in.has_ttl_ms() || in.expires_at_ms() != 0 || in.delta() != 0 || in.wait()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the operation ", name, " takes no context, condition, expiry or delta for all its keys: ",
                     op == ClientOp::kTransact ? "give them to its items" : "leave it out"));
  }
  if (IsRangeOp(op)) return CheckLength("a prefix", in.key().size(), kKeyBytesMax);
  const size_t items_max = op == ClientOp::kTransact ? kTransactionItemsMax : kGetManyKeysMax;
  if (std::cmp_greater(in.items_size(), items_max)) {
    return absl::InvalidArgumentError(
        absl::StrCat(op == ClientOp::kTransact ? "a transaction" : "a read of several keys", " may have ", items_max,
                     " items, and this one has ", in.items_size(), ": divide it"));
  }
  for (const v1::Item& item : in.items()) {
    if (!v1::Item::Kind_IsValid(item.kind())) {
      return absl::InvalidArgumentError(absl::StrCat("an item has the unknown kind ", static_cast<int>(item.kind())));
    }
  }
  return absl::OkStatus();
}

void ItemsToProto(ClientRequest* request, v1::Request* out) {
  out->clear_items();
  for (RequestItem& item : request->items) {
    v1::Item* const one = out->add_items();
    one->set_kind(static_cast<v1::Item::Kind>(item.kind));
    one->set_key(std::move(item.key));
    one->set_value(std::move(item.value));
    one->set_delta(item.delta);
    if (item.ttl_ms.has_value()) one->set_ttl_ms(*item.ttl_ms);
    one->set_if_absent(item.if_absent);
    if (item.if_unchanged.has_value()) one->set_if_unchanged(*std::move(item.if_unchanged));
  }
  out->clear_range();
  if (request->range == nullptr) return;
  out->mutable_range()->set_start(request->range->start);
  out->mutable_range()->set_end(request->range->end);
  out->mutable_range()->set_cursor(request->range->cursor);
}

void ItemsFromProto(v1::Request* in, ClientRequest* request) {
  request->items.reserve(in->items_size());
  for (v1::Item& one : *in->mutable_items()) {
    RequestItem& item = request->items.emplace_back();
    item.kind = static_cast<RequestItem::Kind>(one.kind());
    item.key = std::move(*one.mutable_key());
    if (!one.value().empty()) item.value = std::move(*one.mutable_value());
    item.delta = one.delta();
    if (one.has_ttl_ms()) item.ttl_ms = one.ttl_ms();
    item.if_absent = one.if_absent();
    if (one.has_if_unchanged()) item.if_unchanged = std::move(*one.mutable_if_unchanged());
  }
  if (!request->items.empty()) request->key = request->items.front().key.substr(0, kKeyBytesMax);
  if (!in->has_range()) return;
  request->range =
      std::make_shared<RangeBounds>(RangeBounds{in->range().start(), in->range().end(), in->range().cursor()});
}

absl::Status CheckRequest(ClientOp op, const v1::Request& in) {
  // The dispatcher checks the keys of items and the prefix of a range, since it can say more about them.
  if (!HasItems(op) && !IsRangeOp(op)) HENGE_RETURN_IF_ERROR(CheckKey(in.key()));
  HENGE_RETURN_IF_ERROR(CheckSeveralKeys(op, in));
  HENGE_RETURN_IF_ERROR(CheckValue(in.value()));
  HENGE_RETURN_IF_ERROR(CheckLength("a bucket name", in.bucket().size(), kBucketNameBytesMax));
  HENGE_RETURN_IF_ERROR(CheckLength("a context", in.context().size(), kContextBytesMax));
  HENGE_RETURN_IF_ERROR(CheckValue(in.expected()));
  if (!v1::Condition_IsValid(in.condition())) {
    return absl::InvalidArgumentError(absl::StrCat("unknown condition ", static_cast<int>(in.condition())));
  }
  if (!TraitsOf(op).has_value && !in.value().empty()) {
    return absl::InvalidArgumentError(absl::StrCat("a ", AbslText(TraitsOf(op).name), " has no value"));
  }
  HENGE_RETURN_IF_ERROR(CheckWhatIsReplaced(op, in));
  if (in.mode() != v1::QUORUM_MODE_SLOPPY && in.mode() != v1::QUORUM_MODE_STRICT) {
    return absl::InvalidArgumentError(absl::StrCat("unknown quorum mode ", static_cast<int>(in.mode())));
  }
  HENGE_RETURN_IF_ERROR(CheckTtl(in.ttl_ms()));
  return CheckExpiresAt(in.expires_at_ms());
}

void FactsToProto(const ReplyFacts& facts, v1::Facts* out) {
  out->set_state_version(facts.state_version.value());
  out->set_needed(facts.needed);
  out->set_answered(facts.answered);
  out->set_stale(facts.stale);
  out->set_primaries(facts.primaries);
  out->set_fallbacks(facts.fallbacks);
  out->set_durable(facts.durable);
  out->set_fallback_available(facts.fallback_available);
  out->set_coordinator(facts.coordinator.value());
  out->set_without_owner(facts.without_owner);
  out->set_linearizable(facts.linearizable);
  out->set_typed(facts.typed);
  out->set_sites(facts.sites);
  out->set_partial(facts.partial);
  out->set_leased(facts.leased);
  out->set_snapshot(facts.snapshot);
}

ReplyFacts FactsFromProto(const v1::Facts& in) {
  ReplyFacts facts;
  facts.state_version = StateVersion(in.state_version());
  facts.needed = in.needed();
  facts.answered = in.answered();
  facts.stale = in.stale();
  facts.primaries = in.primaries();
  facts.fallbacks = in.fallbacks();
  facts.durable = in.durable();
  facts.fallback_available = in.fallback_available();
  facts.coordinator = MemberId(in.coordinator());
  facts.without_owner = in.without_owner();
  facts.linearizable = in.linearizable();
  facts.typed = in.typed();
  facts.sites = in.sites();
  facts.partial = in.partial();
  facts.leased = in.leased();
  facts.snapshot = in.snapshot();
  return facts;
}

}  // namespace

void ClientRequestToProto(ClientRequest request, v1::Request* out) {
  out->set_op(static_cast<v1::Op>(request.op));
  out->set_bucket(std::move(request.bucket));
  out->set_key(std::move(request.key));
  out->set_value(std::move(request.value));
  out->set_context(std::move(request.context));
  out->set_op_id_high(request.op_id.high);
  out->set_op_id_low(request.op_id.low);
  out->set_retry(request.retry);
  out->set_expires_at_ms(request.expires_at_ms);
  out->clear_ttl_ms();
  if (request.ttl_ms.has_value()) out->set_ttl_ms(*request.ttl_ms);
  out->clear_quorum();
  if (request.consistency.has_quorum) out->set_quorum(request.consistency.quorum);
  out->set_mode(request.consistency.mode == QuorumMode::kStrict ? v1::QUORUM_MODE_STRICT : v1::QUORUM_MODE_SLOPPY);
  out->set_budget_us(BudgetToWire(request.budget));
  out->set_asks_others(!request.patient);
  out->set_if_unchanged(request.if_unchanged);
  out->set_valid_until_us(request.valid_until.has_value() ? TimeToWire(*request.valid_until) : 0);
  out->set_condition(static_cast<v1::Condition>(request.condition));
  out->set_version(request.version);
  out->clear_expected();
  if (!request.expected.empty()) out->set_expected(std::move(request.expected));
  out->set_delta(request.delta);
  out->set_holder(request.holder);
  out->set_wait(request.wait);
  out->set_sites(request.sites);
  out->set_replace(request.replace);
  out->set_attempt(request.attempt);
  out->set_supersedes_high(request.supersedes.high);
  out->set_supersedes_low(request.supersedes.low);
  out->set_keeps_unseen(request.keeps_unseen);
  out->set_wants_majority(request.wants_majority);
  ItemsToProto(&request, out);
  out->set_retry_age_us(static_cast<uint64_t>(std::chrono::ceil<std::chrono::microseconds>(request.retry_age).count()));
}

absl::StatusOr<ClientRequest> ClientRequestFromProto(v1::Request* in) {
  ClientRequest request;
  HENGE_ASSIGN_OR_RETURN(request.op, OpFromWire(in->op()));
  HENGE_RETURN_IF_ERROR(CheckRequest(request.op, *in));
  if (!in->bucket().empty()) request.bucket = std::move(*in->mutable_bucket());
  request.key = std::move(*in->mutable_key());
  if (!in->value().empty()) request.value = std::move(*in->mutable_value());
  if (!in->context().empty()) request.context = std::move(*in->mutable_context());
  request.op_id = {in->op_id_high(), in->op_id_low()};
  request.retry = in->retry();
  request.expires_at_ms = in->expires_at_ms();
  if (in->has_ttl_ms()) request.ttl_ms = in->ttl_ms();
  request.consistency.has_quorum = in->has_quorum();
  request.consistency.quorum = in->quorum();
  request.consistency.mode = in->mode() == v1::QUORUM_MODE_STRICT ? QuorumMode::kStrict : QuorumMode::kSloppy;
  request.budget = BudgetFromWire(in->budget_us());
  request.patient = !in->asks_others();
  request.if_unchanged = in->if_unchanged();
  if (in->valid_until_us() != 0) request.valid_until = TimeFromWire(in->valid_until_us());
  request.condition = static_cast<KeyCondition>(in->condition());
  request.version = in->version();
  if (!in->expected().empty()) request.expected = std::move(*in->mutable_expected());
  request.delta = in->delta();
  request.holder = in->holder();
  request.wait = in->wait();
  request.sites = in->sites();
  request.replace = in->replace();
  request.attempt = in->attempt();
  request.supersedes = {in->supersedes_high(), in->supersedes_low()};
  request.keeps_unseen = in->keeps_unseen();
  request.wants_majority = in->wants_majority();
  ItemsFromProto(in, &request);
  if (request.context == kCoversNothing) {
    request.context.clear();
    request.keeps_unseen = request.op == ClientOp::kPut;
  }
  request.retry_age = TimeFromWire(in->retry_age_us()).time_since_epoch();
  return request;
}

void ClientReplyToProto(ClientReply reply, v1::Reply* out) {
  out->set_code(static_cast<uint32_t>(reply.status.code()));
  out->clear_message();
  if (!reply.status.ok()) out->set_message(MessageToWire(reply.status));
  out->set_outcome(static_cast<v1::Outcome>(reply.outcome));
  out->clear_values();
  for (std::string& value : reply.values) out->add_values(std::move(value));
  out->mutable_expires_at_ms()->Assign(reply.expires_at_ms.begin(), reply.expires_at_ms.end());
  out->set_own(reply.own);
  out->set_now_ms(reply.now_ms);
  out->set_context(std::move(reply.context));
  out->set_siblings(reply.siblings);
  out->set_retry_after_ms(reply.retry_after_ms);
  out->set_busy_key(reply.busy_key);
  out->set_version(reply.version);
  out->set_number(reply.number);
  out->set_may_redo(reply.may_redo);
  out->set_failed_item(reply.failed_item);
  out->set_done(reply.done);
  out->clear_cursor();
  if (!reply.cursor.empty()) out->set_cursor(std::move(reply.cursor));
  out->clear_results();
  for (ClientReply& result : reply.results) ClientReplyToProto(std::move(result), out->add_results());
  FactsToProto(reply.facts, out->mutable_facts());
}

absl::StatusOr<ClientReply> ClientReplyFromProto(v1::Reply* in) {
  ClientReply reply;
  reply.status = StatusFromWire(in->code(), in->message());
  switch (in->outcome()) {
    case v1::OUTCOME_APPLIED:
      reply.outcome = MutationOutcome::kApplied;
      break;
    case v1::OUTCOME_NOT_APPLIED:
      reply.outcome = MutationOutcome::kNotApplied;
      break;
    case v1::OUTCOME_UNKNOWN:
      reply.outcome = MutationOutcome::kUnknown;
      break;
    default:
      return absl::InternalError(
          absl::StrCat("a reply with outcome ", static_cast<int>(in->outcome()), ", which this version doesn't know"));
  }
  reply.values.reserve(in->values_size());
  for (std::string& value : *in->mutable_values()) reply.values.push_back(std::move(value));
  if (in->expires_at_ms_size() != 0 && in->expires_at_ms_size() != in->values_size()) {
    return absl::InternalError(
        absl::StrCat("a reply with ", in->values_size(), " values and the expiries of ", in->expires_at_ms_size()));
  }
  reply.expires_at_ms.assign(in->expires_at_ms().begin(), in->expires_at_ms().end());
  reply.own = in->own();
  reply.now_ms = in->now_ms();
  if (!in->context().empty()) reply.context = std::move(*in->mutable_context());
  reply.siblings = in->siblings();
  reply.retry_after_ms = in->retry_after_ms();
  reply.busy_key = in->busy_key();
  reply.version = in->version();
  reply.number = in->number();
  reply.may_redo = in->may_redo();
  reply.failed_item = in->failed_item();
  reply.done = in->done();
  reply.cursor = in->cursor();
  for (v1::Reply& result : *in->mutable_results()) {
    HENGE_ASSIGN_OR_RETURN(reply.results.emplace_back(), ClientReplyFromProto(&result));
  }
  reply.facts = FactsFromProto(in->facts());
  return reply;
}

}  // namespace henge
