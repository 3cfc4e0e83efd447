// The forms in which Redis packs the words of a small collection into one string. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/byte_codec.h"

namespace henge {

enum class Packing : uint8_t { kZiplist, kListpack, kIntset };

// Takes any bytes, and views them. After an error ok() is false, and no word is left.
class PackedWords {
 public:
  PackedWords(Packing packing, std::string_view bytes);

  bool ok() const { return in_.ok(); }
  bool empty() const { return !ok() || in_.remaining() == 0; }
  // An integer becomes its digits.
  std::string Take();
  int64_t TakeInteger();

 private:
  std::string TakeOfZiplist();
  std::string TakeOfListpack();

  const Packing packing_;
  ByteReader in_;
  size_t integer_bytes_ = 0;  // of an intset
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
