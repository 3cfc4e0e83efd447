// The Lua library cmsgpack: MessagePack without extension types.
#include <algorithm>
#include <cmath>

#include "redis/lua/libraries.h"
#include "redis/lua/packed_bytes.h"

namespace henge {
namespace {

// As in Redis, a table nested deeper than this is packed as nil. So a table that contains itself causes no endless
// recursion.
constexpr int kPackDepthMax = 16;
constexpr int kUnpackDepthMax = 1000;

// The first byte of each kind of value. The tags of a type's wider forms follow its first tag, and each form is twice
// as wide as the one before.
enum MsgpackTag : uint8_t {
  kTagFixMap = 0x80,
  kTagFixArray = 0x90,
  kTagFixString = 0xa0,
  kTagNil = 0xc0,
  kTagFalse = 0xc2,
  kTagTrue = 0xc3,
  kTagBinary8 = 0xc4,
  kTagFloat32 = 0xca,
  kTagUnsigned8 = 0xcc,
  kTagSigned8 = 0xd0,
  kTagString8 = 0xd9,
  kTagArray16 = 0xdc,
  kTagMap16 = 0xde,
  kTagFixNegative = 0xe0,
};

// Packs `value` in the narrowest form that holds `bits` bits. `tag` is the type's first form, which has `size` bytes.
void PackNarrowest(uint64_t value, size_t bits, int tag, size_t size, LuaPacker& out) {
  for (; 8 * size < bits; size *= 2) ++tag;
  out.AddInteger(tag, 1);
  out.AddInteger(value, size);
}

void PackMsgpackNumber(lua_Number number, LuaPacker& out) {
  const int64_t whole = TruncateLuaNumber(number);
  const auto bits = static_cast<uint64_t>(whole);
  if (static_cast<lua_Number>(whole) != number) {
    const bool narrow = static_cast<float>(number) == number;
    out.AddInteger(kTagFloat32 + (narrow ? 0 : 1), 1);
    return out.AddFloat(number, narrow ? 4 : 8);
  }
  if (whole >= -32 && whole < 128) return out.AddInteger(bits, 1);
  if (whole > 0) return PackNarrowest(bits, std::bit_width(bits), kTagUnsigned8, 1, out);
  PackNarrowest(bits, std::bit_width(~bits) + 1, kTagSigned8, 1, out);
}

void PackMsgpack(lua_State* lua, int index, int depth, LuaPacker& out);

// Packs a table as an array if its keys are exactly 1 to n, and otherwise as a map.
void PackMsgpackTable(lua_State* lua, int table, int depth, LuaPacker& out) {
  luaL_checkstack(lua, 4, "in cmsgpack.pack");
  uint32_t count = 0;
  lua_Number greatest = 0;
  for (lua_pushnil(lua); lua_next(lua, table) != 0; lua_pop(lua, 1), ++count) {
    const lua_Number key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
    greatest = key >= 1 && key == std::floor(key) ? std::max(greatest, key) : HUGE_VAL;
  }
  LuaSandbox::Spend(lua, kStepsOfLuaValue * count);
  const bool array = greatest == count;
  if (count < 16) {
    out.AddInteger((array ? kTagFixArray : kTagFixMap) + count, 1);
  } else {
    PackNarrowest(count, std::bit_width(count), array ? kTagArray16 : kTagMap16, 2, out);
  }
  const int top = lua_gettop(lua);
  if (array) {
    for (uint32_t i = 1; i <= count; lua_pop(lua, 1), ++i) {
      lua_rawgeti(lua, table, static_cast<int>(i));
      PackMsgpack(lua, top + 1, depth + 1, out);
    }
    return;
  }
  for (lua_pushnil(lua); lua_next(lua, table) != 0; lua_pop(lua, 1)) {
    PackMsgpack(lua, top + 1, depth + 1, out);
    PackMsgpack(lua, top + 2, depth + 1, out);
  }
}

void PackMsgpack(lua_State* lua, int index, int depth, LuaPacker& out) {
  const int type = lua_type(lua, index);
  if (type == LUA_TNUMBER) return PackMsgpackNumber(lua_tonumber(lua, index), out);
  if (type == LUA_TBOOLEAN) return out.AddInteger(lua_toboolean(lua, index) != 0 ? kTagTrue : kTagFalse, 1);
  if (type == LUA_TTABLE && depth < kPackDepthMax) return PackMsgpackTable(lua, index, depth, out);
  if (type != LUA_TSTRING) return out.AddInteger(kTagNil, 1);
  const std::string_view text = LuaText(lua, index);
  if (text.size() < 32) {
    out.AddInteger(kTagFixString + text.size(), 1);
  } else {
    PackNarrowest(text.size(), std::bit_width(text.size()), kTagString8, 1, out);
  }
  out.Add(text);
}

int LuaMsgpackPack(lua_State* lua) {
  const int count = lua_gettop(lua);
  luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
  LuaPacker out(lua);
  for (int i = 1; i <= count; ++i) PackMsgpack(lua, i, 0, out);
  return out.Push();
}

class MsgpackReader {
 public:
  MsgpackReader(lua_State* lua, std::string_view bytes) : lua_(lua), rest_(bytes) {}

  size_t left() const { return rest_.size(); }

  void PushValue(int depth) {
    if (depth > kUnpackDepthMax) luaL_error(lua_, "Input is nested too deeply.");
    luaL_checkstack(lua_, 3, "too many return values at once; use unpack_one or unpack_limit instead.");
    LuaSandbox::Spend(lua_, kStepsOfLuaValue);
    const int tag = static_cast<uint8_t>(Take(1)[0]);
    if (tag < kTagFixMap || tag >= kTagFixNegative) return lua_pushinteger(lua_, tag < kTagFixMap ? tag : tag - 256);
    if (tag < kTagFixString) return PushTable(tag % 16, tag < kTagFixArray, depth);
    if (tag < kTagNil) return PushLuaText(lua_, Take(tag - kTagFixString));
    if (tag == kTagNil) return lua_pushnil(lua_);
    if (tag == kTagFalse || tag == kTagTrue) return lua_pushboolean(lua_, tag == kTagTrue);

    std::string_view bytes;
    const auto takes = [&](int first, int forms, size_t size) {
      if (tag < first || tag >= first + forms) return false;
      bytes = Take(size << (tag - first));
      return true;
    };
    if (takes(kTagFloat32, 2, 4)) return lua_pushnumber(lua_, UnpackFloat(bytes));
    if (takes(kTagUnsigned8, 4, 1)) return lua_pushnumber(lua_, static_cast<lua_Number>(UnpackUnsigned(bytes)));
    if (takes(kTagSigned8, 4, 1)) return lua_pushnumber(lua_, static_cast<lua_Number>(UnpackSigned(bytes)));
    if (takes(kTagString8, 3, 1) || takes(kTagBinary8, 3, 1)) return PushLuaText(lua_, Take(UnpackUnsigned(bytes)));
    if (takes(kTagArray16, 2, 2) || takes(kTagMap16, 2, 2))
      return PushTable(UnpackUnsigned(bytes), tag >= kTagMap16, depth);
    luaL_error(lua_, "Bad data format in input.");
  }

 private:
  std::string_view Take(size_t size) {
    if (size > rest_.size()) luaL_error(lua_, "Missing bytes in input.");
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return bytes;
  }

  void PushTable(uint64_t count, bool map, int depth) {
    lua_newtable(lua_);
    for (uint64_t i = 1; i <= count; ++i) {
      map ? PushValue(depth + 1) : lua_pushinteger(lua_, static_cast<lua_Integer>(i));
      PushValue(depth + 1);
      lua_rawset(lua_, -3);
    }
  }

  lua_State* lua_;
  std::string_view rest_;
};

// Pushes the offset of the unread bytes (-1 at the end), and then up to `limit` values. If `limit` and `offset` are
// both 0, pushes all values and no offset.
int UnpackMsgpack(lua_State* lua, int limit, int offset) {
  const std::string_view bytes = LuaText(lua, 1);
  const int size = static_cast<int>(bytes.size());
  if (limit < 0 || offset < 0)
    return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.", offset, limit);
  if (offset > size) return luaL_error(lua, "Start offset %d greater than input length %d.", offset, size);
  const bool all = limit == 0 && offset == 0;
  MsgpackReader reader(lua, bytes.substr(offset));
  int count = 0;
  for (; reader.left() > 0 && (all || count < limit); ++count) reader.PushValue(0);
  if (all) return count;
  lua_pushinteger(lua, reader.left() == 0 ? -1 : size - static_cast<int>(reader.left()));
  lua_insert(lua, -count - 1);
  return count + 1;
}

int LuaMsgpackUnpack(lua_State* lua) { return UnpackMsgpack(lua, 0, 0); }
int LuaMsgpackUnpackOne(lua_State* lua) { return UnpackMsgpack(lua, 1, luaL_optint(lua, 2, 0)); }
int LuaMsgpackUnpackLimit(lua_State* lua) { return UnpackMsgpack(lua, luaL_checkint(lua, 2), luaL_optint(lua, 3, 0)); }

constexpr luaL_Reg kMsgpackFunctions[] = {{"pack", LuaMsgpackPack},
                                          {"unpack", LuaMsgpackUnpack},
                                          {"unpack_one", LuaMsgpackUnpackOne},
                                          {"unpack_limit", LuaMsgpackUnpackLimit},
                                          {}};

}  // namespace

void PushMsgpackLibrary(lua_State* lua) {
  lua_newtable(lua);
  luaL_register(lua, nullptr, kMsgpackFunctions);
}

}  // namespace henge
