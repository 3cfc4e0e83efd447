#include "sequencer/typed/loaded_keys.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

// The estimated overhead of one node of a list or a tree, including its share of a hash table.
constexpr size_t kLinkBytes = 64;
// One call of Trim() skips at most this many keys that must stay.
constexpr int kKeysPassedMax = 256;
constexpr size_t kLoadedCacheBytesMax = size_t{2} << 20;
// A cache's collection above this size stays loaded like a collection with pages, because unpacking it again would cost
// far more than a command.
constexpr size_t kUnpackedAgainBytesMax = size_t{32} << 10;

// Limits the memory for the names of keys that other sites have written. It holds about 50,000 names, more than arrive
// while a client's node lists a database for a script.
constexpr size_t kArrivalBytesMax = size_t{4} << 20;

LoadedKey::Kind KindOfLoaded(const LoadedKey& key) {
  using Kind = LoadedKey::Kind;
  if (!key.in_cache) return key.head.pages > 0 ? Kind::kPaged : Kind::kWhole;
  return key.UsesPages() && key.collection->bytes() > kUnpackedAgainBytesMax ? Kind::kPaged : Kind::kCached;
}

}  // namespace

const LoadedKeyPtr& LoadedKeys::Of(const RecordKey& key, uint64_t tenure) {
  if (const auto found = places_.find({key.bucket, key.key}); found != places_.end()) {
    const LoadedKeyPtr& loaded = *found->second;
    loaded->recent = true;
    if (loaded->tenure == tenure) return loaded;
    Drop(found->second);
  }
  const LoadedKeyPtr& loaded = whole_.order.emplace_back(std::make_shared<LoadedKey>());
  loaded->key = key;
  loaded->tenure = tenure;
  places_.emplace(std::pair(key.bucket, std::string_view(loaded->key.key)), std::prev(whole_.order.end()));
  Recount(*loaded);
  return loaded;
}

const LoadedKey* LoadedKeys::Peek(const RecordKey& key) const {
  const auto found = places_.find({key.bucket, key.key});
  return found == places_.end() ? nullptr : found->second->get();
}

bool LoadedKeys::WasUsedIn(uint64_t run, const RecordKey& key) const {
  const LoadedKey* const loaded = Peek(key);
  return loaded != nullptr && loaded->used_in == run;
}

std::optional<LoadedKeys::Found> LoadedKeys::FindOfRecord(const RecordKey& key) {
  std::optional<PageName> page;
  if (IsPageBucket(key.bucket)) page = ParsePageKey(key);
  const RecordKey& head = page.has_value() ? page->head : key;
  const auto found = places_.find({head.bucket, head.key});
  if (found == places_.end()) return std::nullopt;
  return Found{found->second, page.has_value() ? page->page : 0};
}

LoadedKey* LoadedKeys::PeekOfRecord(const RecordKey& record, PageNumber* page) {
  const std::optional<Found> found = FindOfRecord(record);
  if (!found.has_value()) return nullptr;
  *page = found->page;
  return found->place->get();
}

void LoadedKeys::OnOwnWrite(const RecordKey& key, uint64_t minter, const std::optional<RecordSummary>& stored) {
  const std::optional<Found> found = FindOfRecord(key);
  if (!found.has_value()) return;
  LoadedKey& loaded = **found->place;
  loaded.rewritten = true;
  if (TypedRecord* const record = loaded.FindRecord(found->page); record != nullptr) {
    record->stored = loaded.tenure == minter ? stored : std::nullopt;
    if (found->page != 0 && record->stored.has_value()) loaded.collection->NoteStored(found->page);
  }
}

bool LoadedKeys::OnWrite(const RecordKey& key, const Object& record) {
  if (!record.empty()) absent_.Forget(key);
  const std::optional<Found> found = FindOfRecord(key);
  if (!found.has_value()) return !record.empty();
  LoadedKey& loaded = **found->place;
  loaded.rewritten = true;
  ++news_;
  if (TypedRecord* const known = loaded.FindRecord(found->page); known != nullptr) known->stored.reset();
  if (found->page != 0) {
    return loaded.collection == nullptr ? !record.empty() : loaded.collection->NoteWrite(found->page, record.vv());
  }
  const bool is_news = !loaded.vv.Covers(record.vv());
  if (found->place->use_count() == 1 && record.vv() != loaded.vv && loaded.head.pages == 0) {
    Drop(found->place);
  } else if (is_news) {
    loaded.ready = false;
    ++loaded.changes;
  }
  return is_news;
}

void LoadedKeys::NoteArrival(const RecordKey& key) {
  absent_.Forget(key);
  arrivals_.emplace_back(NewMark(), key);
  arrival_bytes_ += kLinkBytes + key.key.size();
  for (; arrival_bytes_ > kArrivalBytesMax; arrivals_.pop_front()) {
    const auto& [mark, oldest] = arrivals_.front();
    last_forgotten_arrival_ = mark;
    arrival_bytes_ -= kLinkBytes + oldest.key.size();
  }
}

void LoadedKeys::ForEachArrivalSince(uint64_t mark, absl::FunctionRef<void(const RecordKey&)> visit) const {
  for (auto at = arrivals_.rbegin(); at != arrivals_.rend() && at->first > mark; ++at) visit(at->second);
}

void LoadedKeys::Count(LoadedKey& key, size_t bytes) {
  const size_t growth = bytes - std::exchange(key.counted_bytes, bytes);  // modulo 2^64
  GroupOf(key).bytes += growth;
  if (key.counted_as != LoadedKey::Kind::kPaged) return;
  memory_->bytes.fetch_add(growth, std::memory_order_relaxed);
  if (bytes > largest_bytes()) largest_ = &key;
  if (bytes == 0 && largest_ == &key) largest_ = nullptr;
}

void LoadedKeys::Recount(LoadedKey& key) {
  const LoadedKey::Kind kind = KindOfLoaded(key);
  if (key.counted_as != kind) {
    Count(key, 0);
    Group& former = GroupOf(key);
    key.counted_as = kind;
    GroupOf(key).order.splice(GroupOf(key).order.end(), former.order, places_.at({key.key.bucket, key.key.key}));
  }
  Count(key, sizeof(key) + 2 * kLinkBytes + key.key.key.size() + key.head.string.bytes() +
                 (key.collection == nullptr ? 0 : key.collection->bytes()));
}

void LoadedKeys::Unload(const RecordKey& key) {
  const std::optional<Found> found = FindOfRecord(key);
  if (found.has_value() && found->place->use_count() == 1) Drop(found->place);
}

bool LoadedKeys::UnloadAll(absl::FunctionRef<bool(const RecordKey&)> is_unwanted) {
  bool is_complete = true;
  for (Group* const group : {&whole_, &paged_, &cached_}) {
    for (auto next = group->order.begin(); next != group->order.end();) {
      const auto place = next++;
      if (!is_unwanted((*place)->key)) continue;
      if (place->use_count() == 1) {
        Drop(place);
      } else {
        is_complete = false;
      }
    }
  }
  return is_complete;
}

void LoadedKeys::Trim() {
  Trim(whole_, [this] { return whole_.bytes > bytes_max_; });
  Trim(cached_, [this] { return cached_.bytes > std::min(kLoadedCacheBytesMax, bytes_max_); });
  // The last remaining collection with pages is never unloaded. Otherwise a collection that alone fills the budget
  // would be reloaded for every command.
  Trim(paged_, [this] {
    return paged_.bytes > memory_->share && paged_.order.size() > 1 &&
           memory_->bytes.load(std::memory_order_relaxed) > memory_->bytes_max;
  });
}

void LoadedKeys::Trim(Group& group, absl::FunctionRef<bool()> is_full) {
  std::list<LoadedKeyPtr>& order = group.order;
  for (int passed = 0; is_full() && passed < kKeysPassedMax;) {
    HENGE_CHECK(!order.empty());
    const bool spared = std::exchange(order.front()->recent, false) && passed < kKeysPassedMax / 2;
    if (!spared && order.front().use_count() == 1) {
      Drop(order.begin());
    } else {
      order.splice(order.end(), order, order.begin());
      ++passed;
    }
  }
}

void LoadedKeys::ForEach(absl::FunctionRef<void(const LoadedKey&)> visit) const {
  for (const Group* const group : {&whole_, &paged_, &cached_}) {
    for (const LoadedKeyPtr& key : group->order) visit(*key);
  }
}

void LoadedKeys::Drop(Place place) {
  LoadedKey& key = **place;
  if (key.expiry_timer.has_value()) loop_.Cancel(*key.expiry_timer);
  if (!key.in_cache) last_unloaded_write_ = std::max(last_unloaded_write_, key.saved_in);
  Count(key, 0);
  places_.erase({key.key.bucket, key.key.key});
  GroupOf(key).order.erase(place);
}

}  // namespace henge
