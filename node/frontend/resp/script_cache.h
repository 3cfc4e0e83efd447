// The scripts that clients have sent to this node or loaded at another, by SHA-1. Beyond its bound the least recently
// used one goes. If no other member has it either, clients send it again after NOSCRIPT.
//
// Owned by the Redis port; thread-safe.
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
  // Returns its SHA-1. The message of an error is the reply's text.
  absl::StatusOr<std::string> Load(const std::string& body);
  // For a script that another member has checked.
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
  std::list<Script> scripts_;  // the last one used is first
  absl::flat_hash_map<std::string, std::list<Script>::iterator> by_sha_;
  size_t bytes_ = 0;
};

}  // namespace henge
