// Lists: all votes, or all jobs, that one turn sends to one peer (T45,
// docs/internals/design/0009-lists-and-equal-replicas.md).
//
// Pure values. Each item is judged and answered by itself, so the answer to a list may come in several parts.
// docs/internals/FORMAT.md, "Lists", has the bytes.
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
// No further item joins a list, or a part of its answer, of this size.
inline constexpr size_t kListBytesUsual = size_t{256} << 10;

struct ListItem {
  uint32_t number = 0;  // below kListItemsMax; an answer has that of its item
  PartitionId partition;
  std::string_view body;
};

class ItemList {
 public:
  // INVALID_ARGUMENT unless the bytes are whole items, and at most kListItemsMax.
  static absl::StatusOr<ItemList> Parse(std::string bytes);

  using BodyWriter = absl::FunctionRef<void(ByteWriter*)>;
  void Add(uint32_t number, PartitionId partition, BodyWriter write);
  void Add(const ListItem& item);
  // The bodies last until the list changes.
  void ForEach(absl::FunctionRef<void(const ListItem&)> visit) const;

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  bool full() const { return size_ == kListItemsMax || bytes_.size() >= kListBytesUsual; }
  // Of the first item.
  PartitionId partition() const;
  const std::string& bytes() const { return bytes_; }
  std::string TakeBytes() && { return std::move(bytes_); }

 private:
  std::string bytes_;
  uint32_t size_ = 0;
};

// The numbers are those on the wire. core/model/messages/list_items.h has the bodies.
enum class ListKind : uint8_t { kVotes = 1, kJobs = 2 };

struct ListRequest {
  ListKind kind = ListKind::kVotes;
  ItemList items;  // at least one
  // As in ClientRequest, for those jobs that say so.
  std::optional<MonotonicTime> valid_until = {};
  bool is_large = false;  // it keeps its place among the large messages, whatever its size; not sent
};

struct ListReply {
  ItemList answers;  // each is a status and, if that is OK, the reply
  bool last = true;  // no further part follows
};

void WriteStatus(const absl::Status& status, ByteWriter* out);
absl::Status ReadStatus(ByteReader* in);
// The reply within an answer, or the failure that stands in its place.
absl::StatusOr<std::string_view> ReplyInAnswer(std::string_view answer);

}  // namespace henge
