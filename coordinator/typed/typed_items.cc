#include "coordinator/typed/typed_items.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "redis/arguments.h"
#include "redis/sessions/sdk_commands.h"
#include "sequencer/model/job_failures.h"

namespace henge {
namespace {

using Kind = RequestItem::Kind;

constexpr const char* kKindWords[] = {kSdkCheck, kSdkPut, kSdkDelete, kSdkAdd};

const char* NameOfRequest(const ClientRequest& request) {
  return request.op == ClientOp::kTransact ? "a transaction" : "a read of several keys at one instant";
}

std::string QuotedKey(std::string_view key) {
  constexpr size_t kShownBytesMax = 100;
  return absl::StrCat("'", absl::CHexEscape(AbslText(key.substr(0, kShownBytesMax))),
                      key.size() > kShownBytesMax ? "...'" : "'");
}

// Returns `why` as the error of the item with this number. People count the items from 1.
absl::Status ErrorOfItem(const ClientRequest& request, size_t number, const absl::Status& why) {
  return {why.code(), absl::StrCat("item ", number, " of ", request.items.size(), ", key ",
                                   QuotedKey(request.items[number - 1].key), ": ", why.message())};
}

absl::Status CheckItemSizes(const ClientRequest& request) {
  const bool writes = request.op == ClientOp::kTransact;
  if (request.items.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(NameOfRequest(request), " needs at least one item"));
  }
  size_t bytes = 0;
  for (const RequestItem& item : request.items) bytes += item.Bytes();
  if (!writes || bytes <= kTransactionBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("a transaction may have ", kTransactionBytesMax,
                                                 " bytes of keys, values and contexts, and this one has ", bytes,
                                                 ": divide it"));
}

absl::Status CheckFields(const RequestItem& item, bool writes) {
  HENGE_RETURN_IF_ERROR(CheckValue(item.value));
  HENGE_RETURN_IF_ERROR(CheckTtl(item.ttl_ms.value_or(0)));
  const bool has_condition = item.if_absent || item.if_unchanged.has_value();
  if (!writes && (item.kind != Kind::kCheck || has_condition)) {
    return absl::InvalidArgumentError("a read takes nothing but keys: leave the rest out, or send a transaction");
  }
  if ((item.kind != Kind::kPut && !item.value.empty()) || (item.kind != Kind::kIncrement && item.delta != 0)) {
    return absl::InvalidArgumentError("only a put has a value, and only an increment a delta: leave it out");
  }
  if (item.ttl_ms.has_value() && item.kind != Kind::kPut && item.kind != Kind::kIncrement) {
    return absl::InvalidArgumentError("only a put or an increment stores something that can expire: leave the TTL out");
  }
  if (item.if_absent && item.if_unchanged.has_value()) {
    return absl::InvalidArgumentError("it has two conditions, absent and unchanged: leave one out");
  }
  if (writes && item.kind == Kind::kCheck && !has_condition) {
    return absl::InvalidArgumentError("a check needs a condition: say that the key is absent, or unchanged");
  }
  return absl::OkStatus();
}

absl::Status CheckTag(const ClientRequest& request, const RequestItem& item, const Bucket& bucket) {
  const std::string& first = request.items.front().key;
  if (bucket.tablets.is_together() || HashTag(item.key) == HashTag(first)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "it has another hash tag than ", QuotedKey(first), ", and in the spread bucket '", bucket.name, "' ",
      NameOfRequest(request), " takes the keys of one: give them all the same text in braces, as in '{user7}:order'"));
}

// Returns the item's condition as kSdkTransact takes it.
absl::StatusOr<std::string> ConditionOfItem(const RequestItem& item, const OperationPlace& place) {
  if (!item.if_unchanged.has_value()) return std::string(item.if_absent ? kSdkIfAbsent : "");
  if (item.if_unchanged->empty() || *item.if_unchanged == kCoversNothing) {
    return absl::InvalidArgumentError("the context covers no value: read the key, and pass the context of that read");
  }
  HENGE_ASSIGN_OR_RETURN(const Context context,
                         OpenContext(*item.if_unchanged, place.cluster, place.bucket.lasting_id(), item.key));
  return absl::StrCat(static_cast<int64_t>(context.hlc_max));
}

absl::Status AppendItem(const ClientRequest& request, const RequestItem& item, const OperationPlace& place,
                        CommandWords* words) {
  const bool writes = request.op == ClientOp::kTransact;
  HENGE_RETURN_IF_ERROR(CheckKey(item.key));
  HENGE_RETURN_IF_ERROR(CheckKeyFits(place.bucket, item.key));
  HENGE_RETURN_IF_ERROR(CheckFields(item, writes));
  HENGE_RETURN_IF_ERROR(CheckTag(request, item, place.bucket));
  words->push_back(item.key);
  if (!writes) return absl::OkStatus();
  words->emplace_back(kKindWords[static_cast<size_t>(item.kind)]);
  words->push_back(item.kind == Kind::kIncrement ? absl::StrCat(item.delta) : item.value);
  words->push_back(item.ttl_ms.has_value() ? absl::StrCat(*item.ttl_ms) : "");
  HENGE_ASSIGN_OR_RETURN(words->emplace_back(), ConditionOfItem(item, place));
  return absl::OkStatus();
}

// Converts the error reply of either command. That of a transaction may end with the number of an item.
absl::Status RefusalOfItems(const ClientRequest& request, const std::string& error, uint32_t* failed_item) {
  if (error == kSdkTooLarge) {
    return absl::FailedPreconditionError(absl::StrCat("the values have over ", kTransactionBytesMax >> 20,
                                                      " MiB, too much for one instant: get the keys one by one"));
  }
  if (error.starts_with(kKeysTooLargeError)) return PresentValuesTooLarge();
  const std::string code = error.substr(0, error.find(' '));
  const int64_t number = ParseRedisInteger(error.substr(std::min(error.size(), code.size() + 1))).value_or(0);
  if (number < 1 || number > std::ssize(request.items)) return StatusOfErrorReply(error);
  *failed_item = static_cast<uint32_t>(number);
  absl::Status why = StatusOfErrorReply(code);
  if (code == kSdkPresent) why = absl::AbortedError("the key has a value already");
  if (code == kSdkChanged) why = absl::AbortedError("the key has changed since it was read: read it again");
  return ErrorOfItem(request, *failed_item,
                     {why.code(), absl::StrCat(why.message(), "; the transaction has changed nothing")});
}

}  // namespace

absl::Status PresentValuesTooLarge() {
  return absl::FailedPreconditionError(
      "the present values of the keys take over 128 MiB, too much for one call: name fewer");
}

absl::Status NeedsTypedBucket(const ClientRequest& request, const Bucket& bucket) {
  const char* const kind = bucket.cache.has_value() ? "a cache" : KindOf(bucket);
  return absl::InvalidArgumentError(absl::StrCat(NameOfRequest(request), " needs a typed bucket, and '", bucket.name,
                                                 "' is ", kind,
                                                 ": use one from 'henge bucket create NAME --kind typed'"));
}

absl::StatusOr<CommandJob> JobOfItems(const ClientRequest& request, const OperationPlace& place,
                                      uint32_t* failed_item) {
  if (place.bucket.cache.has_value()) return NeedsTypedBucket(request, place.bucket);
  HENGE_RETURN_IF_ERROR(CheckFeature(NameOfRequest(request), kLevelOfTransactions, place.level));
  HENGE_RETURN_IF_ERROR(CheckTypedQuorum(request.consistency, place));
  HENGE_RETURN_IF_ERROR(CheckItemSizes(request));
  const bool writes = request.op == ClientOp::kTransact;
  CommandWords words;
  words.reserve(1 + request.items.size() * (writes ? kSdkItemWords : 1));
  words.emplace_back(writes ? kSdkTransact : kSdkGetMany);
  absl::flat_hash_map<std::string_view, uint32_t> numbers;
  uint32_t number = 0;
  for (const RequestItem& item : request.items) {
    ++number;
    absl::Status status = AppendItem(request, item, place, &words);
    if (status.ok() && writes && !numbers.emplace(item.key, number).second) {
      status = absl::InvalidArgumentError(absl::StrCat(
          "item ", numbers[item.key], " has the same key: name each key once, and give the condition to its write"));
    }
    if (status.ok()) continue;
    *failed_item = number;
    return ErrorOfItem(request, number, status);
  }
  CommandJob job = JobInBucket(place.bucket, writes);
  job.commands.push_back(std::move(words));
  return job;
}

void AnswerItems(const ClientRequest& request, const OperationPlace& place, const std::vector<std::string>& replies,
                 ClientReply* reply) {
  *reply = {.facts = reply->facts};
  absl::StatusOr<RespValue> value = ParseRespValue(replies.size() == 1 ? std::string_view(replies.front()) : "");
  if (value.ok() && value->kind == RespValue::Kind::kError) {
    reply->status = RefusalOfItems(request, value->text, &reply->failed_item);
    reply->outcome = MutationOutcome::kNotApplied;
    return;
  }
  const bool writes = request.op == ClientOp::kTransact;
  const size_t width = writes ? 2 : 3;
  if (!value.ok() || value->elements.size() != width * request.items.size()) {
    reply->status = absl::DataLossError("the sequencer's replies don't fit the request");
    reply->outcome = MutationOutcome::kUnknown;
    return;
  }
  reply->results.reserve(request.items.size());
  for (const RequestItem& item : request.items) {
    const std::span<RespValue> values = std::span(value->elements).subspan(width * reply->results.size(), width);
    ClientReply& result = reply->results.emplace_back();
    if (writes) {
      result.context = ContextOfVersion(values[0].integer, item.key, place);
      result.number = values[1].integer;
    } else {
      result.facts = reply->facts;
      AnswerTypedGet(item.key, place, values, &result);
    }
  }
}

}  // namespace henge
