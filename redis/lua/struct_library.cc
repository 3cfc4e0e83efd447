// The Lua library struct, which packs values like a C struct, by a format such as ">I2c0".
#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "redis/lua/libraries.h"
#include "redis/lua/packed_bytes.h"

namespace henge {
namespace {

constexpr int kStructIntegerBytes = 32;

struct StructItem {
  enum class Kind { kSigned, kUnsigned, kFloat, kPadding, kChars, kZeroEnded } kind;
  size_t size;
  size_t padding = 0;  // The bytes before the item that align it.
};

// Parses the format string in Lua argument 1.
class StructFormat {
 public:
  explicit StructFormat(lua_State* lua) : lua_(lua), next_(luaL_checkstring(lua, 1)) {}

  std::endian order() const { return order_; }

  // Returns the next item, aligned to follow `offset` bytes, or nullopt at the end of the format.
  std::optional<StructItem> Next(size_t offset) {
    while (*next_ != '\0') {
      LuaSandbox::Spend(lua_, kStepsOfLuaValue);
      const char letter = *next_++;
      if (letter == '<' || letter == '>') {
        order_ = letter == '<' ? std::endian::little : std::endian::big;
      } else if (letter == '!') {
        alignment_ = TakeNumber(alignof(double));
        if (!std::has_single_bit(alignment_))
          luaL_error(lua_, "alignment %d is not a power of 2", static_cast<int>(alignment_));
      } else if (letter != ' ') {
        StructItem item = TakeItem(letter);
        const size_t unit = item.kind == StructItem::Kind::kChars ? 1 : std::clamp<size_t>(item.size, 1, alignment_);
        item.padding = (unit - offset % unit) % unit;
        return item;
      }
    }
    return std::nullopt;
  }

 private:
  size_t TakeNumber(size_t otherwise) {
    if (!absl::ascii_isdigit(*next_)) return otherwise;
    size_t number = 0;
    for (; absl::ascii_isdigit(*next_); LuaSandbox::Spend(lua_, 1)) {
      number = 10 * number + (*next_++ - '0');
      if (number > INT32_MAX) luaL_error(lua_, "integral size overflow");
    }
    return number;
  }

  StructItem TakeItem(char letter) {
    using Kind = StructItem::Kind;
    const Kind integer = absl::ascii_islower(letter) ? Kind::kSigned : Kind::kUnsigned;
    if (letter == 'b' || letter == 'B') return {integer, 1};
    if (letter == 'h' || letter == 'H') return {integer, 2};
    if (letter == 'l' || letter == 'L' || letter == 'T') return {integer, 8};
    if (letter == 'f') return {Kind::kFloat, 4};
    if (letter == 'd') return {Kind::kFloat, 8};
    if (letter == 'x') return {Kind::kPadding, 1};
    if (letter == 'c') return {Kind::kChars, TakeNumber(1)};
    if (letter == 's') return {Kind::kZeroEnded, 0};
    if (letter != 'i' && letter != 'I')
      luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", letter));
    const size_t size = TakeNumber(4);
    if (size > kStructIntegerBytes) {
      luaL_error(lua_, "integral size %d is larger than limit of %d", static_cast<int>(size), kStructIntegerBytes);
    }
    return {integer, size};
  }

  lua_State* lua_;
  const char* next_;
  std::endian order_ = std::endian::native;
  size_t alignment_ = 1;
};

int LuaStructPack(lua_State* lua) {
  using Kind = StructItem::Kind;
  StructFormat format(lua);
  LuaPacker out(lua);
  int argument = 1;
  while (const std::optional<StructItem> item = format.Next(out.size())) {
    out.AddInteger(0, item->padding);
    if (item->kind == Kind::kPadding) {
      out.AddInteger(0, 1);
    } else if (item->kind == Kind::kFloat) {
      out.AddFloat(luaL_checknumber(lua, ++argument), item->size, format.order());
    } else if (item->kind == Kind::kSigned || item->kind == Kind::kUnsigned) {
      const lua_Number number = luaL_checknumber(lua, ++argument);
      out.AddInteger(TruncateLuaNumber(number >= 0x1p63 ? number - 0x1p64 : number), item->size, format.order());
    } else {
      const std::string_view text = LuaText(lua, ++argument);
      luaL_argcheck(lua, text.size() >= item->size, argument, "string too short");
      out.Add(item->size == 0 ? text : text.substr(0, item->size));
      if (item->kind == Kind::kZeroEnded) out.AddInteger(0, 1);
    }
  }
  return out.Push();
}

constexpr int kStructUnpackArguments = 3;

// Pushes the item with which `rest` begins, and returns its size.
size_t UnpackStructItem(lua_State* lua, StructItem item, std::endian order, std::string_view rest) {
  using Kind = StructItem::Kind;
  if (item.kind == Kind::kZeroEnded) {
    const size_t size = rest.find('\0');
    if (size == std::string_view::npos) luaL_error(lua, "unfinished string in data");
    PushLuaText(lua, rest.substr(0, size));
    return size + 1;
  }
  if (item.kind == Kind::kChars && item.size == 0) {
    if (lua_gettop(lua) == kStructUnpackArguments || lua_isnumber(lua, -1) == 0)
      luaL_error(lua, "format 'c0' needs a previous size");
    item.size = TruncateLuaNumber(lua_tonumber(lua, -1));
    lua_pop(lua, 1);
  }
  luaL_argcheck(lua, item.size <= rest.size(), 2, "data string too short");
  const std::string_view bytes = rest.substr(0, item.size);
  if (item.kind == Kind::kChars) PushLuaText(lua, bytes);
  if (item.kind == Kind::kFloat) lua_pushnumber(lua, UnpackFloat(bytes, order));
  if (item.kind == Kind::kSigned) lua_pushnumber(lua, static_cast<lua_Number>(UnpackSigned(bytes, order)));
  if (item.kind == Kind::kUnsigned) lua_pushnumber(lua, static_cast<lua_Number>(UnpackUnsigned(bytes, order)));
  return item.size;
}

int LuaStructUnpack(lua_State* lua) {
  StructFormat format(lua);
  const std::string_view data = LuaText(lua, 2);
  const lua_Integer first = luaL_optinteger(lua, 3, 1);
  luaL_argcheck(lua, first >= 1, 3, "offset must be 1 or greater");
  lua_settop(lua, kStructUnpackArguments);
  size_t at = first - 1;
  while (const std::optional<StructItem> item = format.Next(at)) {
    at += item->padding;
    luaL_argcheck(lua, at <= data.size(), 2, "data string too short");
    luaL_checkstack(lua, 2, "too many results");
    at += UnpackStructItem(lua, *item, format.order(), data.substr(at));
  }
  lua_pushinteger(lua, at + 1);
  return lua_gettop(lua) - kStructUnpackArguments;
}

int LuaStructSize(lua_State* lua) {
  StructFormat format(lua);
  size_t size = 0;
  while (const std::optional<StructItem> item = format.Next(size)) {
    luaL_argcheck(lua, item->kind != StructItem::Kind::kZeroEnded, 1, "option 's' has no fixed size");
    luaL_argcheck(lua, item->kind != StructItem::Kind::kChars || item->size > 0, 1, "option 'c0' has no fixed size");
    size += item->padding + item->size;
  }
  lua_pushinteger(lua, size);
  return 1;
}

constexpr luaL_Reg kStructFunctions[] = {
    {"pack", LuaStructPack}, {"unpack", LuaStructUnpack}, {"size", LuaStructSize}, {}};

}  // namespace

void PushStructLibrary(lua_State* lua) {
  lua_newtable(lua);
  luaL_register(lua, nullptr, kStructFunctions);
}

}  // namespace henge
