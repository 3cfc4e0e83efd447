#include "node/frontend/memcached/memcached_call.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "core/model/messages/resp_value.h"
#include "node/frontend/memcached/binary_call.h"
#include "redis/cache/meta_flags.h"

namespace henge {
namespace {

using Form = MemcachedCall::Form;
using Tokens = std::span<const std::string_view>;

constexpr char kBadLine[] = "CLIENT_ERROR bad command line format";

MemcachedCall Fixed(std::string text) { return {.text = std::move(text)}; }

std::string Flag(const char* letter, std::string_view token) { return std::string(letter).append(WithoutPlus(token)); }

template <class Number>
bool IsNumber(std::string_view token) {
  return ParseMetaNumber<Number>(WithoutPlus(token)).has_value();
}

// Sets the size of the call's data block. The block is consumed even after an error, so that it can't run as commands.
// As in Memcached, a set whose value is too large deletes the old value.
MemcachedCall WithData(MemcachedCall call, std::string_view length, bool replaces) {
  const std::optional<uint32_t> bytes = ParseMetaNumber<uint32_t>(WithoutPlus(length));
  if (!bytes.has_value()) return Fixed(kBadLine);
  if (*bytes > kValueBytesMax && !call.words.empty()) {
    call = {.words = replaces ? CommandWords{"del", call.words[1]} : CommandWords(),
            .text = "SERVER_ERROR object too large for cache"};
  }
  call.data_bytes = bytes;
  return call;
}

MemcachedCall OnKey(Form form, const char* command, std::string_view key, std::initializer_list<std::string> rest) {
  if (key.empty() || key.size() > kMemcachedKeyBytesMax) return Fixed(kBadLine);
  MemcachedCall call{form};
  call.words.reserve(4 + rest.size());
  call.words.emplace_back(command);
  call.words.emplace_back(key);
  call.words.insert(call.words.end(), rest);
  return call;
}

MemcachedCall StoreCall(Tokens tokens, const char* mode) {
  if (tokens.size() < 5) return Fixed("ERROR");
  const bool compares = tokens[0] == "cas";
  // As in Memcached, one extra word other than noreply is ignored.
  const size_t words = compares ? 6 : 5;
  MemcachedCall call = Fixed("ERROR");
  if (tokens.size() == words || tokens.size() == words + 1) {
    call = OnKey(Form::kStore, "meta.set", tokens[1],
                 {"", Flag("F", tokens[2]), Flag("T", tokens[3]), compares ? Flag("C", tokens[5]) : mode});
    if (!IsNumber<uint32_t>(tokens[2]) || !IsNumber<int64_t>(tokens[3]) ||
        (compares && !IsNumber<uint64_t>(tokens[5]))) {
      call = Fixed(kBadLine);
    }
  }
  return WithData(std::move(call), tokens[4], tokens[0] == "set");
}

MemcachedCall MetaCallOfLine(Tokens tokens, const char* command) {
  const bool sets = tokens[0] == "ms";
  const size_t first_flag = sets ? 3 : 2;
  if (tokens.size() < first_flag) return Fixed(tokens.size() == 1 && tokens[0] != "me" ? "ERROR" : kBadLine);
  const CommandWords flag_words(tokens.begin() + static_cast<ptrdiff_t>(first_flag), tokens.end());
  const MetaFlags flags(flag_words);
  std::string key(tokens[1]);
  const bool decoded = !flags.Has('b') || absl::Base64Unescape(AbslText(tokens[1]), &key);
  const bool gets = tokens[0] == "mg";
  MemcachedCall call =
      OnKey(gets ? Form::kMetaGet : Form::kMeta, gets && flags.Has('T') ? "meta.touch" : command, key, {});
  const bool is_terse = tokens[0] == "md" || tokens[0] == "ma";
  if (!decoded) call = Fixed(is_terse ? kTerseFlagError : "CLIENT_ERROR error decoding key");
  if (!call.words.empty() && tokens[0] == "me") {
    return {Form::kDebug, {command, key, "p", "u", "t", "l", "c", "h", "s"}, std::string(tokens[1])};
  }
  if (!call.words.empty()) {
    call.words.resize(first_flag);
    call.words.insert(call.words.end(), flag_words.begin(), flag_words.end());
    call.quiet = flags.Has('q');
  }
  return sets ? WithData(std::move(call), tokens[2], !flags.Has('C') && flags.Token('M').value_or("S") == "S") : call;
}

// Translates a classic (non-meta) command. The caller has removed `noreply` from `tokens`.
MemcachedCall ClassicCall(Tokens tokens) {
  constexpr std::pair<std::string_view, const char*> kModes[] = {
      {"set", "MS"}, {"cas", "MS"}, {"add", "ME"}, {"replace", "MR"}, {"append", "MA"}, {"prepend", "MP"}};
  HENGE_CHECK(!tokens.empty());
  const std::string_view name = tokens[0];
  const size_t count = tokens.size();
  for (const auto& [known, mode] : kModes) {
    if (name == known) return StoreCall(tokens, mode);
  }
  if (name == "delete" && (count == 2 || count == 3)) {
    if (count == 3 && tokens[2] != "0") return Fixed(absl::StrCat(kBadLine, ".  Usage: delete <key> [noreply]"));
    return OnKey(Form::kDelete, "meta.delete", tokens[1], {});
  }
  if (name == "touch" && count == 3) {
    if (!IsLifetime(tokens[2])) return Fixed(kBadLifetime);
    return OnKey(Form::kTouch, "meta.touch", tokens[1], {"p", "u", Flag("T", tokens[2])});
  }
  if ((name == "incr" || name == "decr") && count == 3) {
    if (!IsNumber<uint64_t>(tokens[2])) return Fixed("CLIENT_ERROR invalid numeric delta argument");
    return OnKey(Form::kNumber, "meta.incr", tokens[1], {"v", Flag("D", tokens[2]), name == "incr" ? "MI" : "MD"});
  }
  if (name == "flush_all" && count <= 2) {
    const std::optional<int64_t> delay = count == 2 ? ParseMetaNumber<int64_t>(WithoutPlus(tokens[1])) : 0;
    if (!delay.has_value()) return Fixed(kBadLifetime);
    if (*delay > 0) return Fixed(absl::StrCat("CLIENT_ERROR ", kFlushHasNoDelay));
    return {.words = CommandWords(1, "flushdb"), .text = "OK"};
  }
  if (name == "cache_memlimit")
    return Fixed("CLIENT_ERROR change the bound with 'henge bucket set NAME --max-memory SIZE'");
  if (name == "verbosity" && count == 2) return Fixed(IsNumber<uint32_t>(tokens[1]) ? "OK" : kBadLine);
  return Fixed("ERROR");
}

MemcachedCall StatsCall(Tokens tokens) {
  if (tokens.size() == 1) return {Form::kStats};
  if (tokens[1] == "reset") return {Form::kResetStats};
  if (tokens[1] == "sizes") return Fixed("STAT sizes_status disabled\r\nEND");
  return Fixed(IsEmptyGroupOfStats(tokens[1]) ? "END" : "ERROR");
}

std::string LineOfError(const std::string& error) {
  if (error.starts_with("CLIENT_ERROR") || error.starts_with("SERVER_ERROR")) return error;
  if (error.starts_with("OOM")) return "SERVER_ERROR out of memory storing object";
  const bool is_clients = error.starts_with("NOPERM") || error.starts_with("WRONGTYPE");
  return absl::StrCat(is_clients ? "CLIENT_ERROR " : "SERVER_ERROR ", error.substr(error.find(' ') + 1));
}

// Formats a sequencer's reply to a meta command as `call.form` requires. Returns an empty string if the client gets no
// reply.
std::string ReplyOfMeta(const MemcachedCall& call, const std::string& code, const std::string& flags,
                        const std::string& value) {
  const bool done = code == "HD" || code == "VA";
  switch (call.form) {
    case Form::kValue:
      return done ? absl::StrCat("VALUE ", call.text, absl::StrReplaceAll(flags, {{"f", ""}, {"s", ""}, {"c", ""}}),
                                 "\r\n", value)
                  : "";
    case Form::kStore:
      return done ? "STORED" : code == "NS" ? "NOT_STORED" : code == "EX" ? "EXISTS" : "NOT_FOUND";
    case Form::kDelete:
      return done ? "DELETED" : "NOT_FOUND";
    case Form::kTouch:
      return done ? "TOUCHED" : "NOT_FOUND";
    case Form::kNumber:
      return done ? value : "NOT_FOUND";
    case Form::kDebug:
      if (!done) return code;
      return absl::StrCat(
          "ME ", call.text,
          absl::StrReplaceAll(
              flags,
              {{"t", "exp="}, {"l", "la="}, {"c", "cas="}, {"h0", "fetch=no"}, {"h1", "fetch=yes"}, {"s", "size="}}));
    default:
      if (call.quiet && code == (call.form == Form::kMetaGet ? "EN" : "HD") && value.empty()) return "";
      return code == "VA" ? absl::StrCat("VA ", value.size(), flags, "\r\n", value) : code + flags;
  }
}

}  // namespace

MemcachedCall CallOfLine(Tokens tokens) {
  constexpr std::pair<std::string_view, const char*> kMetaCommands[] = {
      {"mg", "meta.get"}, {"ms", "meta.set"}, {"md", "meta.delete"}, {"ma", "meta.incr"}, {"me", "meta.get"}};
  if (tokens.empty()) return Fixed("ERROR");
  const std::string_view name = tokens[0];
  for (const auto& [known, command] : kMetaCommands) {
    if (name == known) return MetaCallOfLine(tokens, command);
  }
  if (name == "mn") return Fixed("MN");
  if (name == "version") return Fixed(absl::StrCat("VERSION ", kMemcachedVersion));
  if (name == "quit") return {Form::kQuit};
  if (name == "stats") return StatsCall(tokens);
  // An HTTP request ends the connection, because a web page could make a browser send commands in its body.
  if (tokens.size() == 3 && tokens[2].starts_with("HTTP/")) return {Form::kBroken, {}, "ERROR"};
  const bool quiet = tokens.size() > (name == "delete" ? 2 : 1) && tokens.back() == "noreply";
  MemcachedCall call = ClassicCall(tokens.first(tokens.size() - (quiet ? 1 : 0)));
  call.quiet = quiet;
  return call;
}

MemcachedCall CallOfGet(std::string_view key, bool with_cas, std::string_view lifetime) {
  MemcachedCall call = OnKey(Form::kValue, lifetime.empty() ? "meta.get" : "meta.touch", key, {"p", "v", "f", "s"});
  if (call.words.empty()) return call;
  call.text = key;
  if (with_cas) call.words.emplace_back("c");
  if (!lifetime.empty()) call.words.push_back(Flag("T", lifetime));
  return call;
}

bool IsLifetime(std::string_view token) { return IsNumber<int64_t>(token); }

bool IsEmptyGroupOfStats(std::string_view name) {
  constexpr std::string_view kGroups[] = {"items", "slabs", "settings", "conns", "extstore", "cachedump"};
  return std::ranges::count(kGroups, name) > 0;
}

RespValue ReadSequencerReply(std::string_view reply) {
  RespValue value =
      ParseRespValue(reply).value_or(RespValue{.kind = RespValue::Kind::kError, .text = "ERR the reply can't be read"});
  value.elements.resize(3);
  return value;
}

bool WriteMemcachedReply(const MemcachedCall& call, std::string_view reply, std::string* out) {
  if (call.binary.has_value()) return WriteBinaryReply(call, reply, out);
  std::string line = call.text;
  if (!reply.empty()) {
    const RespValue value = ReadSequencerReply(reply);
    if (value.kind == RespValue::Kind::kError) {
      line = LineOfError(value.text);
    } else if (call.form != Form::kFixed) {
      line = ReplyOfMeta(call, value.elements[0].text, value.elements[1].text, value.elements[2].text);
    }
  }
  // After noreply, even an error is suppressed. The client would mistake it for the reply to its next command.
  const bool silent = call.quiet && call.form != Form::kMeta && call.form != Form::kMetaGet;
  if (!line.empty() && !silent) absl::StrAppend(out, line, "\r\n");
  return line != "ERROR" && !line.starts_with("CLIENT_ERROR") && !line.starts_with("SERVER_ERROR");
}

}  // namespace henge
