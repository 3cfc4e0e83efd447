#include "node/frontend/memcached/binary_call.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/model/messages/resp_value.h"
#include "redis/cache/meta_flags.h"

namespace henge {
namespace {

enum class BinaryVerb : uint8_t {
  kGet,
  kTouch,
  kGetAndTouch,
  kSet,
  kAdd,
  kReplace,
  kAppend,
  kPrepend,
  kDelete,
  kIncrement,
  kDecrement,
  kFlush,
  kQuit,
  kNoop,
  kVersion,
  kStat,
  kMechanisms,
  kLogin,
};

struct BinaryCommand {
  uint8_t opcode;
  BinaryVerb verb;
  uint8_t extras_bytes = 0;
  bool quiet = false;
  bool shows_key = false;

  bool reads() const { return verb <= BinaryVerb::kGetAndTouch; }
  bool stores() const { return verb >= BinaryVerb::kSet && verb <= BinaryVerb::kPrepend; }
  bool counts() const { return verb == BinaryVerb::kIncrement || verb == BinaryVerb::kDecrement; }
  bool needs_key() const { return verb <= BinaryVerb::kDecrement; }
};

// clang-format off
constexpr BinaryCommand kBinaryCommands[] = {
    {0x00, BinaryVerb::kGet},                        {0x09, BinaryVerb::kGet, 0, true},
    {0x0c, BinaryVerb::kGet, 0, false, true},        {0x0d, BinaryVerb::kGet, 0, true, true},
    {0x1d, BinaryVerb::kGetAndTouch, 4},             {0x1e, BinaryVerb::kGetAndTouch, 4, true},
    {0x23, BinaryVerb::kGetAndTouch, 4, false, true}, {0x24, BinaryVerb::kGetAndTouch, 4, true, true},
    {0x01, BinaryVerb::kSet, 8},                     {0x11, BinaryVerb::kSet, 8, true},
    {0x02, BinaryVerb::kAdd, 8},                     {0x12, BinaryVerb::kAdd, 8, true},
    {0x03, BinaryVerb::kReplace, 8},                 {0x13, BinaryVerb::kReplace, 8, true},
    {0x0e, BinaryVerb::kAppend},                     {0x19, BinaryVerb::kAppend, 0, true},
    {0x0f, BinaryVerb::kPrepend},                    {0x1a, BinaryVerb::kPrepend, 0, true},
    {0x04, BinaryVerb::kDelete},                     {0x14, BinaryVerb::kDelete, 0, true},
    {0x05, BinaryVerb::kIncrement, 20},              {0x15, BinaryVerb::kIncrement, 20, true},
    {0x06, BinaryVerb::kDecrement, 20},              {0x16, BinaryVerb::kDecrement, 20, true},
    {0x08, BinaryVerb::kFlush, 4},                   {0x18, BinaryVerb::kFlush, 4, true},
    {0x07, BinaryVerb::kQuit},                       {0x17, BinaryVerb::kQuit, 0, true},
    {0x1c, BinaryVerb::kTouch, 4},                   {0x0a, BinaryVerb::kNoop},
    {0x0b, BinaryVerb::kVersion},                    {0x10, BinaryVerb::kStat},
    {0x20, BinaryVerb::kMechanisms},                 {0x21, BinaryVerb::kLogin},
};
// clang-format on

// Returns null for an unknown opcode.
const BinaryCommand* FindBinaryCommand(uint8_t opcode) {
  const BinaryCommand* const found = std::ranges::find(kBinaryCommands, opcode, &BinaryCommand::opcode);
  return found == std::end(kBinaryCommands) ? nullptr : found;
}

uint64_t BigEndianAt(std::string_view bytes, size_t at, size_t size) {
  uint64_t number = 0;
  for (const char byte : bytes.substr(at, size)) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

std::string BigEndianBytes(uint64_t number, size_t size) {
  std::string bytes(size, '\0');
  for (size_t i = size; i-- > 0; number >>= 8) bytes[i] = static_cast<char>(number);
  return bytes;
}

struct BinaryHeader {
  explicit BinaryHeader(std::string_view bytes)
      : magic(bytes[0]),
        request{static_cast<uint8_t>(bytes[1]), static_cast<uint32_t>(BigEndianAt(bytes, 12, 4))},
        key_bytes(BigEndianAt(bytes, 2, 2)),
        extras_bytes(BigEndianAt(bytes, 4, 1)),
        body_bytes(BigEndianAt(bytes, 8, 4)),
        cas(BigEndianAt(bytes, 16, 8)) {}

  bool is_well_formed() const {
    return magic == kBinaryRequestMagic && key_bytes <= kMemcachedKeyBytesMax && key_bytes + extras_bytes <= body_bytes;
  }
  size_t value_bytes() const { return body_bytes - key_bytes - extras_bytes; }

  bool Fits(const BinaryCommand& command) const {
    const bool takes_key = command.verb == BinaryVerb::kStat || command.verb == BinaryVerb::kLogin;
    const bool takes_value = command.stores() || command.verb == BinaryVerb::kLogin;
    return (extras_bytes == command.extras_bytes || (command.verb == BinaryVerb::kFlush && extras_bytes == 0)) &&
           (takes_key || command.needs_key() == (key_bytes > 0)) && (takes_value || value_bytes() == 0);
  }

  char magic;
  BinaryRequest request;
  size_t key_bytes;
  size_t extras_bytes;
  size_t body_bytes;
  uint64_t cas;
};

// Returns a meta flag for the lifetime at `extras[at]`. A lifetime is signed, as in the text protocol.
std::string LifetimeFlag(const char* letter, std::string_view extras, size_t at) {
  return absl::StrCat(letter, static_cast<int32_t>(BigEndianAt(extras, at, 4)));
}

// Returns the meta.set command for a storage command such as set or add. With a cas value, set, add and replace all
// become compare-and-set.
CommandWords WordsToStore(BinaryVerb verb, const std::string& key, std::string_view extras, uint64_t cas) {
  CommandWords words = {"meta.set", key, "", "c"};
  if (cas != 0) words.push_back(absl::StrCat("C", cas));
  if (verb == BinaryVerb::kAppend || verb == BinaryVerb::kPrepend) {
    words.emplace_back(verb == BinaryVerb::kAppend ? "MA" : "MP");
    return words;
  }
  words.push_back(absl::StrCat("F", BigEndianAt(extras, 0, 4)));
  words.push_back(LifetimeFlag("T", extras, 4));
  if (cas == 0 && verb != BinaryVerb::kSet) words.emplace_back(verb == BinaryVerb::kAdd ? "ME" : "MR");
  return words;
}

CommandWords WordsOnKey(const BinaryCommand& command, const std::string& key, std::string_view extras, uint64_t cas) {
  if (command.stores()) return WordsToStore(command.verb, key, extras, cas);
  if (command.verb == BinaryVerb::kGet) return {"meta.get", key, "p", "v", "f", "c"};
  if (command.reads()) {
    return {
        "meta.touch", key, "p", command.verb == BinaryVerb::kTouch ? "u" : "v", "f", "c", LifetimeFlag("T", extras, 0)};
  }
  CommandWords words = {command.counts() ? "meta.incr" : "meta.delete", key};
  if (cas != 0) words.push_back(absl::StrCat("C", cas));
  if (!command.counts()) return words;
  words.insert(words.end(),
               {"v", "c", command.verb == BinaryVerb::kIncrement ? "MI" : "MD",
                absl::StrCat("D", BigEndianAt(extras, 0, 8)), absl::StrCat("J", BigEndianAt(extras, 8, 8))});
  // A lifetime of 0xffffffff means that a missing counter must not be created.
  if (BigEndianAt(extras, 16, 4) != UINT32_MAX) words.push_back(LifetimeFlag("N", extras, 16));
  return words;
}

MemcachedCall BinaryRefusal(MemcachedCall call, BinaryStatus status, const char* text) {
  call.binary->status = status;
  call.text = text;
  return call;
}

MemcachedCall CallWithoutKey(MemcachedCall call, BinaryVerb verb, std::string_view key, std::string_view extras) {
  using enum MemcachedCall::Form;
  if (verb == BinaryVerb::kVersion) call.text = kMemcachedVersion;
  if (verb == BinaryVerb::kQuit) call.form = kQuit;
  if (verb == BinaryVerb::kMechanisms) call.form = kMechanisms;
  if (verb == BinaryVerb::kLogin) {
    if (key != "PLAIN") return BinaryRefusal(std::move(call), BinaryStatus::kAuthFailure, "Auth failure.");
    call.form = kLogin;
    call.words.resize(3);
  } else if (verb == BinaryVerb::kFlush) {
    if (static_cast<int32_t>(BigEndianAt(extras, 0, 4)) > 0) {
      return BinaryRefusal(std::move(call), BinaryStatus::kInvalid, kFlushHasNoDelay);
    }
    call.words.emplace_back("flushdb");
  } else if (verb == BinaryVerb::kStat) {
    if (key.empty() || key == "reset") {
      call.form = key.empty() ? kStats : kResetStats;
    } else if (!IsEmptyGroupOfStats(key)) {
      return BinaryRefusal(std::move(call), BinaryStatus::kNotFound, "Not found");
    }
  }
  return call;
}

struct BinaryReply {
  BinaryStatus status = BinaryStatus::kOk;
  std::string value = {};
  std::string key = {};
  std::string extras = {};
  uint64_t cas = 0;
};

void WritePacket(const BinaryRequest& request, const BinaryReply& reply, std::string* out) {
  constexpr uint64_t kReplyMagic = 0x81;
  const size_t body_bytes = reply.extras.size() + reply.key.size() + reply.value.size();
  absl::StrAppend(out, BigEndianBytes(kReplyMagic << 8 | request.opcode, 2), BigEndianBytes(reply.key.size(), 2),
                  BigEndianBytes(reply.extras.size() << 8, 2), BigEndianBytes(static_cast<uint16_t>(reply.status), 2),
                  BigEndianBytes(body_bytes, 4), BigEndianBytes(request.opaque, 4), BigEndianBytes(reply.cas, 8),
                  reply.extras, reply.key, reply.value);
}

BinaryReply ReplyOfError(const std::string& error) {
  if (error.starts_with("CLIENT_ERROR cannot increment")) {
    return {BinaryStatus::kNotANumber, "Non-numeric server-side value for incr or decr"};
  }
  if (error.starts_with("SERVER_ERROR object too large")) return {BinaryStatus::kTooLarge, "Too large."};
  if (error.starts_with("OOM")) return {BinaryStatus::kOutOfMemory, "Out of memory"};
  const std::string why = error.substr(error.find(' ') + 1);
  if (error.starts_with("NOPERM") || why == "unauthenticated") return {BinaryStatus::kAuthFailure, why};
  const bool is_clients = error.starts_with("CLIENT_ERROR") || error.starts_with("WRONGTYPE");
  return {is_clients ? BinaryStatus::kInvalid : BinaryStatus::kTemporaryFailure, why};
}

// Builds the reply to a command on `key`. `meta` is the sequencer's reply: a code, flags and a value, which may be
// empty.
BinaryReply ReplyOnKey(const BinaryCommand& command, const std::string& key, std::vector<RespValue> meta) {
  HENGE_CHECK(meta.size() == 3);
  const std::string& code = meta[0].text;
  const std::string shown_key = command.shows_key ? key : "";
  if (code == "EX" || (code == "NS" && command.verb == BinaryVerb::kAdd)) {
    return {BinaryStatus::kExists, "Data exists for key."};
  }
  if (code == "NS" && command.verb != BinaryVerb::kReplace) return {BinaryStatus::kNotStored, "Not stored."};
  if (code != "HD" && code != "VA") return {BinaryStatus::kNotFound, command.shows_key ? "" : "Not found", shown_key};
  const std::vector<std::string> words = absl::StrSplit(meta[1].text, ' ', absl::SkipEmpty());
  const MetaFlags flags(words);
  BinaryReply reply{.value = std::move(meta[2].text), .key = shown_key, .cas = flags.Number('c')};
  if (command.reads()) reply.extras = BigEndianBytes(flags.Number('f'), 4);
  if (command.counts()) reply.value = BigEndianBytes(ParseMetaNumber<uint64_t>(reply.value).value_or(0), 8);
  return reply;
}

}  // namespace

size_t BytesBeforeValue(std::string_view header) {
  HENGE_CHECK(header.size() >= kBinaryHeaderBytes);
  const BinaryHeader read(header);
  return kBinaryHeaderBytes + (read.is_well_formed() ? read.extras_bytes + read.key_bytes : 0);
}

MemcachedCall CallOfPacket(std::string_view packet) {
  const BinaryHeader header(packet);
  const BinaryCommand* const command = FindBinaryCommand(header.request.opcode);
  MemcachedCall call{.binary = header.request};
  if (!header.is_well_formed() || (command != nullptr && !header.Fits(*command))) {
    call.form = MemcachedCall::Form::kBroken;
    return BinaryRefusal(std::move(call), BinaryStatus::kInvalid, "Invalid arguments");
  }
  if (header.value_bytes() > 0) call.data_bytes = header.value_bytes();
  if (command == nullptr) return BinaryRefusal(std::move(call), BinaryStatus::kUnknownCommand, "Unknown command");
  const std::string_view extras = packet.substr(kBinaryHeaderBytes, header.extras_bytes);
  const std::string key(packet.substr(kBinaryHeaderBytes + header.extras_bytes, header.key_bytes));
  call.quiet = command->quiet;
  if (header.value_bytes() > kValueBytesMax) {
    // As in the text protocol, a set whose value is too large deletes the old one.
    if (command->verb == BinaryVerb::kSet && header.cas == 0) call.words = {"del", key};
    return BinaryRefusal(std::move(call), BinaryStatus::kTooLarge, "Too large.");
  }
  if (!command->needs_key()) return CallWithoutKey(std::move(call), command->verb, key, extras);
  call.form = MemcachedCall::Form::kMeta;
  call.words = WordsOnKey(*command, key, extras, header.cas);
  if (command->shows_key) call.text = key;
  return call;
}

bool WriteBinaryReply(const MemcachedCall& call, std::string_view reply, std::string* out) {
  HENGE_CHECK(call.binary.has_value());
  const BinaryCommand* const command = FindBinaryCommand(call.binary->opcode);
  BinaryReply answer{call.binary->status, call.text};
  bool failed = answer.status != BinaryStatus::kOk;
  if (!reply.empty()) {
    RespValue value = ReadSequencerReply(reply);
    if (value.kind == RespValue::Kind::kError) {
      answer = ReplyOfError(value.text);
      failed = true;
    } else if (call.form == MemcachedCall::Form::kMeta) {
      answer = ReplyOnKey(*command, call.text, std::move(value.elements));
    }
  }
  // A quiet read sends no reply for a miss. Any other quiet command sends none for a success.
  const bool silent = call.quiet && answer.status == (command->reads() ? BinaryStatus::kNotFound : BinaryStatus::kOk);
  if (!silent) WritePacket(*call.binary, answer, out);
  return !failed;
}

void WriteBinaryStat(const MemcachedCall& call, std::string_view name, std::string_view value, std::string* out) {
  WritePacket(*call.binary, {.value = std::string(value), .key = std::string(name)}, out);
}

}  // namespace henge
