// Implements ReadRange and OrderedRange. A replica of the hash tag's partition serves each page, and validates all
// options.
#include "henge/range.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "client/src/impl.h"
#include "client/src/page_call.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {
namespace {

// Maximum number of keys in one page of an OrderedRange, whatever the range's limit is.
constexpr uint64_t kOrderedPageKeysMax = 1000;

v1::RangeRequest RangeRequestOf(std::string_view prefix, const RangeOptions& options) {
  v1::RangeRequest request;
  if (options.bucket != "default") request.set_bucket(options.bucket);
  request.set_prefix(std::string(prefix));
  request.set_start(options.start);
  request.set_end(options.end);
  request.set_reverse(options.reverse);
  request.set_limit(static_cast<uint32_t>(std::min<uint64_t>(options.limit, std::numeric_limits<uint32_t>::max())));
  request.set_cursor(options.cursor);
  request.set_bytes_max(options.page_bytes);
  request.set_keys_only(options.keys_only);
  if (options.quorum.replicas > 0) request.set_quorum(options.quorum.replicas);
  if (options.quorum.strict) request.set_mode(v1::QUORUM_MODE_STRICT);
  return request;
}

// Keeps only the keys. A node before release 0.7 sends their values, too.
std::vector<ScanItem> TakeKeys(v1::RangeReply& reply) {
  std::vector<ScanItem> items;
  items.reserve(reply.entries_size());
  for (v1::ScanEntry& entry : *reply.mutable_entries()) {
    ScanItem& item = items.emplace_back();
    item.key = std::move(*entry.mutable_key());
    item.key_only = true;
  }
  return items;
}

}  // namespace

void ReadRangeAsync(const Client& client, std::string_view prefix, const RangeOptions& options,
                    std::function<void(absl::StatusOr<RangePage>)> done) {
  auto& parts = sdk::ClientParts::Of(client);
  if (!parts.Begin("range", options.bucket, &done)) return;
  auto take = [done = std::move(done), keys_only = options.keys_only](const absl::Status& status, v1::RangeReply& reply,
                                                                      int attempts) {
    if (absl::IsUnimplemented(status)) {
      return done(absl::UnimplementedError("this node is of a release without ranges: upgrade the cluster to 0.6"));
    }
    if (!status.ok()) return done(status);
    done(RangePage{.items = keys_only ? TakeKeys(reply) : sdk::TakeItems(reply.mutable_entries(), reply.now_ms()),
                   .cursor = std::move(*reply.mutable_cursor()),
                   .done = reply.done(),
                   .facts = sdk::FactsOf(reply.facts(), attempts)});
  };
  sdk::PageCall<v1::RangeRequest, v1::RangeReply>::Start({parts.shared_from_this(), &parts.engine()},
                                                         RangeRequestOf(prefix, options),
                                                         parts.DeadlineOf(options.timeout), std::move(take));
}

std::future<absl::StatusOr<RangePage>> ReadRangeFuture(const Client& client, std::string_view prefix,
                                                       const RangeOptions& options) {
  auto promise = std::make_shared<std::promise<absl::StatusOr<RangePage>>>();
  ReadRangeAsync(client, prefix, options,
                 [promise](absl::StatusOr<RangePage> page) { promise->set_value(std::move(page)); });
  return promise->get_future();
}

absl::StatusOr<RangePage> ReadRange(const Client& client, std::string_view prefix, const RangeOptions& options) {
  HENGE_RETURN_IF_ERROR(sdk::ClientParts::Of(client).CheckMayBlock());
  return ReadRangeFuture(client, prefix, options).get();
}

OrderedRange::OrderedRange(Client client, std::string prefix, RangeOptions options)
    : client_(std::move(client)),
      prefix_(std::move(prefix)),
      options_(std::move(options)),
      left_(options_.limit == 0 ? std::numeric_limits<uint64_t>::max() : options_.limit),
      next_cursor_(options_.cursor) {}

OrderedRange::Iterator OrderedRange::begin() {
  Load();
  return Iterator(this);
}

void OrderedRange::Load() {
  while (next_ == items_.size() && status_.ok()) {
    options_.cursor = next_cursor_;
    if (done_ || left_ == 0) return;
    options_.limit = std::min(left_, kOrderedPageKeysMax);
    absl::StatusOr<RangePage> page = ReadRange(client_, prefix_, options_);
    status_ = page.status();
    if (!page.ok()) return;
    const bool is_weaker =
        page->facts.partial == facts_.partial ? page->facts.primaries < facts_.primaries : page->facts.partial;
    if (!has_page_ || is_weaker) facts_ = page->facts;
    if (std::exchange(has_page_, true)) facts_.snapshot = false;
    items_ = std::move(page->items);
    next_ = 0;
    left_ -= std::min<uint64_t>(left_, items_.size());
    next_cursor_ = std::move(page->cursor);
    done_ = page->done;
  }
}

}  // namespace v0
}  // namespace henge
