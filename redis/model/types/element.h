// An element is one member of a collection in memory. Its name, its value and its cell's parts share one allocation.
//
// An element is immutable. Its page owns it, and indexes point to it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "redis/model/types/typed_value.h"

namespace henge {

struct Cell;

// The number of one of the records that hold a collection. The key's main record (the head) is page 0.
using PageNumber = uint32_t;

class Element {
 public:
  struct Deleter {
    void operator()(Element* element) const { ::operator delete(element); }
  };
  using Ptr = std::unique_ptr<Element, Deleter>;

  // Makes an element from `cell`, which must have a part and an up-to-date text. `page` is at most kPagesMax.
  static Ptr Make(KeyType type, std::string_view name, const Cell& cell, PageNumber page);

  Element(const Element&) = delete;
  Element& operator=(const Element&) = delete;

  KeyType type() const { return static_cast<KeyType>(type_); }
  std::string_view name() const { return {tail(), name_bytes_}; }
  std::string_view value() const { return {tail() + name_bytes_, value_bytes_}; }
  // Returns the value as a decimal number, or 0 if it is not one.
  double score() const;
  // Returns the position of a hash's field in the order of creation.
  uint64_t place() const;
  // Returns when a hash's field expires, in Unix time; 0 = never.
  int64_t expires_at_ms() const;
  PageNumber page() const { return page_; }

  // Fills `cell->parts`. It doesn't compute the cell's text.
  void Unpack(Cell* cell) const;
  // Returns an estimate of the element's size in a record.
  size_t bytes() const { return size_t{name_bytes_} + value_bytes_ + parts_bytes_ + expires_ * sizeof(int64_t); }
  bool IsEqualTo(const Element& other) const {
    return name() == other.name() && value() == other.value() && parts() == other.parts() && page_ == other.page_ &&
           type_ == other.type_ && expires_at_ms() == other.expires_at_ms();
  }

 private:
  Element() = default;
  const char* tail() const { return reinterpret_cast<const char*>(this + 1); }
  std::string_view parts() const { return {tail() + name_bytes_ + value_bytes_, parts_bytes_}; }

  uint32_t name_bytes_ = 0;
  uint32_t value_bytes_ = 0;
  uint32_t parts_bytes_ = 0;
  uint32_t page_ : 24 = 0;
  uint32_t type_ : 7 = 0;
  uint32_t expires_ : 1 = 0;  // If set, the expiry time follows the parts in the allocation.
};

}  // namespace henge
