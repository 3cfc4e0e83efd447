// Ranges: the keys under a hash tag in a versioned bucket, sorted by their bytes.
//
//   henge::OrderedRange newest(*client, "{user7}:order:", {.reverse = true, .limit = 20});
//   for (const henge::ScanItem& order : newest) ...
//   if (!newest.status().ok()) ...
//
// A range asks only the owners of the tag's partition. It needs a cluster of release 0.6: an older node answers
// UNIMPLEMENTED, and a cluster that is not upgraded yet FAILED_PRECONDITION.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/client.h"

namespace henge {
inline namespace v0 {

struct RangeOptions {
  std::string bucket = "default";
  // The bounds are whole keys that begin with the prefix; empty = none. `start` is the lower one, also in reverse.
  std::string start = {};  // included
  std::string end = {};    // not included
  bool reverse = false;    // the greatest key comes first
  // The most keys: of a page for ReadRange, and in all for an OrderedRange. With 0 a page has up to 1,000.
  uint64_t limit = 0;
  // From an earlier page with the same bucket, prefix, bounds and order; empty = from the first key.
  std::string cursor = {};
  uint32_t page_bytes = 1 << 20;
  Quorum quorum = {};
  std::optional<Millis> timeout = {};  // of each page
};

struct RangePage {
  std::vector<ScanItem> items;
  std::string cursor;  // behind the last item; stays valid, also in another process
  bool done = false;   // no key follows
  Facts facts;
};

// One page of the keys that begin with `prefix`, which must contain a whole hash tag. A page with large values or many
// deleted keys is shorter than the limit, or even empty: only `done` tells the end.
absl::StatusOr<RangePage> ReadRange(const Client& client, std::string_view prefix, const RangeOptions& options = {});
std::future<absl::StatusOr<RangePage>> ReadRangeFuture(const Client& client, std::string_view prefix,
                                                       const RangeOptions& options = {});
// `done` runs on an IO thread of the client.
void ReadRangeAsync(const Client& client, std::string_view prefix, const RangeOptions& options,
                    std::function<void(absl::StatusOr<RangePage>)> done);

// The keys of a range up to its limit, fetched page by page while a loop runs over them. It can be run over once.
//
// Keys that are written or deleted meanwhile may be missing or not. Not thread-safe.
class OrderedRange {
 public:
  class Iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = ScanItem;
    using difference_type = std::ptrdiff_t;
    using pointer = ScanItem*;
    using reference = ScanItem&;

    ScanItem& operator*() const { return range_->items_[range_->next_]; }
    ScanItem* operator->() const { return &**this; }
    Iterator& operator++() {
      ++range_->next_;
      range_->Load();
      return *this;
    }
    void operator++(int) { ++*this; }
    // Two iterators are equal if both are at the end, or neither is.
    bool operator==(const Iterator& other) const { return AtEnd() == other.AtEnd(); }

   private:
    friend class OrderedRange;
    explicit Iterator(OrderedRange* range) : range_(range) {}
    bool AtEnd() const { return range_ == nullptr || range_->next_ == range_->items_.size(); }
    OrderedRange* range_;
  };

  OrderedRange(Client client, std::string prefix, RangeOptions options = {});

  Iterator begin();
  Iterator end() { return Iterator(nullptr); }

  // After the loop: OK if it has seen all keys up to the limit.
  const absl::Status& status() const { return status_; }
  // After the loop: whether no key follows those that it has seen.
  bool done() const { return done_; }
  // After the loop, a later range from here goes on behind its last key. Within the loop, it repeats the present page.
  const std::string& cursor() const { return options_.cursor; }

 private:
  // Fetches pages until there is a key, or none is left.
  void Load();

  Client client_;
  std::string prefix_;
  RangeOptions options_;  // for the present page
  uint64_t left_;         // keys that further pages may bring
  std::vector<ScanItem> items_;
  size_t next_ = 0;
  std::string next_cursor_;
  bool done_ = false;
  absl::Status status_;
};

}  // namespace v0
}  // namespace henge
