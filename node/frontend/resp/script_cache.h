// The scripts that this node's clients have sent, by SHA-1. Beyond its bound the least recently used one goes, and
// clients send it again after NOSCRIPT.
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

namespace henge {

inline constexpr size_t kScriptCacheBytesMax = size_t{16} << 20;

class ScriptCache {
 public:
  // Returns its SHA-1. The message of an error is the reply's text.
  absl::StatusOr<std::string> Load(const std::string& body);
  // `sha` is in any case of letters. `body` may be null, or `sha` itself.
  bool Find(const std::string& sha, std::string* body);
  void Clear();

  size_t count() const;
  size_t bytes() const;

 private:
  struct Script {
    std::string sha;
    std::string body;
  };

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::list<Script> scripts_;  // the last one used is first
  absl::flat_hash_map<std::string, std::list<Script>::iterator> by_sha_;
  size_t bytes_ = 0;
};

}  // namespace henge
