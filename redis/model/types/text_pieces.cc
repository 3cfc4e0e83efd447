#include "redis/model/types/text_pieces.h"

#include <algorithm>
#include <cstdint>
#include <memory>

namespace henge {
namespace {

constexpr size_t kPieceNameBytes = 3;

// Encodes the number as big-endian, so that names sort like their numbers.
std::string NameOfPiece(size_t number) {
  return {static_cast<char>(number >> 16), static_cast<char>(number >> 8), static_cast<char>(number)};
}

size_t OffsetOfPiece(const Element& piece) {
  size_t number = 0;
  for (const char byte : piece.name().substr(0, kPieceNameBytes)) number = number << 8 | static_cast<uint8_t>(byte);
  return number * kPieceBytes;
}

// Copies the bytes that `part` and `into` have in common, given their offsets in the string.
void CopyOverlap(std::string_view part, size_t part_offset, size_t into_offset, std::string* into) {
  const size_t first = std::max(part_offset, into_offset);
  const size_t end = std::min(part_offset + part.size(), into_offset + into->size());
  if (first < end) part.copy(into->data() + (first - into_offset), end - first, first - part_offset);
}

// Moves all but the string's first piece out of the key's main record. That record must be short, because it is
// replicated along with every write of any piece.
void TruncateHead(const HeadWrite& write, TypedKey* key) {
  const std::string_view text = key->head.string.text();
  if (text.size() <= kPieceBytes) return;
  for (size_t offset = kPieceBytes; offset < text.size(); offset += kPieceBytes) {
    const std::string name = NameOfPiece(offset / kPieceBytes);
    const std::string_view bytes = text.substr(offset, kPieceBytes);
    const bool is_implied =
        offset + kPieceBytes < text.size() && bytes.find_first_not_of('\0') == std::string_view::npos;
    if (is_implied || key->collection->members().Find(name) != nullptr) continue;
    key->collection->SetPiece(write, name, bytes, /*only_sets_bits=*/true);
  }
  key->head.Raise(write, PartKind::kBits, std::string(text.substr(0, kPieceBytes)));
}

}  // namespace

bool HasPieces(const TypedKey& key) {
  if (key.collection == nullptr) return false;
  const MemberIndex& members = key.collection->members();
  return members.type() == KeyType::kString && !members.empty();
}

size_t SizeOfText(const TypedKey& key) {
  const size_t in_head = key.head.string.text().size();
  if (!HasPieces(key)) return in_head;
  const MemberIndex& pieces = key.collection->members();
  const Element& last = pieces.At(pieces.size() - 1);
  return std::max(in_head, OffsetOfPiece(last) + last.value().size());
}

std::string ReadOfText(const TypedKey& key, size_t offset, size_t size) {
  std::string bytes(size, '\0');
  CopyOverlap(key.head.string.text(), 0, offset, &bytes);
  if (!HasPieces(key)) return bytes;
  const MemberIndex& pieces = key.collection->members();
  pieces.Walk(pieces.CountBelow(NameOfPiece(offset / kPieceBytes)), /*backwards=*/false, [&](const Element& piece) {
    CopyOverlap(piece.value(), OffsetOfPiece(piece), offset, &bytes);
    return OffsetOfPiece(piece) + kPieceBytes < offset + size;
  });
  return bytes;
}

void WriteInPieces(const HeadWrite& write, size_t offset, std::string_view bytes, bool only_sets_bits, TypedKey* key) {
  if (key->collection == nullptr) key->collection = std::make_unique<Collection>(key);
  key->collection->SetType(KeyType::kString);
  TruncateHead(write, key);
  const size_t end = offset + bytes.size();
  const size_t size = std::max(SizeOfText(*key), end);
  for (size_t first = offset - offset % kPieceBytes; first < end; first += kPieceBytes) {
    std::string piece = ReadOfText(*key, first, std::min(kPieceBytes, size - first));
    CopyOverlap(bytes, offset, first, &piece);
    if (first > 0) {
      key->collection->SetPiece(write, NameOfPiece(first / kPieceBytes), piece, only_sets_bits);
    } else if (only_sets_bits) {
      key->head.Raise(write, PartKind::kBits, std::move(piece));
    } else {
      key->head.Overwrite(write, std::move(piece));
    }
  }
}

}  // namespace henge
