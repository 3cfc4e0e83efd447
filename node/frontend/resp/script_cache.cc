#include "node/frontend/resp/script_cache.h"

#include "absl/strings/ascii.h"

namespace henge {
namespace {

constexpr size_t kScriptEntryBytes = 256;

}  // namespace

absl::StatusOr<std::string> ScriptCache::Load(const std::string& body) {
  std::string sha = ScriptSha1(body);
  if (Find(sha, nullptr)) return sha;
  if (const std::optional<std::string> error = CheckScript(body)) return absl::InvalidArgumentError(*error);
  Insert(sha, body);
  return sha;
}

void ScriptCache::Insert(const std::string& sha, const std::string& body) {
  const std::lock_guard lock(mutex_);
  if (by_sha_.contains(sha)) return;
  by_sha_[sha] = scripts_.insert(scripts_.begin(), {sha, body});
  bytes_ += kScriptEntryBytes + body.size();
  for (; bytes_ > kScriptCacheBytesMax; scripts_.pop_back()) {
    bytes_ -= kScriptEntryBytes + scripts_.back().body.size();
    by_sha_.erase(scripts_.back().sha);
  }
}

bool ScriptCache::Find(const std::string& sha, std::string* body) {
  const std::string lower = absl::AsciiStrToLower(sha);
  const std::lock_guard lock(mutex_);
  const auto at = by_sha_.find(lower);
  if (at == by_sha_.end()) return false;
  scripts_.splice(scripts_.begin(), scripts_, at->second);
  if (body != nullptr) *body = at->second->body;
  return true;
}

void ScriptCache::Clear() {
  const std::lock_guard lock(mutex_);
  by_sha_.clear();
  scripts_.clear();
  bytes_ = 0;
}

size_t ScriptCache::count() const {
  const std::lock_guard lock(mutex_);
  return scripts_.size();
}

size_t ScriptCache::bytes() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

}  // namespace henge
