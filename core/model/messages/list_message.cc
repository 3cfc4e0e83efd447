#include "core/model/messages/list_message.h"

#include "core/base/check.h"
#include "core/base/limits.h"

namespace henge {
namespace {

constexpr size_t kStatusMessageBytesMax = 2048;
// Most lists have several items, so the first Add() reserves this capacity.
constexpr size_t kListBytesFirst = 1024;

ListItem ReadListItem(ByteReader* in) {
  ListItem item;
  item.number = static_cast<uint32_t>(in->VarintUpTo(kListItemsMax - 1));
  item.partition = PartitionId(static_cast<uint16_t>(in->VarintUpTo(kPartitionCount - 1)));
  item.body = in->Raw(in->Fixed32());
  return item;
}

}  // namespace

absl::StatusOr<ItemList> ItemList::Parse(std::string bytes) {
  ItemList list;
  ByteReader in(bytes);
  for (; in.remaining() > 0 && list.size_ < kListItemsMax; ++list.size_) ReadListItem(&in);
  if (!in.AtEnd()) return absl::InvalidArgumentError("cannot parse the message as the items of a list");
  list.bytes_ = std::move(bytes);
  return list;
}

// The length field has a fixed width, so the body is written in place and its length is filled in afterwards.
void ItemList::Add(uint32_t number, PartitionId partition, BodyWriter write) {
  HENGE_CHECK(size_ < kListItemsMax && number < kListItemsMax);
  if (size_++ == 0) bytes_.reserve(kListBytesFirst);
  ByteWriter out(&bytes_);
  out.Varint(number);
  out.Varint(partition.value());
  out.Fixed32(0);
  const size_t begin = bytes_.size();
  write(&out);
  PutFixed32(bytes_.data() + begin - sizeof(uint32_t), static_cast<uint32_t>(bytes_.size() - begin));
}

void ItemList::Add(const ListItem& item) {
  Add(item.number, item.partition, [&item](ByteWriter* out) { out->Raw(item.body); });
}

void ItemList::ForEach(absl::FunctionRef<void(const ListItem&)> visit) const {
  for (ByteReader in(bytes_); in.remaining() > 0;) visit(ReadListItem(&in));
}

PartitionId ItemList::partition() const {
  ByteReader in(bytes_);
  return ReadListItem(&in).partition;
}

void WriteStatus(const absl::Status& status, ByteWriter* out) {
  out->Byte(static_cast<uint8_t>(status.code()));
  if (status.ok()) return;
  const auto message = status.message().substr(0, kStatusMessageBytesMax);
  out->String({message.data(), message.size()});
}

absl::Status ReadStatus(ByteReader* in) {
  const uint64_t code = in->VarintUpTo(static_cast<uint64_t>(absl::StatusCode::kUnauthenticated));
  if (code == 0) return absl::OkStatus();
  const std::string_view message = in->Raw(in->VarintUpTo(kStatusMessageBytesMax));
  return absl::Status(static_cast<absl::StatusCode>(code), {message.data(), message.size()});
}

absl::StatusOr<std::string_view> ReplyInAnswer(std::string_view answer) {
  ByteReader in(answer);
  absl::Status status = ReadStatus(&in);
  if (!in.ok()) return absl::InternalError("cannot parse the message as the answer to an item");
  if (!status.ok()) return status;
  return in.Raw(in.remaining());
}

}  // namespace henge
