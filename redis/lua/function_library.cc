#include "redis/lua/function_library.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "redis/lua/libraries.h"
#include "redis/lua/lua_replies.h"
#include "redis/lua/sandbox.h"
#include "redis/lua/script_text.h"

namespace henge {
namespace {

constexpr char kBadFunctionName[] =
    "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";
constexpr std::string_view kFunctionFlags[] = {"no-writes", "allow-oom", "allow-stale", "no-cluster",
                                               "allow-cross-slot-keys"};
constexpr size_t kFunctionNameBytesMax = 1024;
constexpr size_t kFunctionsOfLibraryMax = 1024;
constexpr size_t kDescriptionBytesMax = 4096;

// The positions of register_function's arguments on Lua's stack, after SortFunctionArguments.
enum FunctionArgument : uint8_t { kFunctionName = 1, kFunctionCallback, kFunctionDescription, kFunctionFlagList };

bool IsFunctionName(std::string_view name) {
  return !name.empty() && name.size() <= kFunctionNameBytesMax && std::ranges::all_of(name, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_';
  });
}

bool AreEqualNames(std::string_view a, std::string_view b) { return absl::EqualsIgnoreCase(AbslText(a), AbslText(b)); }

// Unpacks register_function's only argument, a table of named arguments, onto Lua's stack. Returns the text of an
// error, or null on success, as do the next three functions.
const char* SortNamedArguments(lua_State* lua) {
  constexpr std::string_view kNames[] = {"function_name", "callback", "description", "flags"};
  lua_settop(lua, kFunctionFlagList);
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  lua_replace(lua, 1);
  for (lua_pushnil(lua); lua_next(lua, kFunctionFlagList + 1) != 0;) {
    if (lua_type(lua, -2) != LUA_TSTRING)
      return "ERR named argument key given to redis.register_function is not a string";
    const std::string_view key = LuaText(lua, -2);
    const auto* const name =
        std::ranges::find_if(kNames, [key](std::string_view one) { return AreEqualNames(one, key); });
    if (name == std::end(kNames)) return "ERR unknown argument given to redis.register_function";
    lua_replace(lua, static_cast<int>(name - kNames) + 1);
  }
  if (lua_isnil(lua, kFunctionName)) return "ERR redis.register_function must get a function name argument";
  if (lua_isnil(lua, kFunctionCallback)) return "ERR redis.register_function must get a callback argument";
  if (lua_isstring(lua, kFunctionName) == 0) {
    return "ERR function_name argument given to redis.register_function must be a string";
  }
  if (!lua_isfunction(lua, kFunctionCallback)) {
    return "ERR callback argument given to redis.register_function must be a function";
  }
  if (!lua_isnil(lua, kFunctionDescription) && lua_isstring(lua, kFunctionDescription) == 0) {
    return "ERR description argument given to redis.register_function must be a string";
  }
  if (lua_isnil(lua, kFunctionFlagList) || lua_istable(lua, kFunctionFlagList)) return nullptr;
  return "ERR flags argument to redis.register_function must be a table representing function flags";
}

const char* SortFunctionArguments(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count < 1 || count > 2) return "ERR wrong number of arguments to redis.register_function";
  if (count == 1 && lua_istable(lua, 1)) return SortNamedArguments(lua);
  if (count == 1) {
    return "ERR calling redis.register_function with a single argument is only applicable to Lua table (representing "
           "named arguments).";
  }
  if (lua_isstring(lua, kFunctionName) == 0) return "ERR first argument to redis.register_function must be a string";
  if (!lua_isfunction(lua, kFunctionCallback))
    return "ERR second argument to redis.register_function must be a function";
  lua_settop(lua, kFunctionFlagList);
  return nullptr;
}

const char* ReadFunctionFlags(lua_State* lua, LibraryFunction* function) {
  unsigned given = 0;
  for (int i = 1; lua_istable(lua, kFunctionFlagList); ++i) {
    lua_rawgeti(lua, kFunctionFlagList, i);
    if (lua_isnil(lua, -1)) break;
    const std::string_view word = lua_isstring(lua, -1) != 0 ? LuaText(lua, -1) : "";
    const auto* const flag =
        std::ranges::find_if(kFunctionFlags, [word](auto one) { return AreEqualNames(one, word); });
    if (flag == std::end(kFunctionFlags)) return "ERR unknown flag given";
    given |= 1U << (flag - kFunctionFlags);
    lua_pop(lua, 1);
    LuaSandbox::Spend(lua, kStepsOfLuaValue);
  }
  for (size_t i = 0; i < std::size(kFunctionFlags); ++i) {
    if ((given >> i & 1) != 0) function->flags.push_back(kFunctionFlags[i]);
  }
  return nullptr;
}

const char* AddFunction(lua_State* lua, FunctionLibrary* library) {
  if (const char* const wrong = SortFunctionArguments(lua)) return wrong;
  const std::string_view name = LuaText(lua, kFunctionName);
  if (!IsFunctionName(name)) return kBadFunctionName;
  if (library->functions.size() == kFunctionsOfLibraryMax) return "ERR a library has at most 1024 functions";
  LuaSandbox::Spend(lua, library->functions.size());
  if (library->Find(name) != nullptr) return "ERR Function already exists in the library";
  LibraryFunction& function = library->functions.emplace_back();
  function.name = name;
  if (!lua_isnil(lua, kFunctionDescription)) {
    function.description = LuaText(lua, kFunctionDescription).substr(0, kDescriptionBytesMax);
  }
  lua_getfield(lua, LUA_REGISTRYINDEX, kFunctionsEntry);
  lua_pushvalue(lua, kFunctionCallback);
  lua_rawseti(lua, -2, static_cast<int>(library->functions.size()));
  return ReadFunctionFlags(lua, &function);
}

absl::Status LibraryRefusal(const char* before, absl::string_view word = "", const char* after = "") {
  return absl::InvalidArgumentError(absl::StrCat(before, word, after));
}

}  // namespace

int RegisterFunction(lua_State* lua) {
  FunctionLibrary* const library = RunOf(lua).library;
  const char* const wrong = library == nullptr
                                ? "ERR redis.register_function can only be called on FUNCTION LOAD command"
                                : AddFunction(lua, library);
  if (wrong == nullptr) return 0;
  lua_pushstring(lua, wrong);
  WrapInTable(lua, "err");
  return lua_error(lua);
}

bool LibraryFunction::only_reads() const { return !flags.empty() && flags.front() == kFunctionFlags[0]; }

const LibraryFunction* FunctionLibrary::Find(std::string_view function) const {
  const auto found = std::ranges::find_if(
      functions, [function](const LibraryFunction& one) { return AreEqualNames(one.name, function); });
  return found == functions.end() ? nullptr : &*found;
}

absl::StatusOr<LibraryText> ReadLibraryText(std::string_view text) {
  if (text.size() > kScriptBytesMax) return LibraryRefusal("ERR the library exceeds 256 KiB: divide it");
  if (!text.starts_with("#!")) return LibraryRefusal("ERR Missing library metadata");
  const size_t end = text.find('\n');
  if (end == std::string_view::npos) return LibraryRefusal("ERR Invalid library metadata");
  const std::vector<absl::string_view> words =
      absl::StrSplit(AbslText(text.substr(0, end)), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
  std::optional<std::string_view> name;
  for (size_t i = 1; i < words.size(); ++i) {
    if (!absl::StartsWithIgnoreCase(words[i], "name="))
      return LibraryRefusal("ERR Invalid metadata value given: ", words[i]);
    if (name.has_value()) return LibraryRefusal("ERR Invalid metadata value, name argument was given multiple times");
    name = StdText(words[i].substr(words[i].find('=') + 1));
  }
  if (!name.has_value()) return LibraryRefusal("ERR Library name was not given");
  if (name->size() >= 2 && (name->front() == '"' || name->front() == '\'') && name->back() == name->front()) {
    name = name->substr(1, name->size() - 2);
  }
  if (!IsFunctionName(*name)) return LibraryRefusal(kBadFunctionName);
  if (!absl::EqualsIgnoreCase(words[0], "#!lua"))
    return LibraryRefusal("ERR Engine '", words[0].substr(2), "' not found");
  return LibraryText{*name, text.substr(end)};
}

std::string ResolvedFunction(std::string_view name, std::string_view library_text) {
  return absl::StrCat(AbslText(name), "\n", AbslText(library_text));
}

}  // namespace henge
