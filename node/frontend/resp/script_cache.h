// An LRU cache of Lua scripts by SHA-1. It holds the scripts that clients have sent to this node or loaded at another.
// If no member has a script any more, its client gets NOSCRIPT and sends it again.
//
// Thread-safe. The Redis port owns it.
#pragma once

#include <cstddef>
#include <list>
#include <mutex>
#include <optional>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "coordinator/channels/channel_hub.h"
#include "redis/lua/script_text.h"

namespace henge {

inline constexpr size_t kScriptCacheBytesMax = size_t{16} << 20;

class ScriptCache final : public ScriptStore {
 public:
  // Checks and caches a script, and returns its SHA-1. An error's message is the text of the error reply.
  absl::StatusOr<std::string> Load(const std::string& body);
  // Caches a script that another member has already checked.
  void Keep(const std::string& body) override { Insert(ScriptSha1(body), body); }
  bool Find(const std::string& sha, std::string* body) override;
  void Clear() override;

  size_t count() const;
  size_t bytes() const;

 private:
  struct Script {
    std::string sha;
    std::string body;
  };

  void Insert(const std::string& sha, const std::string& body);

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::list<Script> scripts_;  // most recently used first
  absl::flat_hash_map<std::string, std::list<Script>::iterator> by_sha_;
  size_t bytes_ = 0;
};

}  // namespace henge
