// Ranges: the keys that share a hash tag, sorted by their bytes. They can be listed, counted and deleted, in a
// versioned or a typed bucket.
//
//   henge::OrderedRange newest(*client, "{user7}:order:", {.reverse = true, .limit = 20});
//   for (const henge::ScanItem& order : newest) ...
//   if (!newest.status().ok()) ...
//
// A range query asks only the replicas of the tag's partition. It needs a cluster of release 0.6. An older node answers
// UNIMPLEMENTED, and a cluster that is not upgraded yet answers FAILED_PRECONDITION. Counting, deleting and typed
// buckets need release 0.7.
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
  // The bounds are whole keys that begin with the prefix. An empty one means no bound. `start` is the lower bound even
  // in reverse order.
  std::string start = {};  // inclusive
  std::string end = {};    // exclusive
  bool reverse = false;    // If true, the greatest key comes first.
  // The maximum number of keys: per page for ReadRange(), and in total for an OrderedRange. With 0, a page has up to
  // 1,000 keys and an OrderedRange has no limit.
  uint64_t limit = 0;
  // The cursor of an earlier page with the same bucket, prefix, bounds and order. If empty, the range starts at its
  // first key.
  std::string cursor = {};
  uint32_t page_bytes = 1 << 20;
  Quorum quorum = {};
  std::optional<Millis> timeout = {};  // applies to each page
  bool keys_only = false;              // If true, the items have nothing but their keys (ScanItem::key_only).
};

struct RangePage {
  std::vector<ScanItem> items;
  std::string cursor;  // The position after the last item. It never expires, and works in other processes too.
  bool done = false;   // True if no key follows this page.
  Facts facts;
};

// Returns one page of the keys that begin with `prefix`, which must contain a whole hash tag unless the bucket is a
// together one. Large values or many deleted keys can make a page short or even empty, so only `done` marks the end.
absl::StatusOr<RangePage> ReadRange(const Client& client, std::string_view prefix, const RangeOptions& options = {});
std::future<absl::StatusOr<RangePage>> ReadRangeFuture(const Client& client, std::string_view prefix,
                                                       const RangeOptions& options = {});
// Acts as ReadRange(), but doesn't block. `done` runs on an IO thread of the client.
void ReadRangeAsync(const Client& client, std::string_view prefix, const RangeOptions& options,
                    std::function<void(absl::StatusOr<RangePage>)> done);

struct RangeLoopOptions {
  std::string bucket = "default";
  std::string start = {};   // inclusive, as in RangeOptions
  std::string end = {};     // exclusive
  std::string cursor = {};  // From a call with the same bucket, prefix and bounds that has failed.
  Quorum quorum = {};
  std::optional<Millis> timeout = {};  // applies to each step
};

struct RangeCount {
  absl::Status status;
  uint64_t count = 0;  // The keys that this call has counted or deleted. After a failure, those before `cursor`.
  std::string cursor;  // After a failure, the same call goes on from here. Empty after a success.
  Facts facts;         // Those of a step with `partial` if there was one, and otherwise of the last step.
  // Of a delete that has failed: kNotApplied only if it has certainly deleted no key. A count changes nothing.
  Outcome outcome = Outcome::kNotApplied;
  // False if an attempt of a delete has failed or got no answer. It may have deleted keys that `count` lacks.
  bool exact = true;

  bool ok() const { return status.ok(); }
};

// Counts the live keys that ReadRange() would list. A node counts them in short steps, so keys that are written or
// deleted meanwhile may or may not count. Client::Close() ends the call after its current step.
RangeCount CountRange(const Client& client, std::string_view prefix, const RangeLoopOptions& options = {});
std::future<RangeCount> CountRangeFuture(const Client& client, std::string_view prefix,
                                         const RangeLoopOptions& options = {});
void CountRangeAsync(const Client& client, std::string_view prefix, const RangeLoopOptions& options,
                     std::function<void(RangeCount)> done);

// Acts as CountRange(), and deletes those keys. That is not atomic: a key that is written meanwhile may stay.
RangeCount DeleteRange(const Client& client, std::string_view prefix, const RangeLoopOptions& options = {});
std::future<RangeCount> DeleteRangeFuture(const Client& client, std::string_view prefix,
                                          const RangeLoopOptions& options = {});
void DeleteRangeAsync(const Client& client, std::string_view prefix, const RangeLoopOptions& options,
                      std::function<void(RangeCount)> done);

// Iterates over the keys of a range, up to its limit, and fetches pages as needed. It supports only one pass.
//
// Keys that are written or deleted during the iteration may or may not appear. Not thread-safe.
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

  // After the loop, returns OK if the loop saw all keys up to the limit.
  const absl::Status& status() const { return status_; }
  // After the loop, returns true if the range has no further keys.
  bool done() const { return done_; }
  // Returns a cursor from which a later range can resume. After the loop, the cursor points behind the last key. During
  // the loop, it points to the start of the current page, so some keys would come again.
  const std::string& cursor() const { return options_.cursor; }
  // Returns the facts of the page that the fewest owners have answered so far, including empty pages. If `partial` is
  // set, the loop may have missed keys, or shown deleted keys and replaced values. `snapshot` is set only while the
  // loop has read a single page, since each page is of its own instant.
  const Facts& facts() const { return facts_; }

 private:
  // Fetches pages until there is a key, or none is left.
  void Load();

  Client client_;
  std::string prefix_;
  RangeOptions options_;  // The options with which the current page was read.
  uint64_t left_;         // How many more keys the limit allows.
  std::vector<ScanItem> items_;
  size_t next_ = 0;
  std::string next_cursor_;
  bool done_ = false;
  bool has_page_ = false;
  absl::Status status_;
  Facts facts_;
};

}  // namespace v0
}  // namespace henge
