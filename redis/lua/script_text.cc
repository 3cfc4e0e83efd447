#include "redis/lua/script_text.h"

#include <openssl/sha.h>

#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"
#include "redis/lua/sandbox.h"

namespace henge {
namespace {

// Compiles the code that argument 1 points to. On an error it leaves the reply's text in ScriptRun::bytes.
int TryToCompile(lua_State* lua) {
  const auto& code = *static_cast<std::string_view*>(lua_touserdata(lua, 1));
  if (!LuaSandbox::Compile(lua, code, kScriptChunkName)) RunOf(lua).bytes = CompileError(LuaText(lua, -1));
  return 0;
}

absl::Status ScriptRefusal(const char* what, absl::string_view word = "") {
  return absl::InvalidArgumentError(absl::StrCat("ERR ", what, word));
}

}  // namespace

std::string ScriptSha1(std::string_view body) {
  unsigned char digest[SHA_DIGEST_LENGTH] = {};
  SHA1(reinterpret_cast<const unsigned char*>(body.data()), body.size(), digest);
  return absl::BytesToHexString({reinterpret_cast<const char*>(digest), sizeof digest});
}

std::optional<std::string> CheckScript(std::string_view body) {
  absl::StatusOr<ScriptText> text = ReadShebang(body);
  if (!text.ok()) return std::string(text.status().message());
  WorkBudget budget;
  ScriptRun run{budget};
  if (!LuaSandbox(nullptr).Enter(run, TryToCompile, &text->code)) return CompileError("it is too complex");
  if (run.bytes.empty()) return std::nullopt;
  return run.bytes;
}

std::string CompileError(std::string_view message) {
  return absl::StrCat("ERR Error compiling script (new function): ", AbslText(message));
}

absl::StatusOr<ScriptText> ReadShebang(std::string_view body) {
  if (body.size() > kScriptBytesMax) return ScriptRefusal("the script exceeds 256 KiB: pass its data as arguments");
  if (!body.starts_with("#!")) return ScriptText{.code = body};
  const size_t end = body.find('\n');
  if (end == std::string_view::npos) return ScriptRefusal("Invalid script shebang");
  std::vector<absl::string_view> words =
      absl::StrSplit(AbslText(body.substr(0, end)), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
  if (words[0] != "#!lua") return ScriptRefusal("Unexpected engine in script shebang: ", words[0]);
  ScriptText text{.code = body.substr(end), .has_shebang = true};
  for (size_t i = 1; i < words.size(); ++i) {
    if (!absl::ConsumePrefix(&words[i], "flags=")) return ScriptRefusal("Unknown lua shebang option: ", words[i]);
    for (const absl::string_view flag : absl::StrSplit(words[i], ',', absl::SkipEmpty())) {
      if (flag == "no-writes") {
        text.no_writes = true;
      } else if (flag != "allow-oom" && flag != "allow-stale" && flag != "no-cluster" &&
                 flag != "allow-cross-slot-keys") {
        return ScriptRefusal("Unexpected flag in script shebang: ", flag);
      }
    }
  }
  return text;
}

}  // namespace henge
