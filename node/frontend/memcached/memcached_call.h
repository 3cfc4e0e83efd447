// One command of a Memcached client, as a command of a sequencer and the form of its reply. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/model/messages/command_message.h"
#include "core/model/messages/resp_value.h"

namespace henge {

inline constexpr size_t kMemcachedKeyBytesMax = 250;
// The release whose commands the port has. Clients choose their features by it.
inline constexpr char kMemcachedVersion[] = "1.6.27";

inline constexpr char kBadLifetime[] = "CLIENT_ERROR invalid exptime argument";
inline constexpr char kFlushHasNoDelay[] = "flush_all takes no delay here: send it when it is due";

// The numbers are those of the binary protocol.
enum class BinaryStatus : uint8_t {
  kOk = 0,
  kNotFound = 1,
  kExists = 2,
  kTooLarge = 3,
  kInvalid = 4,
  kNotStored = 5,
  kNotANumber = 6,
  kAuthFailure = 0x20,
  kUnknownCommand = 0x81,
  kOutOfMemory = 0x82,
  kTemporaryFailure = 0x86,
};

struct BinaryRequest {
  uint8_t opcode = 0;
  uint32_t opaque = 0;                      // the reply repeats it
  BinaryStatus status = BinaryStatus::kOk;  // of a reply that is the call's `text`
};

struct MemcachedCall {
  enum class Form : uint8_t {
    kFixed,  // the reply is `text`, unless its command fails
    kValue,  // one key of a get; `text` is the key
    kEnd,    // of a get
    kStore,
    kDelete,
    kTouch,
    kNumber,
    kMetaGet,
    kMeta,
    kDebug,  // `text` is the key
    // The session answers these:
    kMechanisms,  // of SASL
    kLogin,       // by SASL; words[2] is its message
    kStats,
    kResetStats,
    kQuit,
    kBroken,  // `text`, then the connection ends
  };

  Form form = Form::kFixed;
  CommandWords words = {};  // empty: no sequencer is asked
  std::string text = {};
  bool quiet = false;  // noreply, or the flag q
  // So many bytes follow the line. If the command has a value, they become words[2].
  std::optional<size_t> data_bytes = {};
  std::optional<BinaryRequest> binary = {};  // none in the text protocol
};

// For all commands but those that get several keys. `tokens` are the words of the line.
MemcachedCall CallOfLine(std::span<const std::string_view> tokens);
// For one key of get, gets, gat or gats. `lifetime` is empty for the first two.
MemcachedCall CallOfGet(std::string_view key, bool with_cas, std::string_view lifetime);

bool IsLifetime(std::string_view token);
// Whether `stats NAME` is about something that Henge doesn't have, such as slabs.
bool IsEmptyGroupOfStats(std::string_view name);
// An error, or else three elements: those of a meta command, or empty ones.
RespValue ReadSequencerReply(std::string_view reply);

// Appends the reply to the client. `reply` is the sequencer's, or empty without one. Returns false for an error.
bool WriteMemcachedReply(const MemcachedCall& call, std::string_view reply, std::string* out);

}  // namespace henge
