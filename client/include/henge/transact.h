// Transactions: they change several keys of a typed bucket at once, or none of them.
//
//   using Item = henge::TransactItem;
//   const henge::TransactResult placed = henge::Transact(*client,
//                                                        {Item::Put("{u7}:order:19", order).IfAbsent(),
//                                                         Item::Put("{u7}:open:19", ""),
//                                                         Item::Increment("{u7}:orders")},
//                                                        {.bucket = "shop"});
//   if (absl::IsAborted(placed.status)) ...  // the condition of the item `*placed.failed_item` doesn't hold
//
// The keys must have one hash tag, unless the bucket is a together one. Transactions need a cluster of release 0.7.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "henge/client.h"

namespace henge {
inline namespace v0 {

// What a transaction does with one key.
struct TransactItem {
  enum class Kind : uint8_t { kCheck, kPut, kDelete, kIncrement };

  // Replaces what the key holds, and its expiry.
  static TransactItem Put(std::string key, std::string value) { return {Kind::kPut, std::move(key), std::move(value)}; }
  static TransactItem Delete(std::string key) { return {Kind::kDelete, std::move(key)}; }
  // As Client::Increment: only a key without a value gets the TTL.
  static TransactItem Increment(std::string key, int64_t delta = 1) {
    return {Kind::kIncrement, std::move(key), {}, delta};
  }
  // Changes nothing: only its condition counts.
  static TransactItem Check(std::string key) { return {Kind::kCheck, std::move(key)}; }

  // The modifiers return a changed item, and leave a named one as it is.

  // For a put or an increment, as CallOptions::ttl: 0 = never. Without one the bucket's TTL holds.
  [[nodiscard]] TransactItem WithTtl(Millis time) const& { return TransactItem(*this).WithTtl(time); }
  [[nodiscard]] TransactItem WithTtl(Millis time) && {
    ttl = time;
    return std::move(*this);
  }
  // The condition that the key has no value, of any type.
  [[nodiscard]] TransactItem IfAbsent() const& { return TransactItem(*this).IfAbsent(); }
  [[nodiscard]] TransactItem IfAbsent() && {
    if_absent = true;
    return std::move(*this);
  }
  // The condition that nobody has written the key since the read or write that returned `context`. The key may have had
  // no value then.
  [[nodiscard]] TransactItem IfUnchanged(std::string context) const& {
    return TransactItem(*this).IfUnchanged(std::move(context));
  }
  [[nodiscard]] TransactItem IfUnchanged(std::string context) && {
    if_unchanged = std::move(context);
    return std::move(*this);
  }

  Kind kind = Kind::kCheck;
  std::string key;
  std::string value = {};
  int64_t delta = 0;
  std::optional<Millis> ttl = {};
  bool if_absent = false;
  std::optional<std::string> if_unchanged = {};
};

struct TransactResult {
  struct Item {
    std::string context;  // of the key after the transaction
    int64_t number = 0;   // of an increment: the new value
  };

  absl::Status status;  // ABORTED if a condition doesn't hold
  Outcome outcome = Outcome::kUnknown;
  Facts facts;
  std::optional<size_t> failed_item;  // the item that has caused a refusal, counted from 0, if a single one has
  std::vector<Item> items;            // after a success: one for each item, in their order

  bool ok() const { return status.ok(); }
};

// Applies all items or none: at most 100, each key once, with at most 4 MiB of keys, values and contexts. It takes
// effect at most once, however often the client retries it. Each item has its own TTL, so `options` with a TTL or an
// expiry are refused, and so is `blind`.
TransactResult Transact(const Client& client, std::vector<TransactItem> items, CallOptions options = {});
std::future<TransactResult> TransactFuture(const Client& client, std::vector<TransactItem> items,
                                           CallOptions options = {});
// Acts as Transact(), but doesn't block. `done` runs on an IO thread of the client.
void TransactAsync(const Client& client, std::vector<TransactItem> items, CallOptions options,
                   std::function<void(TransactResult)> done);

}  // namespace v0
}  // namespace henge
