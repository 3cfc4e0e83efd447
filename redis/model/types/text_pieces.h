// Stores a long string in pieces, so that a change of a few bits writes only one page
// (docs/internals/design/0072-collections.md).
//
// These functions do no I/O. The key's main record holds the first piece. Each further piece is a member of the key's
// collection, named by its number. Bytes that no piece covers are zeros. The key must be a string, and all its pages
// must have been read.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "redis/model/types/typed_key.h"

namespace henge {

inline constexpr size_t kPieceBytes = 4096;

bool HasPieces(const TypedKey& key);
size_t SizeOfText(const TypedKey& key);
// Returns `size` bytes of the string from `offset` on. Bytes beyond the string's end read as zeros.
std::string ReadOfText(const TypedKey& key, size_t offset, size_t size);

// Writes `bytes` at `offset`, and lengthens the string if needed. Pass `only_sets_bits` if the write clears no bit.
void WriteInPieces(const HeadWrite& write, size_t offset, std::string_view bytes, bool only_sets_bits, TypedKey* key);

}  // namespace henge
