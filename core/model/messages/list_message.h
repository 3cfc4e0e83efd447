// A list is one message with all vote requests, or all jobs, that one turn of the event loop sends to one peer (T45,
// docs/internals/design/0009-lists-and-equal-replicas.md).
//
// The types are plain values. The receiver checks and answers each item separately, so the answer to a list may come in
// several parts. docs/internals/FORMAT.md, "Lists", describes the encoding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace henge {

inline constexpr size_t kListItemsMax = 1024;
// A list, or one part of its answer, takes no further item once it has reached this size.
inline constexpr size_t kListBytesUsual = size_t{256} << 10;

struct ListItem {
  uint32_t number = 0;  // Below kListItemsMax. An answer carries the number of its item.
  PartitionId partition;
  std::string_view body;
};

class ItemList {
 public:
  // Returns INVALID_ARGUMENT unless `bytes` hold only complete items, and at most kListItemsMax of them.
  static absl::StatusOr<ItemList> Parse(std::string bytes);

  using BodyWriter = absl::FunctionRef<void(ByteWriter*)>;
  void Add(uint32_t number, PartitionId partition, BodyWriter write);
  void Add(const ListItem& item);
  // Calls `visit` for each item. The item's body stays valid until the list changes.
  void ForEach(absl::FunctionRef<void(const ListItem&)> visit) const;

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  bool full() const { return size_ == kListItemsMax || bytes_.size() >= kListBytesUsual; }
  // Returns the partition of the first item. The list must not be empty.
  PartitionId partition() const;
  const std::string& bytes() const { return bytes_; }
  std::string TakeBytes() && { return std::move(bytes_); }

 private:
  std::string bytes_;
  uint32_t size_ = 0;
};

// The values are sent on the wire. core/model/messages/list_items.h encodes the items of each kind.
enum class ListKind : uint8_t { kVotes = 1, kJobs = 2 };

struct ListRequest {
  ListKind kind = ListKind::kVotes;
  ItemList items;  // Never empty.
  // The ClientRequest::valid_until of each job in the list that is flagged as having one.
  std::optional<MonotonicTime> valid_until = {};
  bool is_large = false;  // If true, the list queues with the large messages, whatever its size. Not sent.
};

struct ListReply {
  ItemList answers;  // Each answer is a status, followed by the reply if the status is OK.
  bool last = true;  // no further part follows
};

void WriteStatus(const absl::Status& status, ByteWriter* out);
absl::Status ReadStatus(ByteReader* in);
// Returns the reply within `answer`, or the error status that the answer carries instead.
absl::StatusOr<std::string_view> ReplyInAnswer(std::string_view answer);

}  // namespace henge
