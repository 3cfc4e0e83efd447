#include "sequencer/model/range_draft.h"

#include <algorithm>
#include <utility>

namespace henge {

RecordRange RangeDraft::StoredRange() const {
  RecordRange stored = asked_.keys;
  stored.start.insert(0, tag_);
  stored.end.insert(0, tag_);
  return stored;
}

void RangeDraft::NoteWrite(const RecordKey& key) {
  if (key.bucket != asked_.keys.bucket || !key.key.starts_with(tag_)) return;
  const std::string_view name = ClientKeyOf(key.key);
  if (!asked_.keys.Contains(name) || written_.contains(name)) return;
  written_.emplace(name);
  if (written_.size() <= kWrittenKeysMax) return;
  written_.erase(written_.find(LastWritten()));
  forgot_writes_ = true;
}

void RangeDraft::Add(JobPage::Entry stored) {
  bytes_ += stored.Bytes();
  listed_.push_back({std::move(stored)});
}

void RangeDraft::AddLoaded(std::string key, size_t bytes) {
  bytes_ += key.size() + bytes;
  listed_.push_back({{std::move(key)}, /*is_loaded=*/true});
}

void RangeDraft::Cover(std::string_view last, bool done) {
  last_ = last;
  done_ = done;
}

std::vector<RangeDraft::Candidate> RangeDraft::Candidates() const {
  std::vector<Candidate> all;
  all.reserve(listed_.size() + written_.size());
  for (const Listed& one : listed_) {
    if (!written_.contains(one.entry.key)) all.push_back({&one.entry.key, one.is_loaded ? nullptr : &one.entry});
  }
  const auto listed = std::ssize(all);
  for (const std::string& key : written_) all.push_back({&key});
  if (asked_.keys.reverse) std::reverse(all.begin() + listed, all.end());
  std::inplace_merge(all.begin(), all.begin() + listed, all.end(),
                     [this](const Candidate& a, const Candidate& b) { return asked_.keys.Before(*a.key, *b.key); });
  return all;
}

JobPage RangeDraft::Page(int64_t now_ms, Reader read) const {
  JobPage page{.last = last_, .done = done_};
  if (forgot_writes_ && (page.done || asked_.keys.Before(LastWritten(), page.last))) {
    page.last = LastWritten();
    page.done = false;
  }
  page.entries.reserve(listed_.size());
  size_t bytes = 0;
  for (const Candidate& candidate : Candidates()) {
    if (!page.done && asked_.keys.Before(page.last, *candidate.key)) break;
    std::optional<JobPage::Entry> entry = candidate.stored == nullptr ? read(*candidate.key) : *candidate.stored;
    if (!entry.has_value() || (entry->expires_at_ms != 0 && entry->expires_at_ms <= now_ms)) continue;
    const size_t with_entry = bytes + entry->Bytes();
    const bool fits =
        page.entries.size() < asked_.keys.limit && bytes < asked_.bytes_max && with_entry <= kPageBytesMax;
    if (!fits && !page.entries.empty()) {
      page.last = page.entries.back().key;
      page.done = false;
      break;
    }
    bytes = with_entry;
    page.entries.push_back(*std::move(entry));
  }
  return page;
}

}  // namespace henge
