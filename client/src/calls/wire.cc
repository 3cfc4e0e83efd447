#include "client/src/calls/wire.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/retry_policy.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"

namespace henge::sdk {
namespace {

constexpr uint32_t kCodeMax = 16;  // the greatest google.rpc.Code

absl::Status TooLong(std::string_view what, size_t bytes, size_t bytes_max, std::string_view advice) {
  return absl::InvalidArgumentError(absl::StrCat("the ", AbslText(what), " has ", bytes, " bytes, at most ", bytes_max,
                                                 " are allowed: ", AbslText(advice)));
}

// `may_cover_nothing`: the write then replaces nothing. `is_condition`: the user's condition names the context.
absl::Status CheckContext(const std::string& context, bool may_cover_nothing, bool is_condition) {
  if (context.size() > kContextBytesMax) {
    return TooLong("context", context.size(), kContextBytesMax, "pass on what a read of this key returned");
  }
  if (context == kCoversNothing && !may_cover_nothing) {
    return absl::InvalidArgumentError(
        "the context of this result covers no value: read the key, and pass that context");
  }
  if (is_condition && context.empty()) {
    return absl::InvalidArgumentError("the condition has an empty context: pass that of a read of this key");
  }
  return absl::OkStatus();
}

absl::Status CheckSignedTtl(int64_t ttl_ms, bool is_of_touch) {
  if (ttl_ms >= 0) return CheckTtl(static_cast<uint64_t>(ttl_ms));
  return absl::OutOfRangeError(is_of_touch ? "the touch's TTL is negative: say how long the values last from now on"
                                           : "the value's TTL is negative: give how long it lasts, or 0 for never");
}

void FillSeveralKeys(const SeveralKeys& keys, v1::Request* request) {
  static_assert(static_cast<int>(TransactItem::Kind::kIncrement) == v1::Item::KIND_INCREMENT);
  for (const TransactItem& item : keys.items) {
    v1::Item* const wire = request->add_items();
    wire->set_kind(static_cast<v1::Item::Kind>(item.kind));
    wire->set_key(item.key);
    if (!item.value.empty()) wire->set_value(item.value);
    wire->set_delta(item.delta);
    if (item.ttl.has_value()) wire->set_ttl_ms(static_cast<uint64_t>(item.ttl->count()));
    wire->set_if_absent(item.if_absent);
    if (item.if_unchanged.has_value()) wire->set_if_unchanged(*item.if_unchanged);
  }
  if (!keys.items.empty()) return;
  v1::RangeBounds* const bounds = request->mutable_range();
  bounds->set_start(keys.start);
  bounds->set_end(keys.end);
  bounds->set_cursor(keys.cursor);
}

}  // namespace

absl::Status CheckItem(const TransactItem& item) {
  HENGE_RETURN_IF_ERROR(CheckKey(item.key));
  HENGE_RETURN_IF_ERROR(CheckValue(item.value));
  if (item.if_unchanged.has_value()) {
    HENGE_RETURN_IF_ERROR(CheckContext(*item.if_unchanged, /*may_cover_nothing=*/false, /*is_condition=*/true));
  }
  return CheckSignedTtl(item.ttl.value_or(Millis(0)).count(), /*is_of_touch=*/false);
}

absl::Status CheckCall(const Call& call) {
  HENGE_RETURN_IF_ERROR(CheckKey(call.key));
  HENGE_RETURN_IF_ERROR(CheckValue(call.value));
  HENGE_RETURN_IF_ERROR(CheckValue(call.expected));
  const bool may_cover_nothing = call.op == ClientOp::kPut && !call.if_unchanged;
  HENGE_RETURN_IF_ERROR(CheckContext(call.context, may_cover_nothing, call.needs_context));
  if (call.bucket.size() > kBucketNameBytesMax) {
    return TooLong("bucket name", call.bucket.size(), kBucketNameBytesMax, "no bucket has such a name");
  }
  if (call.expires_at_ms < 0) {
    return absl::OutOfRangeError("the value's expiry has passed, in 1970 or before: give a later time, or a TTL");
  }
  HENGE_RETURN_IF_ERROR(CheckExpiresAt(call.expires_at_ms));
  return CheckSignedTtl(call.ttl_ms.value_or(0), call.op == ClientOp::kTouch);
}

void FillRequest(const Call& call, SteadyTime now, v1::Request* request) {
  request->set_op(static_cast<v1::Op>(call.op));
  if (call.bucket != "default") request->set_bucket(call.bucket);
  request->set_key(call.key);
  // Nodes before release 0.7 don't know the context that covers nothing.
  const bool is_blind = call.op == ClientOp::kPut && call.context == kCoversNothing;
  if (!call.context.empty() && !is_blind) request->set_context(call.context);
  request->set_op_id_high(call.op_id.high);
  request->set_op_id_low(call.op_id.low);
  if (call.is_mutation()) {
    if (!call.value.empty()) request->set_value(call.value);
    request->set_retry(call.maybe_applied);
    request->set_attempt(static_cast<uint32_t>(call.attempts));
    request->set_supersedes_high(call.supersedes.high);
    request->set_supersedes_low(call.supersedes.low);
    request->set_sites(call.sites);
    request->set_if_unchanged(call.if_unchanged);
    request->set_replace(call.replace);
    request->set_expires_at_ms(call.expires_at_ms);
    if (call.ttl_ms.has_value()) request->set_ttl_ms(static_cast<uint64_t>(*call.ttl_ms));
  }
  if (TraitsOf(call.op).linearizable) {
    request->set_condition(static_cast<v1::Condition>(call.condition));
    request->set_version(call.version);
    if (!call.expected.empty()) request->set_expected(call.expected);
    request->set_delta(call.delta);
    request->set_holder(call.holder);
  }
  if (call.several != nullptr) FillSeveralKeys(*call.several, request);
  if (call.quorum.replicas != 0) request->set_quorum(call.quorum.replicas);
  if (call.quorum.strict) request->set_mode(v1::QUORUM_MODE_STRICT);
  request->set_asks_others(call.asks_others);
  request->set_wants_majority(call.wants_majority);
  auto budget = std::chrono::duration_cast<std::chrono::microseconds>(ServerBudget(call.deadline - now)).count();
  request->set_budget_us(static_cast<uint64_t>(std::max<int64_t>(budget, 1)));
}

absl::Status StatusOf(uint32_t code, const std::string& message) {
  if (code == 0) return absl::OkStatus();
  return absl::Status(code <= kCodeMax ? static_cast<absl::StatusCode>(code) : absl::StatusCode::kUnknown, message);
}

bool IsOfAbsentKey(const v1::Reply& reply) {
  // With that outcome the bucket is missing.
  return reply.code() == static_cast<uint32_t>(absl::StatusCode::kNotFound) &&
         reply.outcome() != v1::OUTCOME_NOT_APPLIED;
}

bool IsOutOfRoom(const v1::Reply& reply) {
  return reply.code() == static_cast<uint32_t>(absl::StatusCode::kResourceExhausted) && reply.retry_after_ms() > 0;
}

Outcome OutcomeOf(const v1::Reply& reply) {
  switch (reply.outcome()) {
    case v1::OUTCOME_APPLIED:
      return Outcome::kApplied;
    case v1::OUTCOME_NOT_APPLIED:
      return Outcome::kNotApplied;
    case v1::OUTCOME_UNKNOWN:
      return Outcome::kUnknown;
    default:
      return reply.code() == 0 ? Outcome::kApplied : Outcome::kUnknown;
  }
}

std::vector<Expiry> ExpiriesOf(const google::protobuf::RepeatedField<int64_t>& list, int values) {
  std::vector<Expiry> expiries;
  if (list.size() != values) return expiries;
  for (const int64_t at_ms : list) {
    const Millis at(std::min(at_ms, kExpiresAtMsMax));
    expiries.push_back(at_ms == 0 ? Expiry() : std::chrono::system_clock::time_point(at));
  }
  return expiries;
}

Expiry ReadTimeOf(int64_t now_ms) {
  if (now_ms <= 0 || now_ms > kExpiresAtMsMax) return std::nullopt;
  return std::chrono::system_clock::time_point(Millis(now_ms));
}

Facts FactsOf(const v1::Facts& wire, int attempts) {
  Facts facts;
  facts.state_version = wire.state_version();
  facts.needed = wire.needed();
  facts.answered = wire.answered();
  facts.stale = wire.stale();
  facts.primaries = wire.primaries();
  facts.fallbacks = wire.fallbacks();
  facts.durable = wire.durable();
  facts.fallback_available = wire.fallback_available();
  facts.coordinator = wire.coordinator();
  facts.without_owner = wire.without_owner();
  facts.attempts = attempts;
  facts.linearizable = wire.linearizable();
  facts.typed = wire.typed();
  facts.sites = wire.sites();
  facts.partial = wire.partial();
  facts.leased = wire.leased();
  facts.snapshot = wire.snapshot();
  return facts;
}

ReadResult TakeReadResult(v1::Reply& reply, int attempts) {
  ReadResult result;
  result.values.reserve(reply.values_size());
  for (std::string& value : *reply.mutable_values()) result.values.push_back(std::move(value));
  result.expiries = ExpiriesOf(reply.expires_at_ms(), reply.values_size());
  result.read_at = ReadTimeOf(reply.now_ms());
  result.version = reply.version();
  result.context = std::move(*reply.mutable_context());
  result.facts = FactsOf(reply.facts(), attempts);
  return result;
}

WriteResult TakeWriteResult(v1::Reply& reply, int attempts) {
  WriteResult result;
  result.status = StatusOf(reply);
  result.outcome = OutcomeOf(reply);
  result.context = std::move(*reply.mutable_context());
  result.siblings = reply.siblings();
  result.version = reply.version();
  result.number = reply.number();
  if (reply.values_size() > 0) result.present = std::move(*reply.mutable_values(0));
  result.facts = FactsOf(reply.facts(), attempts);
  return result;
}

SeveralKeys::Answer TakeAnswer(const Call& call, v1::Reply& reply) {
  SeveralKeys::Answer answer;
  answer.code = StatusOf(reply).code();
  if (reply.failed_item() > 0 && reply.failed_item() <= call.several->items.size()) {
    answer.failed_item = reply.failed_item() - 1;
  }
  for (v1::Reply& result : *reply.mutable_results()) {
    if (call.is_mutation()) {
      answer.written.push_back({.context = std::move(*result.mutable_context()), .number = result.number()});
    } else if (result.code() == 0 || IsOfAbsentKey(result)) {
      answer.reads.emplace_back(TakeReadResult(result, call.attempts));
    } else {
      answer.reads.emplace_back(StatusOf(result));
    }
  }
  answer.count = static_cast<uint64_t>(std::max<int64_t>(reply.number(), 0));
  answer.cursor = std::move(*reply.mutable_cursor());
  answer.done = reply.done();
  return answer;
}

}  // namespace henge::sdk
