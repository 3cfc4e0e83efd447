// The commands that run Lua scripts and functions. The client's node has already turned EVALSHA into EVAL, and added
// the library's text to FCALL.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "core/base/text.h"
#include "redis/command_table.h"
#include "redis/lua/script_engine.h"
#include "redis/lua/script_text.h"

namespace henge {
namespace {

// The Redis port serves these commands itself, so they have no row in the command table.
constexpr std::string_view kCommandsOfThePort[] = {
    "acl",         "auth",         "client",   "cluster", "command",  "config",     "discard",    "evalsha",
    "evalsha_ro",  "exec",         "function", "hello",   "info",     "multi",      "psubscribe", "lastsave",
    "module",      "punsubscribe", "quit",     "reset",   "script",   "ssubscribe", "subscribe",  "sunsubscribe",
    "unsubscribe", "wait",         "waitaof",  "monitor", "sentinel", "slowlog",    "waitsites"};

class CommandsOfScript final : public ScriptHost {
 public:
  CommandsOfScript(CommandCall& eval, bool read_only) : eval_(eval), read_only_(read_only) {}

  bool Call(const CommandWords& words, RespVersion protocol, std::string* reply) override {
    ReplyWriter writer(protocol, reply);
    const CommandRow* row = FindCommandRow(words[0]);
    if (const char* refusal = RefusalOf(row, words)) {
      writer.Error(refusal);
    } else if (std::optional<std::string> error = eval_.keys.CheckSlotOf(row->spec, words)) {
      writer.Error(*error);
      slot_error_ = std::move(error);
    } else {
      CommandCall call{row->spec, words, eval_.keys, writer, writer.size(), eval_.budget, eval_.scripts};
      call.in_script = true;
      row->Run(call);
    }
    return !eval_.keys.aborted();
  }

  std::optional<bool> Permits(std::string_view command) override {
    const CommandSpec* spec = FindKeyCommand(command);
    if (spec == nullptr) return std::nullopt;
    return eval_.keys.database().role >= spec->role;
  }

  uint64_t Random() override { return eval_.keys.Random(); }
  void ForbidWrites() override { read_only_ = true; }

  // Returns whether the script ended with the error for a key of another hash slot, instead of catching that error.
  bool IsSlotError(const RespValue& result) const {
    return slot_error_.has_value() && result.kind == RespValue::Kind::kError && result.text.starts_with(*slot_error_);
  }

 private:
  const char* RefusalOf(const CommandRow* row, const CommandWords& words) const {
    const auto is_named = [&](std::string_view name) { return IsWord(words[0], name); };
    if (row == nullptr && std::ranges::none_of(kCommandsOfThePort, is_named)) {
      return "ERR Unknown Redis command called from script";
    }
    if (row != nullptr && CheckWords(&row->spec, words))
      return "ERR Wrong number of args calling Redis command from script";
    if (row == nullptr || row->spec.flags.find("noscript") != std::string_view::npos) {
      return "ERR This Redis command is not allowed from script";
    }
    if (read_only_ && row->spec.role >= Role::kWrite)
      return "ERR Write commands are not allowed from read-only scripts.";
    return nullptr;
  }

  CommandCall& eval_;
  bool read_only_;
  std::optional<std::string> slot_error_;
};

// Returns whether a client could mistake this error for a cluster redirection. A cluster client would connect to the
// address in the error and present its access token there, and another client may have written the function that
// returned the error. The test is loose, because some libraries compare only the start of the error code, and some skip
// a leading "ERR".
bool ReadsAsRedirection(std::string_view error) {
  // The reply turns line ends into spaces, and libraries split at any white space.
  const auto skip_white_space = [&error] {
    while (!error.empty() && absl::ascii_isspace(error.front())) error.remove_prefix(1);
  };
  skip_white_space();
  if (error.starts_with("ERR")) error.remove_prefix(3);
  skip_white_space();
  for (std::string_view code : {"MOVED", "ASK", "REDIRECT"}) {
    if (!error.starts_with(code)) continue;
    const bool whole_word = error.size() > code.size() && absl::ascii_isspace(error[code.size()]);
    return whole_word || error.find(':') != std::string_view::npos;
  }
  return false;
}

void WriteScriptValue(const RespValue& value, ReplyWriter& reply) {
  using Kind = RespValue::Kind;
  const bool three = reply.protocol() == RespVersion::kThree;
  const std::string_view text = value.text;
  switch (value.kind) {
    case Kind::kNull:
      return reply.Null();
    case Kind::kSimple:
      return reply.Simple(text);
    case Kind::kError:
      if (ReadsAsRedirection(text)) return reply.Error("ERR a script may not redirect its client: " + value.text);
      return reply.Error(text);
    case Kind::kInteger:
      return reply.Integer(value.integer);
    case Kind::kBulk:
      return reply.Bulk(text);
    case Kind::kBoolean:
      return three ? reply.Raw(value.integer != 0 ? "#t\r\n" : "#f\r\n") : reply.Integer(value.integer);
    case Kind::kDouble:
    case Kind::kBigNumber:
      return three ? reply.Raw(static_cast<char>(value.kind) + value.text + "\r\n") : reply.Bulk(text);
    case Kind::kVerbatim:
      return reply.Verbatim(text.substr(4), text.substr(0, 3));
    case Kind::kMap:
      reply.Map(value.elements.size() / 2);
      break;
    case Kind::kSet:
      reply.Set(value.elements.size());
      break;
    case Kind::kArray:
    case Kind::kPush:
      reply.Array(value.elements.size());
      break;
  }
  for (const RespValue& element : value.elements) WriteScriptValue(element, reply);
}

// Fills in the script's keys and arguments. `key_count` is the number in word 2. Returns false after an error reply.
bool SplitScriptWords(CommandCall& call, int64_t key_count, ScriptCall* script) {
  const auto rest = std::span(call.words).subspan(3);
  if (key_count > std::ssize(rest)) return call.Refuse("ERR Number of keys can't be greater than number of args");
  if (key_count < 0) return call.Refuse("ERR Number of keys can't be negative");
  script->keys = rest.first(key_count);
  script->arguments = rest.subspan(key_count);
  return true;
}

void RunScript(CommandCall& call, const ScriptCall& script, bool read_only) {
  const DatabaseRestorer restorer(call.keys);
  CommandsOfScript host(call, read_only);
  const absl::StatusOr<RespValue> result = call.scripts.Run(script, host, call.budget);
  if (call.keys.aborted()) return;
  if (!result.ok()) return call.keys.Exceed(std::string(result.status().message()));
  // Undo the script's writes. The script was written for a single Redis server, where a key in another hash slot would
  // not have stopped it halfway.
  if (host.IsSlotError(*result)) return call.keys.Abort(result->text);
  WriteScriptValue(*result, call.reply);
}

void RunFunction(CommandCall& call) {
  const std::string_view word = call.words[1];
  const size_t end = std::min(word.find('\n'), word.size());
  const std::string_view body = word.substr(std::min(end + 1, word.size()));
  const absl::StatusOr<LibraryText> text = ReadLibraryText(body);
  if (!text.ok() || end == 0) return call.reply.Error("ERR Function not found");
  const std::optional<int64_t> key_count = ParseRedisInteger(call.words[2]);
  if (!key_count) return call.reply.Error("ERR Bad number of keys provided");
  ScriptCall script{body, text->code, {}, {}, word.substr(0, end), call.spec.role < Role::kWrite};
  if (SplitScriptWords(call, *key_count, &script)) RunScript(call, script, script.read_only);
}

// The dispatcher answers FUNCTION itself, so the command gets here only within a transaction.
void RefuseFunctionCommand(CommandCall& call) { call.reply.Error("ERR FUNCTION is not allowed in this transaction"); }

void RunEval(CommandCall& call) {
  const std::optional<int64_t> key_count = call.Integer(2);
  ScriptCall script{.body = call.words[1], .code = {}, .keys = {}, .arguments = {}};
  if (!key_count || !SplitScriptWords(call, *key_count, &script)) return;
  const absl::StatusOr<ScriptText> text = ReadShebang(call.words[1]);
  if (!text.ok()) return call.reply.Error(StdText(text.status().message()));
  const bool read_only = call.spec.role < Role::kWrite;
  if (read_only && text->has_shebang && !text->no_writes) {
    return call.reply.Error("ERR Can not execute a script with write flag using *_ro command.");
  }
  script.code = text->code;
  RunScript(call, script, read_only || text->no_writes);
}

constexpr CommandRow kScriptRows[] = {
    {{"eval",
      -3,
      "noscript stale skip_monitor no_mandatory_keys movablekeys",
      {.counted_at = 2},
      Role::kWrite,
      "script numkeys [key ...] [arg ...]",
      "Runs a Lua script."},
     RunEval},
    {{"eval_ro",
      -3,
      "readonly noscript stale skip_monitor no_mandatory_keys movablekeys",
      {.counted_at = 2},
      Role::kRead,
      "script numkeys [key ...] [arg ...]",
      "Runs a Lua script that only reads."},
     RunEval},
    {{"fcall",
      -3,
      "noscript stale skip_monitor no_mandatory_keys movablekeys",
      {.counted_at = 2},
      Role::kWrite,
      "function numkeys [key ...] [arg ...]",
      "Calls a function of a library.",
      CommandSpec::kNeedsLibraries},
     RunFunction},
    {{"fcall_ro",
      -3,
      "readonly noscript stale skip_monitor no_mandatory_keys movablekeys",
      {.counted_at = 2},
      Role::kRead,
      "function numkeys [key ...] [arg ...]",
      "Calls a function that only reads.",
      CommandSpec::kNeedsLibraries},
     RunFunction},
};

constexpr CommandRow kFunctionRow = {{"function", -2, "noscript", kNoKeys, Role::kRead, "subcommand [argument ...]",
                                      "Manages the libraries of functions.", CommandSpec::kNeedsLibraries},
                                     RefuseFunctionCommand};

}  // namespace

std::span<const CommandRow> ScriptRows() { return kScriptRows; }

const CommandRow& FunctionRow() { return kFunctionRow; }

}  // namespace henge
