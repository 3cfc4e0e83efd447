// Reads and writes the encodings in which Redis packs the words (strings or integers) of a small collection into one
// string. Does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/byte_codec.h"

namespace henge {

enum class Packing : uint8_t { kZiplist, kListpack, kIntset };

// Reads the words from `bytes`, which may be malformed and must outlive the reader. After an error, ok() is false and
// empty() is true.
class PackedWords {
 public:
  PackedWords(Packing packing, std::string_view bytes);

  bool ok() const { return in_.ok(); }
  bool empty() const { return !ok() || in_.remaining() == 0; }
  // Returns the next word. A packed integer is returned as its decimal digits.
  std::string Take();
  int64_t TakeInteger();

 private:
  std::string TakeOfZiplist();
  std::string TakeOfListpack();

  const Packing packing_;
  ByteReader in_;
  size_t integer_bytes_ = 0;  // The width of each integer in an intset.
};

class ListpackWriter {
 public:
  void AddText(std::string_view text);
  void AddInteger(int64_t number);
  void Add(const ListpackWriter& more);
  size_t bytes() const { return entries_.size(); }
  std::string Finish() const;

 private:
  void EndEntry(size_t begin);

  std::string entries_;
  size_t count_ = 0;
};

}  // namespace henge
