// The part of a job's keyspace that lists keys. The client's node scans the stored keys and sends that list with the
// job. This code adds the keys that are in memory.
#include <algorithm>
#include <utility>

#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "sequencer/typed/job_keyspace.h"

namespace henge {

// `listing_mark` says when this sequencer asked for the list of keys. The list is usable unless a key written since
// then has left memory. The value includes the Tenure's random id, so a value from another Tenure falls outside the
// valid range.
bool JobKeyspace::HasUsableListing(const KeySelection& wanted) const {
  if (!database_->listing.has_value() || !database_->listed.Includes(wanted)) return false;
  if (database_->listing_mark == 0 || listed_.contains(database_->number)) return true;
  const uint64_t asked_in = database_->listing_mark - tenure_.id();
  if (bucket_->shared() && tenure_.keys.last_forgotten_arrival() >= asked_in) return false;
  return tenure_.keys.last_unloaded_write() < asked_in && asked_in < command_;
}

void JobKeyspace::AddToListed(const RecordKey& key, ListedKeys* listed) {
  if (key.partition != tenure_.partition() || key.bucket != bucket_->id) return;
  const uint32_t segment = selects_keys() ? SegmentOf(key.bucket, key.key) : 0;
  if (segment < database_->listed.first || segment >= database_->listed.end) return;
  listed->names[segment].emplace(ClientKey(*bucket_, key.key));
}

// The job's list of keys lacks the keys created after the list was made. Each such key is either still in memory, or is
// on record as written by another site (LoadedKeys::NoteArrival).
const JobKeyspace::ListedKeys* JobKeyspace::ListKeys(const KeySelection& wanted) {
  crosses_slots_ = true;
  if (!flushes_ && !HasUsableListing(wanted) && !aborted()) {
    Need(JobResult::Need::kListing, database_->number);
    wanted_ = wanted;
  }
  if (aborted()) return nullptr;
  ListedKeys& listed = listed_[database_->number];
  const bool is_new = listed.names.empty();
  listed.names.resize(KeySelection::kSegments);
  if (is_new && !flushes_) {
    for (const std::string& name : *database_->listing) listed.names[SegmentOfKey(name)].insert(name);
    tenure_.keys.ForEach([&](const LoadedKey& key) {
      const bool may_be_unlisted = !selects_keys() || key.saved_in != 0;
      if (may_be_unlisted && key.tenure == tenure_.id() && key.type() != KeyType::kNone) AddToListed(key.key, &listed);
    });
    if (database_->listing_mark != 0) {
      tenure_.keys.ForEachArrivalSince(database_->listing_mark - tenure_.id(),
                                       [&](const RecordKey& key) { AddToListed(key, &listed); });
    }
  }
  for (; listed.used < used_.size(); ++listed.used) AddToListed(used_[listed.used].key->key, &listed);
  return &listed;
}

std::vector<std::string> JobKeyspace::AllKeys() {
  std::vector<std::string> names = SelectKeys(KeySelection()).names;
  std::ranges::sort(names);
  std::erase_if(names, [this](const std::string& name) { return TypeOf(name) == KeyType::kNone; });
  return names;
}

// Goes on beyond the wanted segments to fill a page of the scan's results, but not so far that every page visits all
// key names.
Keyspace::Selected JobKeyspace::SelectKeys(const KeySelection& wanted) {
  constexpr size_t kSelectedNamesUsual = 2048;
  const ListedKeys* const listed = ListKeys(wanted);
  if (listed == nullptr) return {};
  Selected selected{.names = {}, .end = wanted.first};
  const auto goes_on = [&] { return selected.end < wanted.end || selected.names.size() < kSelectedNamesUsual; };
  for (; selected.end < database_->listed.end && goes_on(); ++selected.end) {
    const std::set<std::string>& names = listed->names[selected.end];
    selected.names.insert(selected.names.end(), names.begin(), names.end());
  }
  return selected;
}

uint32_t JobKeyspace::SegmentOfKey(std::string_view key) {
  if (!selects_keys()) return 0;
  last_ = nullptr;
  Name(*bucket_, key);
  return SegmentOf(name_.bucket, name_.key);
}

}  // namespace henge
