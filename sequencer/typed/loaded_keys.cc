#include "sequencer/typed/loaded_keys.h"

namespace henge {
namespace {

// Of a node of a list or a tree, with its share of a table.
constexpr size_t kLinkBytes = 64;
// One call passes over so many keys that have to stay.
constexpr int kKeysPassedMax = 256;

}  // namespace

const LoadedKeyPtr& LoadedKeys::Of(const RecordKey& key, uint64_t tenure) {
  if (const auto found = places_.find({key.bucket, key.key}); found != places_.end()) {
    const LoadedKeyPtr& loaded = *found->second;
    loaded->recent = true;
    if (loaded->tenure == tenure) return loaded;
    Drop(found->second);
  }
  const LoadedKeyPtr& loaded = order_.emplace_back(std::make_shared<LoadedKey>());
  loaded->key = key;
  loaded->tenure = tenure;
  places_.emplace(std::pair(key.bucket, std::string_view(loaded->key.key)), std::prev(order_.end()));
  Recount(*loaded);
  return loaded;
}

bool LoadedKeys::OnWrite(const RecordKey& key, const Object& record) {
  const auto found = places_.find({key.bucket, key.key});
  if (found == places_.end()) return !record.empty();
  LoadedKey& loaded = **found->second;
  const bool is_news = !loaded.vv.Covers(record.vv());
  if (found->second->use_count() == 1 && record.vv() != loaded.vv) {
    Drop(found->second);
  } else if (is_news) {
    loaded.ready = false;
    ++loaded.changes;
  }
  return is_news;
}

void LoadedKeys::Recount(LoadedKey& key) {
  bytes_ -= key.counted_bytes;
  key.counted_bytes = sizeof(key) + 2 * kLinkBytes + key.key.key.size() + key.head.bytes() +
                      key.head.fields.size() * (sizeof(Cell) + kLinkBytes);
  bytes_ += key.counted_bytes;
}

void LoadedKeys::Trim() {
  for (int passed = 0; bytes_ > bytes_max_ && passed < kKeysPassedMax;) {
    const bool spared = std::exchange(order_.front()->recent, false) && passed < kKeysPassedMax / 2;
    if (!spared && order_.front().use_count() == 1) {
      Drop(order_.begin());
    } else {
      order_.splice(order_.end(), order_, order_.begin());
      ++passed;
    }
  }
}

void LoadedKeys::Drop(Place place) {
  LoadedKey& key = **place;
  if (key.expiry_timer.has_value()) loop_.Cancel(*key.expiry_timer);
  bytes_ -= key.counted_bytes;
  places_.erase({key.key.bucket, key.key.key});
  order_.erase(place);
}

}  // namespace henge
