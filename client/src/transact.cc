// Transactions. Each is a single call, which the sequencer of its keys runs as one job, and counts once.
#include "henge/transact.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/wire.h"
#include "client/src/impl.h"
#include "core/base/limits.h"

namespace henge {
inline namespace v0 {
namespace {

// The node keeps the real limit. More items than these might not fit into a frame.
constexpr size_t kSendableItemsMax = (size_t{4} << 20) / sdk::kItemOverheadBytes;

absl::Status CheckTransaction(const std::vector<TransactItem>& items, size_t bytes, const CallOptions& options) {
  if (items.empty()) return absl::InvalidArgumentError("the transaction has no items: give it at least one");
  if (options.ttl.has_value() || options.expires_at.has_value()) {
    return absl::InvalidArgumentError("a transaction as a whole has no TTL or expiry: give its items a TTL by WithTtl");
  }
  if (options.blind) {
    return absl::InvalidArgumentError(
        "a transaction can't be blind, since it leaves no siblings: leave that option out");
  }
  if (items.size() > kSendableItemsMax) {
    return absl::InvalidArgumentError(absl::StrCat("the transaction has ", items.size(), " items, at most ",
                                                   kTransactionItemsMax, " are allowed: split it"));
  }
  if (bytes > kTransactionBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat("the transaction has ", bytes,
                                                   " bytes of keys, values and contexts, at most ",
                                                   kTransactionBytesMax, " are allowed: split it"));
  }
  return absl::OkStatus();
}

// Returns the result of a transaction that can't be sent, and nothing for any other.
std::optional<TransactResult> RefusalOfTransaction(const std::vector<TransactItem>& items, size_t bytes,
                                                   const CallOptions& options) {
  if (const absl::Status why = CheckTransaction(items, bytes, options); !why.ok()) {
    return sdk::Refusal<TransactResult>(why);
  }
  for (size_t i = 0; i < items.size(); ++i) {
    const absl::Status why = sdk::CheckItem(items[i]);
    if (why.ok()) continue;
    auto refusal = sdk::Refusal<TransactResult>(
        {why.code(), absl::StrCat("item ", i + 1, " of ", items.size(), ": ", why.message())});
    refusal.failed_item = i;
    return refusal;
  }
  return std::nullopt;
}

TransactResult ResultOfTransaction(WriteResult write, sdk::SeveralKeys& keys) {
  TransactResult result;
  result.status = std::move(write.status);
  result.outcome = write.outcome;
  result.facts = write.facts;
  if (result.ok()) {
    result.items = std::move(keys.answer.written);
    result.items.resize(keys.items.size());
  } else if (keys.answer.code == result.status.code()) {
    // With another code, the call has gone on after that reply.
    result.failed_item = keys.answer.failed_item;
  }
  return result;
}

}  // namespace

void TransactAsync(const Client& client, std::vector<TransactItem> items, CallOptions options,
                   std::function<void(TransactResult)> done) {
  auto& parts = sdk::ClientParts::Of(client);
  if (!parts.Begin("transact", options.bucket, &done)) return;
  size_t bytes = 0;
  for (const TransactItem& item : items) bytes += sdk::BytesOf(item);
  if (std::optional<TransactResult> refusal = RefusalOfTransaction(items, bytes, options)) {
    return parts.engine().loop().Post([done = std::move(done), result = *std::move(refusal)] { done(result); });
  }
  sdk::CallPtr call = parts.NewCallOfItems(ClientOp::kTransact, std::move(items), options);
  call->write_done = [keys = call->several.get(), done = std::move(done)](WriteResult write) {
    done(ResultOfTransaction(std::move(write), *keys));
  };
  parts.dispatcher().Start(std::move(call));
}

std::future<TransactResult> TransactFuture(const Client& client, std::vector<TransactItem> items, CallOptions options) {
  auto promise = std::make_shared<std::promise<TransactResult>>();
  TransactAsync(client, std::move(items), std::move(options),
                [promise](TransactResult result) { promise->set_value(std::move(result)); });
  return promise->get_future();
}

TransactResult Transact(const Client& client, std::vector<TransactItem> items, CallOptions options) {
  const absl::Status may_block = sdk::ClientParts::Of(client).CheckMayBlock();
  if (!may_block.ok()) return sdk::Refusal<TransactResult>(may_block);
  return TransactFuture(client, std::move(items), std::move(options)).get();
}

}  // namespace v0
}  // namespace henge
