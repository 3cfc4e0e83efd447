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
// A string has no expiring fields, so it reuses their bit. Release 0.4 ignores the bit in a string.
constexpr uint8_t kItemWasReadBit = kItemExpiringFieldsBit;
constexpr uint8_t kItemPagedBit = 0x40;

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

// Writes the part of an item that precedes the string or the members. `form` holds extra bits for the first byte.
void PackItemHead(const TypedKey& key, const CacheMarks& marks, uint8_t form, ByteWriter* out) {
  out->Byte(static_cast<uint8_t>(key.type()) | (marks.stale ? kItemStaleBit : 0) |
            (marks.was_read && key.type() == KeyType::kString ? kItemWasReadBit : 0) |
            (marks.placeholder ? kItemPlaceholderBit : 0) | form);
  out->Varint(marks.cas);
  out->Varint(static_cast<uint64_t>(marks.claimed_until_ms));
  out->Varint(marks.flags);
  // A list derives the positions of its next items from the key's newest write timestamp, so that timestamp is stored.
  if (IsCollection(key.type())) out->Varint(key.head.newest);
}

}  // namespace

std::string PackItem(const TypedKey& key, const CacheMarks& marks) {
  std::string item;
  if (key.type() == KeyType::kNone) return item;
  item.reserve(4 * kVarintBytesMax + key.head.string.text().size());
  ByteWriter out(&item);
  PackItemHead(key, marks, key.FirstFieldExpiry() != 0 ? kItemExpiringFieldsBit : 0, &out);
  if (key.type() == KeyType::kString) return item.append(key.head.string.text());
  PackMembers(key.collection->members(), &out);
  return item;
}

std::string PackPagedItem(const TypedKey& key, const CacheMarks& marks) {
  std::string item;
  ByteWriter out(&item);
  PackItemHead(key, marks, kItemPagedBit, &out);
  return item;
}

bool IsPagedItem(std::string_view item) { return (ByteReader(item).Byte() & kItemPagedBit) != 0; }

std::string PackPage(const Collection& collection, PageNumber number) {
  std::string page;
  page.reserve(collection.BytesOf(number));
  ByteWriter out(&page);
  for (const Element::Ptr& member : collection.ElementsOf(number)) {
    out.String(member->name());
    out.String(member->value());
    if (member->type() != KeyType::kHash) continue;
    out.Varint(member->place());
    out.Varint(static_cast<uint64_t>(member->expires_at_ms()));
  }
  return page;
}

bool UnpackPage(std::string_view page, PageNumber number, const HeadWrite& write, TypedKey* key) {
  if (key->collection == nullptr || number > kPagesMax) return false;
  std::vector<Collection::PlainMember> members;
  ByteReader in(page);
  while (in.ok() && in.remaining() > 0) {
    members.push_back({in.String(), in.String()});
    if (key->collection->members().type() != KeyType::kHash) continue;
    members.back().place = in.VarintUpTo(INT64_MAX);
    members.back().expires_at_ms = static_cast<int64_t>(in.VarintUpTo(INT64_MAX));
  }
  if (in.ok()) key->collection->Restore(write, number, members);
  return in.ok();
}

void UnpackItem(std::string_view item, const HeadWrite& write, int64_t expires_at_ms, TypedKey* key,
                CacheMarks* marks) {
  ByteReader in(item);
  const uint64_t first =
      in.VarintUpTo(kItemTypeBits | kItemStaleBit | kItemPlaceholderBit | kItemExpiringFieldsBit | kItemPagedBit);
  const auto type = static_cast<KeyType>(first & kItemTypeBits);
  *marks = {.cas = in.Varint(),
            .claimed_until_ms = static_cast<int64_t>(in.VarintUpTo(INT64_MAX)),
            .flags = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)),
            .stale = (first & kItemStaleBit) != 0,
            .placeholder = (first & kItemPlaceholderBit) != 0,
            .was_read = type == KeyType::kString && (first & kItemWasReadBit) != 0};
  const uint64_t newest = IsCollection(type) ? in.VarintUpTo(INT64_MAX / 2) : 0;
  const bool has_expiries = type == KeyType::kHash && (first & kItemExpiringFieldsBit) != 0;
  std::vector<std::tuple<std::string_view, std::string_view, uint64_t>> members;
  while (IsCollection(type) && in.remaining() > 0) {
    members.push_back({in.String(), in.String(), has_expiries ? in.VarintUpTo(INT64_MAX) : 0});
  }
  if (!in.ok() || type == KeyType::kNone || type > KeyType::kStream) return;
  if (IsPagedItem(item) && (!IsCollection(type) || !members.empty())) return;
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
