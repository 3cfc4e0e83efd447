#include "node/frontend/resp/slow_log.h"

#include <algorithm>

#include "core/base/byte_codec.h"
#include "core/base/check.h"

namespace henge {
namespace {

// Clear() frees a buffer above this size, so that idle connections stay small.
constexpr size_t kRunningBytesKept = 4096;

// Returns how many of a command's words the slow log keeps. If there are too many, the entry's last word is reserved
// for the number of omitted words.
size_t WordsKeptOf(size_t words) { return words > kSlowWordsMax ? kSlowWordsMax - 1 : words; }

}  // namespace

void RunningWords::Add(const PortCall& call) {
  ByteWriter out(&bytes_);
  out.Varint(call.words.size());
  for (size_t i = 0; i < WordsKeptOf(call.words.size()); ++i) {
    const std::string_view word = call.ShownWord(i);
    out.Varint(word.size());
    out.Raw(word.substr(0, kSlowWordBytesMax));
  }
}

CommandWords RunningWords::Take() {
  HENGE_CHECK(!empty());
  ByteReader in(std::string_view(bytes_).substr(at_));
  const size_t count = in.Varint();
  CommandWords words(WordsKeptOf(count));
  for (std::string& word : words) {
    const size_t size = in.Varint();
    word = in.Raw(std::min(size, kSlowWordBytesMax));
    if (size > word.size()) absl::StrAppend(&word, "... (", size - word.size(), " more bytes)");
  }
  if (count > words.size()) words.push_back(absl::StrCat("... (", count - words.size(), " more arguments)"));
  at_ = bytes_.size() - in.remaining();
  return words;
}

void RunningWords::Clear() {
  at_ = 0;
  bytes_.clear();
  if (bytes_.capacity() > kRunningBytesKept) bytes_.shrink_to_fit();
}

int64_t SlowLog::capacity() const {
  const std::lock_guard lock(mutex_);
  return capacity_;
}

void SlowLog::SetCapacity(int64_t entries) {
  const std::lock_guard lock(mutex_);
  capacity_ = entries;
  Trim();
}

void SlowLog::Add(SlowEntry entry) {
  const std::lock_guard lock(mutex_);
  entry.id = next_id_++;
  entries_.push_front(std::move(entry));
  Trim();
}

void SlowLog::Trim() {
  while (std::ssize(entries_) > std::min(capacity_, kSlowEntriesMax)) entries_.pop_back();
}

std::vector<SlowEntry> SlowLog::Newest(size_t most, const std::optional<std::string>& user) const {
  const std::lock_guard lock(mutex_);
  std::vector<SlowEntry> newest;
  for (const SlowEntry& entry : entries_) {
    if (newest.size() == most) break;
    if (!user.has_value() || entry.user == *user) newest.push_back(entry);
  }
  return newest;
}

size_t SlowLog::Count(const std::optional<std::string>& user) const {
  const std::lock_guard lock(mutex_);
  return user.has_value() ? std::ranges::count(entries_, *user, &SlowEntry::user) : entries_.size();
}

void SlowLog::Clear() {
  const std::lock_guard lock(mutex_);
  entries_.clear();
}

}  // namespace henge
