// One command of a Memcached client, as a command of a sequencer and the form of its reply. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/model/messages/command_message.h"

namespace henge {

inline constexpr size_t kMemcachedKeyBytesMax = 250;
// The release whose commands the port has. Clients choose their features by it.
inline constexpr char kMemcachedVersion[] = "1.6.27";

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
    kStats,
    kQuit,
    kBroken,  // `text`, then the connection ends
  };

  Form form = Form::kFixed;
  CommandWords words = {};  // empty: no sequencer is asked
  std::string text = {};
  bool quiet = false;  // noreply, or the flag q
  // So many bytes follow the line. If the command has a value, they become words[2].
  std::optional<size_t> data_bytes = {};
};

// For all commands but those that get several keys. `tokens` are the words of the line.
MemcachedCall CallOfLine(std::span<const std::string_view> tokens);
// For one key of get, gets, gat or gats. `lifetime` is empty for the first two.
MemcachedCall CallOfGet(std::string_view key, bool with_cas, std::string_view lifetime);

// Appends the reply to the client. `reply` is the sequencer's, or empty without one. Returns false for an error.
bool WriteMemcachedReply(const MemcachedCall& call, std::string_view reply, std::string* out);

}  // namespace henge
