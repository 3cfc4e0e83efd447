#include "sequencer/model/write_log.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/hash.h"

namespace henge {
namespace {

// Makes up an operation id for the erasure of `key`, so that erasures fit into the table of writes and count against
// its size limit.
OpId IdOfErasure(const RecordKey& key) { return {Hash64(key.key, key.bucket.value()), 0}; }

}  // namespace

void WriteLog::Add(OpId id, const Entry& entry) {
  if (!entries_.insert_or_assign(id, entry).second) return;
  order_.push_back(id);
  if (order_.size() <= writes_max_) return;
  const auto oldest = entries_.find(order_.front());
  HENGE_CHECK(oldest != entries_.end());
  since_ = std::max(since_, oldest->second.noted);
  entries_.erase(oldest);
  order_.pop_front();
}

void WriteLog::Note(const RecentWrite& write, MonotonicTime now) { Add(write.id, {write.reply, now}); }

void WriteLog::NoteErasure(const RecordKey& key, MonotonicTime now) { Add(IdOfErasure(key), {.noted = now}); }

std::optional<RecentWrite> WriteLog::Find(OpId id) const {
  const auto found = entries_.find(id);
  if (found == entries_.end()) return std::nullopt;
  return RecentWrite{id, found->second.reply, /*chosen=*/true};
}

MonotonicTime WriteLog::CompleteSince(const RecordKey& key) const {
  const auto erasure = entries_.find(IdOfErasure(key));
  return erasure == entries_.end() ? since_ : std::max(since_, erasure->second.noted);
}

}  // namespace henge
