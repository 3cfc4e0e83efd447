// Translates a Memcached command into a sequencer's command, and the sequencer's reply back. Pure functions.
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
// The Memcached release that the port reports and implements. Clients choose their features by this version.
inline constexpr char kMemcachedVersion[] = "1.6.27";

inline constexpr char kBadLifetime[] = "CLIENT_ERROR invalid exptime argument";
inline constexpr char kFlushHasNoDelay[] = "flush_all takes no delay here: send it when it is due";

// The status codes of the binary protocol.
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
  uint32_t opaque = 0;                      // The client's tag for the request, which the reply echoes.
  BinaryStatus status = BinaryStatus::kOk;  // The status to send when the reply is the call's `text`.
};

struct MemcachedCall {
  // Selects how the reply is formatted.
  enum class Form : uint8_t {
    kFixed,  // The reply is `text`, unless the sequencer's command fails.
    kValue,  // one key of a get; `text` is the key
    kEnd,    // the end of a get
    kStore,
    kDelete,
    kTouch,
    kNumber,
    kMetaGet,
    kMeta,
    kDebug,  // the meta debug command; `text` is the key
    // The session answers the forms below itself.
    kMechanisms,  // lists the SASL mechanisms
    kLogin,       // a SASL login; words[2] is its message
    kStats,
    kResetStats,
    kQuit,
    kBroken,  // the reply is `text`, and then the connection ends
  };

  Form form = Form::kFixed;
  CommandWords words = {};  // The sequencer's command, or empty if the call needs none.
  std::string text = {};
  bool quiet = false;  // True after `noreply`, the meta flag q, or a quiet opcode.
  // The size of the data block that follows the command line. If the command stores a value, the data becomes words[2].
  std::optional<size_t> data_bytes = {};
  std::optional<BinaryRequest> binary = {};  // Set only in the binary protocol.
};

// Translates the words of a command line. The commands get, gets, gat and gats go to CallOfGet() instead.
MemcachedCall CallOfLine(std::span<const std::string_view> tokens);
// Returns the call for one key of get, gets, gat or gats. `lifetime` is empty for get and gets.
MemcachedCall CallOfGet(std::string_view key, bool with_cas, std::string_view lifetime);

bool IsLifetime(std::string_view token);
// Returns true if `stats NAME` asks about something that Henge doesn't have, such as slabs.
bool IsEmptyGroupOfStats(std::string_view name);
// Parses a sequencer's reply into an error or an array of three elements: a meta command's code, flags and value. The
// elements are empty if the command was not a meta command.
RespValue ReadSequencerReply(std::string_view reply);

// Appends the client's reply to `out`. `reply` is the sequencer's reply, or empty if the call needed no sequencer.
// Returns false if the client's reply is an error.
bool WriteMemcachedReply(const MemcachedCall& call, std::string_view reply, std::string* out);

}  // namespace henge
