// A string in pieces, so that a change of a few bits writes only one page (docs/internals/design/0072-collections.md).
//
// Pure. The head holds the string's first piece. Each other one is a member of the key's collection, named by its
// number. Bytes that no piece has are zeros. All functions need a string with a complete collection, or with none.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "redis/model/types/typed_key.h"

namespace henge {

inline constexpr size_t kPieceBytes = 4096;

bool HasPieces(const TypedKey& key);
size_t SizeOfText(const TypedKey& key);
// Zeros stand for the bytes beyond its end.
std::string ReadOfText(const TypedKey& key, size_t offset, size_t size);

// Lengthens the string as far as needed. With `only_sets_bits`, `bytes` have all bits that they replace.
void WriteInPieces(const HeadWrite& write, size_t offset, std::string_view bytes, bool only_sets_bits, TypedKey* key);

}  // namespace henge
