#include "redis/model/types/cache_item.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/byte_codec.h"

namespace henge {
namespace {

constexpr uint8_t kItemTypeBits = 0x07;
constexpr uint8_t kItemStaleBit = 0x08;
constexpr uint8_t kItemPlaceholderBit = 0x10;
constexpr uint8_t kItemExpiringFieldsBit = 0x20;

void PackMembers(const MemberIndex& index, ByteWriter* out) {
  std::vector<const Element*> members;
  members.reserve(index.size());
  index.Walk(0, /*backwards=*/false, [&members](const Element& member) {
    members.push_back(&member);
    return true;
  });
  if (index.type() == KeyType::kHash) std::ranges::sort(members, {}, &Element::place);
  for (const Element* const member : members) {
    out->String(member->name());
    out->String(member->value());
    if (index.expiring() > 0) out->Varint(static_cast<uint64_t>(member->expires_at_ms()));
  }
}

}  // namespace

std::string PackItem(const TypedKey& key, const CacheMarks& marks) {
  std::string item;
  if (key.type() == KeyType::kNone) return item;
  item.reserve(4 * kVarintBytesMax + key.head.string.text().size());
  ByteWriter out(&item);
  out.Byte(static_cast<uint8_t>(key.type()) | (marks.stale ? kItemStaleBit : 0) |
           (marks.placeholder ? kItemPlaceholderBit : 0) | (key.FirstFieldExpiry() != 0 ? kItemExpiringFieldsBit : 0));
  out.Varint(marks.cas);
  out.Varint(static_cast<uint64_t>(marks.claimed_until_ms));
  out.Varint(marks.flags);
  if (key.type() == KeyType::kString) return item.append(key.head.string.text());
  // The places of a list's next items come from it.
  out.Varint(key.head.newest);
  PackMembers(key.collection->members(), &out);
  return item;
}

void UnpackItem(std::string_view item, const HeadWrite& write, int64_t expires_at_ms, TypedKey* key,
                CacheMarks* marks) {
  ByteReader in(item);
  const uint64_t first = in.VarintUpTo(kItemTypeBits | kItemStaleBit | kItemPlaceholderBit | kItemExpiringFieldsBit);
  const auto type = static_cast<KeyType>(first & kItemTypeBits);
  *marks = {.cas = in.Varint(),
            .claimed_until_ms = static_cast<int64_t>(in.VarintUpTo(INT64_MAX)),
            .flags = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)),
            .stale = (first & kItemStaleBit) != 0,
            .placeholder = (first & kItemPlaceholderBit) != 0};
  const uint64_t newest = IsCollection(type) ? in.VarintUpTo(INT64_MAX / 2) : 0;
  const bool has_expiries = type == KeyType::kHash && (first & kItemExpiringFieldsBit) != 0;
  std::vector<std::tuple<std::string_view, std::string_view, uint64_t>> members;
  while (IsCollection(type) && in.remaining() > 0) {
    members.push_back({in.String(), in.String(), has_expiries ? in.VarintUpTo(INT64_MAX) : 0});
  }
  if (!in.ok() || type == KeyType::kNone || type > KeyType::kStream) return;
  key->Create(write, type, expires_at_ms);
  if (type == KeyType::kString) return key->head.SetText(write, std::string(in.Raw(in.remaining())));
  for (const auto& [name, value, at_ms] : members) {
    key->collection->Set(write, name, PartKind::kValue, value);
    if (at_ms != 0) key->collection->SetExpiry(write, name, static_cast<int64_t>(at_ms));
  }
  key->collection->Keep();
  key->TakeChanges([](PageNumber, TypedRecord&, std::span<const Element::Ptr>) {});
  key->head.newest = std::max(key->head.newest, newest);
}

}  // namespace henge
