#include "redis/streams/entry_deleter.h"

#include <algorithm>

#include "redis/streams/stream_marks.h"

namespace henge {

std::optional<ReferencePolicy> ParseReferencePolicy(std::string_view word) {
  if (IsWord(word, "keepref")) return ReferencePolicy::kKeepRef;
  if (IsWord(word, "delref")) return ReferencePolicy::kDelRef;
  if (IsWord(word, "acked")) return ReferencePolicy::kAcked;
  return std::nullopt;
}

EntryDeleter::EntryDeleter(const StreamKey& stream, ReferencePolicy policy)
    : stream_(stream), policy_(policy), facts_(stream.Facts()) {
  // Store the stream's metadata (StreamFacts) first. After a merge it may be missing, and the key would then vanish
  // with its last entry.
  stream_.SetFacts(facts_);
  if (policy != ReferencePolicy::kKeepRef) groups_ = GroupsOfStream(stream_);
}

EntryFate EntryDeleter::Delete(StreamId id) {
  for (const ConsumerGroup& group : groups_) {
    const std::optional<PendingEntry> pending = group.FindPending(id);
    if (policy_ == ReferencePolicy::kAcked && (pending || IsUndelivered(group, id))) return EntryFate::kReferenced;
    if (pending && !group.ErasePending(*pending)) return EntryFate::kAbsent;
  }
  const Element* const entry = stream_.Entry(id).member;
  if (entry == nullptr || !stream_.Erase(entry->name())) return EntryFate::kAbsent;
  ForgetMarks(stream_, {id, id});
  facts_.greatest_deleted = std::max(facts_.greatest_deleted, id);
  has_deleted_ = true;
  return EntryFate::kDeleted;
}

void EntryDeleter::Finish() const {
  if (!has_deleted_) return;
  stream_.SetFacts(facts_);
  stream_.call().Notify('t', "xdel", stream_.key());
}

size_t EntryDeleter::Trim(size_t among, size_t most) {
  StreamId last = kGreatestStreamId;
  // Stop at the slowest group's cursor. Otherwise each XADD would walk through that group's whole backlog.
  if (policy_ == ReferencePolicy::kAcked) {
    for (const ConsumerGroup& group : groups_) last = std::min(last, ShownCursor(group).last);
  }
  // The groups' bookkeeping members sort after the entries, so removing such members doesn't change the first entry's
  // rank.
  const size_t begin = stream_.EntryRanks().begin;
  size_t deleted = 0;
  for (size_t seen = 0; seen < among && deleted < most && stream_.call().Spend(kStepsOfElement); ++seen) {
    const StreamId id = DecodeStreamId(stream_.members().At(begin + seen - deleted).name().substr(1));
    if (id > last) break;
    if (Delete(id) == EntryFate::kDeleted) ++deleted;
  }
  return deleted;
}

}  // namespace henge
