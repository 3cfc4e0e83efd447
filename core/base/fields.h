// Encodes and decodes a message struct from a single list of its fields (docs/internals/FORMAT.md). Does no I/O.
//
//   static auto Fields(auto& m) { return field::List(field::Fixed(m.cluster), field::UpTo(m.key, kKeyBytesMax)); }
//
// The encoding is these fields in order. If all fields have their default form, std::tie can replace field::List.
// Numbers, ids and enums are varints. A string or a list is preceded by its length, a variant by its index, and an
// optional by a flag. An enum in its default form needs a value kLast. Decoding fails for a struct whose method
// IsWellFormed() returns false. For any other form, specialise FieldCodec.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/message_version.h"

namespace henge {

inline constexpr size_t kFieldItemsMax = size_t{1} << 22;

template <class T>
struct FieldCodec;

template <class... T>
void WriteFields([[maybe_unused]] ByteWriter* out, const T&... values) {
  (FieldCodec<T>::Write(values, out), ...);
}
template <class... T>
void ReadFields([[maybe_unused]] ByteReader* in, T&... values) {
  (FieldCodec<T>::Read(in, values), ...);
}

template <class T>
struct FieldCodec {
  static void Write(const T& value, ByteWriter* out) {
    if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      out->Varint(static_cast<uint64_t>(value));
    } else if constexpr (requires { T::Fields(value); }) {
      std::apply([out](const auto&... fields) { WriteFields(out, fields...); }, T::Fields(value));
    } else {
      value.Write(out);
    }
  }
  static void Read(ByteReader* in, T& value) {
    if constexpr (std::is_enum_v<T>) {
      value = static_cast<T>(in->VarintUpTo(static_cast<uint64_t>(T::kLast)));
    } else if constexpr (std::is_integral_v<T>) {
      value = static_cast<T>(in->VarintUpTo(static_cast<uint64_t>(std::numeric_limits<T>::max())));
    } else if constexpr (requires { T::Fields(value); }) {
      auto list = T::Fields(value);
      std::apply([in](auto&... fields) { ReadFields(in, fields...); }, list);
      if constexpr (requires { value.IsWellFormed(); }) {
        if (in->ok() && !value.IsWellFormed()) in->Fail();
      }
    } else {
      value.ReadInPlace(in);
    }
  }
};

// Wrappers that give a field a special encoding. Each refers to its field, which is const during encoding.
namespace field {

template <class... T>
std::tuple<T...> List(T&&... fields) {
  return {std::forward<T>(fields)...};
}

// Encodes a number or an id in eight bytes.
template <class T>
struct Fixed {
  explicit Fixed(T& number) : value(number) {}
  void Write(ByteWriter* out) const {
    if constexpr (std::is_integral_v<T>) {
      out->Fixed64(value);
    } else {
      out->Fixed64(value.value());
    }
  }
  void ReadInPlace(ByteReader* in) const { value = static_cast<T>(in->Fixed64()); }

  T& value;
};

// Limits a number's value, or the length of a string or a list. Decoding fails above the limit.
template <class T>
struct UpTo {
  UpTo(T& bounded, uint64_t bound) : value(bounded), max(bound) {}
  void Write(ByteWriter* out) const { WriteFields(out, value); }
  void ReadInPlace(ByteReader* in) const {
    if (ByteReader ahead = *in; ahead.Varint() > max) return in->Fail();
    ReadFields(in, value);
  }

  T& value;
  uint64_t max;
};

// Encodes an enum by an explicit range of values. Use it if the enum has no kLast, or no zero.
template <class T>
struct Between {
  Between(T& one, std::remove_const_t<T> lowest, std::remove_const_t<T> highest)
      : value(one), first(lowest), last(highest) {}
  void Write(ByteWriter* out) const { WriteFields(out, value); }
  void ReadInPlace(ByteReader* in) const {
    value = static_cast<T>(in->VarintUpTo(static_cast<uint64_t>(last)));
    if (value < first) in->Fail();
  }

  T& value;
  T first;
  T last;
};

// Encodes a field only if an earlier field has the `wanted` value.
template <class Tag, class T>
struct OnlyIf {
  OnlyIf(const Tag& earlier, Tag wanted, T& dependent) : tag(earlier), present_at(wanted), value(dependent) {}
  void Write(ByteWriter* out) const {
    if (tag == present_at) WriteFields(out, value);
  }
  void ReadInPlace(ByteReader* in) const {
    if (tag == present_at) ReadFields(in, value);
  }

  const Tag& tag;
  Tag present_at;
  T& value;
};

// Encodes a message's last field, a string or a list, only if it isn't empty. A later release can thus append a field
// to an existing message, and older nodes can decode the message while that field is empty.
template <class T>
struct LastIfAny {
  explicit LastIfAny(T& last) : value(last) {}
  void Write(ByteWriter* out) const {
    if (!value.empty()) WriteFields(out, value);
  }
  void ReadInPlace(ByteReader* in) const {
    if (in->remaining() == 0) return;
    ReadFields(in, value);
    if (value.empty()) in->Fail();
  }

  T& value;
};

}  // namespace field

template <class Tag, class Rep>
struct FieldCodec<StrongId<Tag, Rep>> {
  using Id = StrongId<Tag, Rep>;
  static constexpr uint64_t kMax =
      std::is_same_v<Id, PartitionId> ? uint64_t{kPartitionCount - 1} : uint64_t{std::numeric_limits<Rep>::max()};

  static void Write(Id id, ByteWriter* out) { out->Varint(id.value()); }
  static void Read(ByteReader* in, Id& id) { id = Id(static_cast<Rep>(in->VarintUpTo(kMax))); }
};

template <>
struct FieldCodec<std::string> {
  static void Write(const std::string& text, ByteWriter* out) { out->String(text); }
  static void Read(ByteReader* in, std::string& text) { text = in->String(); }
};

template <class T>
struct FieldCodec<std::vector<T>> {
  static void Write(const std::vector<T>& list, ByteWriter* out) {
    out->Varint(list.size());
    for (const T& item : list) WriteFields(out, item);
  }
  static void Read(ByteReader* in, std::vector<T>& list) {
    for (size_t left = in->VarintUpTo(kFieldItemsMax); left > 0 && in->ok(); --left)
      ReadFields(in, list.emplace_back());
  }
};

template <class T>
struct FieldCodec<std::optional<T>> {
  static void Write(const std::optional<T>& one, ByteWriter* out) {
    WriteFields(out, one.has_value());
    if (one.has_value()) WriteFields(out, *one);
  }
  static void Read(ByteReader* in, std::optional<T>& one) {
    if (in->VarintUpTo(1) == 1) ReadFields(in, one.emplace());
  }
};

template <class... T>
struct FieldCodec<std::variant<T...>> {
  static void Write(const std::variant<T...>& one, ByteWriter* out) {
    out->Varint(one.index());
    std::visit([out](const auto& value) { WriteFields(out, value); }, one);
  }
  static void Read(ByteReader* in, std::variant<T...>& one) {
    const uint64_t wanted = in->VarintUpTo(sizeof...(T) - 1);
    uint64_t index = 0;
    ((index++ == wanted ? ReadFields(in, one.template emplace<T>()) : void()), ...);
  }
};

// Encodes `values` in order. The first value is usually the message's version.
template <class... T>
std::string EncodeMessage(const T&... values) {
  std::string bytes;
  ByteWriter out(&bytes);
  WriteFields(&out, values...);
  return bytes;
}

// Decodes `bytes` as exactly one T, or returns INVALID_ARGUMENT. `what` names the type in errors: "a gossip message".
template <class T>
absl::StatusOr<T> DecodeMessage(std::string_view bytes, const char* what) {
  ByteReader in(bytes);
  T message;
  ReadFields(&in, message);
  if (!in.AtEnd()) return CorruptMessage(what);
  return message;
}

// Checks the leading version byte, and then decodes the rest as exactly one T.
template <class T>
absl::StatusOr<T> DecodeMessage(std::string_view bytes, uint8_t version, const char* what) {
  ByteReader in(bytes);
  if (absl::Status known = ReadMessageVersion(in, version, what); !known.ok()) return known;
  return DecodeMessage<T>(in.Raw(in.remaining()), what);
}

}  // namespace henge
