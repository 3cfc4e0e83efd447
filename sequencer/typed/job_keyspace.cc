#include "sequencer/typed/job_keyspace.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "commands/command_runner.h"
#include "commands/reply_writer.h"
#include "core/base/hash.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/slot.h"
#include "core/model/types/stored_key.h"
#include "core/model/versions/hlc.h"

namespace henge {
namespace {

constexpr size_t kJobKeysMax = 131'072;
constexpr size_t kUndoBytesMax = size_t{128} << 20;
// No further command of a job begins once it has changed or holds so much.
constexpr size_t kJobBytesUsual = size_t{1} << 20;
// A key that lapses is written whole. Beyond so many changes a read leaves that to the next one, or to the sweep.
constexpr size_t kLapseBytesMax = size_t{4} << 20;
constexpr size_t kChangeHeaderBytes = 64;
constexpr size_t kPrefetchedKeysMax = 32;

std::string CollectionTooLarge(size_t bytes_max, const char* remedy) {
  return absl::StrCat("OOM the collection needs more than its ", bytes_max >> 20, " MiB of memory: ", remedy,
                      ", or raise limits.collection_memory");
}

size_t HeldCacheBytes(const LoadedKey& key) { return key.type() == KeyType::kNone ? 0 : key.CacheBytes(); }

// It begins with the words of Redis, which clients look for.
std::string CacheIsFull(EvictionPolicy policy) {
  return absl::StrCat("OOM command not allowed when used memory > 'maxmemory'. The cache is full, and ", NameOf(policy),
                      policy == EvictionPolicy::kNoEviction ? " evicts nothing" : " evicts only keys with a TTL",
                      ": delete keys, or change --max-memory or --eviction");
}

}  // namespace

JobKeyspace::JobKeyspace(Tenure& tenure, const CommandJob& job, int64_t now_ms, uint64_t seed)
    : tenure_(tenure),
      job_(job),
      write_{tenure.writer(), now_ms},
      random_(seed),
      run_(tenure.keys.NewMark()),
      first_bucket_(tenure.core.ring->state().FindBucket(job.databases[0].bucket)),
      cache_(tenure.core.voter.caches().Of(job.databases[0].bucket)) {
  used_.reserve(job.commands.size());
}

JobKeyspace::~JobKeyspace() {
  for (const Use& use : used_) {
    if (use.key->collection != nullptr) use.key->collection->Keep();
  }
}

// Most commands have their key in the second word.
void JobKeyspace::Prefetch(std::span<const CommandWords> commands) {
  absl::InlinedVector<const LoadedKey*, kPrefetchedKeysMax> found;
  for (const CommandWords& words : commands.first(std::min(commands.size(), kPrefetchedKeysMax))) {
    if (words.size() < 2 || words[1].size() > kKeyBytesMax) continue;
    Name(*first_bucket_, words[1]);
    if (const LoadedKey* const key = tenure_.keys.Peek(name_); key != nullptr) found.push_back(key);
  }
  for (const LoadedKey* const key : found) {
    __builtin_prefetch(&key->used_in);
    __builtin_prefetch(key->head.string.text().data());
  }
}

void JobKeyspace::BeginCommand() {
  database_ = job_.databases.data();
  bucket_ = first_bucket_;
  last_ = nullptr;
  command_ = tenure_.keys.NewMark();
  disk_need_ = DiskNeed();
  first_undo_ = undo_.size();
  first_message_ = messages_.size();
}

bool JobKeyspace::EndCommand(std::string reply, JobResult* result) {
  CheckSize();
  if (is_cache()) {
    CheckCacheRoom();
  } else {
    CheckGrowth();
  }
  if (!aborted()) {
    held_bytes_ += result->replies.emplace_back(std::move(reply)).size();
    stores_ = stores_ || disk_need_.stores();
    return !flushes_ && std::cmp_less(changed_bytes_, kJobBytesUsual) && held_bytes_ < kJobBytesUsual &&
           used_.size() < kJobKeysMax / 16;
  }
  UndoTo(first_undo_);
  messages_.resize(first_message_);
  result->need = need_;
  result->database = needed_database_;
  if (need_ == JobResult::Need::kListing && tenure_.uses_entries() && !is_cache()) {
    result->listing_mark = tenure_.id() + command_;
  }
  if (need_ == JobResult::Need::kNothing) result->replies.push_back(ErrorReply(*error_));
  return false;
}

void JobKeyspace::UndoTo(size_t length) {
  flushes_ = false;
  for (; undo_.size() > length; undo_.pop_back()) {
    Undo& undo = undo_.back();
    undo.key->saved_in = undo.saved_in;
    undo.key->marks = undo.marks;
    if (undo.key->collection != nullptr) undo.key->collection->UndoTo(undo.steps);
    static_cast<HeadCore&>(undo.key->head) = std::move(undo.head);
  }
}

void JobKeyspace::Abort(std::string error) {
  if (!aborted()) error_ = std::move(error);
}

void JobKeyspace::Need(JobResult::Need need, int database) {
  if (aborted()) return;
  need_ = need;
  needed_database_ = database;
  Abort("ERR the command runs again");
}

uint64_t JobKeyspace::Random() { return Hash64("random", ++random_); }

bool JobKeyspace::Select(int number) {
  const auto* const found = std::ranges::find(job_.databases, number, &JobDatabase::number);
  if (found == job_.databases.end()) {
    if (number >= 0 && number < kRedisDatabases) Need(JobResult::Need::kDatabase, number);
    return false;
  }
  const Bucket* const bucket = tenure_.core.ring->state().FindBucket(found->bucket);
  if (bucket == nullptr || !bucket->typed || (tenure_.alone() && bucket->mode == BucketMode::kStrict)) return false;
  if (bucket != first_bucket_ && (is_cache() || bucket->cache.has_value())) return false;
  database_ = found;
  bucket_ = bucket;
  last_ = nullptr;
  return true;
}

void JobKeyspace::Name(const Bucket& bucket, std::string_view key) {
  name_.bucket = bucket.id;
  name_.key.assign(bucket.home.has_value() ? PartitionTag(*bucket.home) : "").append(key);
}

LoadedKey& JobKeyspace::Find(std::string_view key) {
  const size_t key_bytes_max = kKeyBytesMax - (bucket_->home.has_value() ? kPartitionTagBytes : 0);
  name_.partition = bucket_->home.has_value() ? *bucket_->home : PartitionOf(key);
  Name(*bucket_, key);
  if (key.size() > key_bytes_max) {
    Abort(absl::StrCat("ERR the key has ", key.size(), " bytes, the limit is ", key_bytes_max));
  } else if (name_.key.empty()) {
    Abort("ERR a key of a spread bucket can't be empty");
  } else if (name_.partition != tenure_.partition()) {
    Abort("CROSSSLOT Keys in request don't hash to the same slot");
  } else if (used_.size() >= kJobKeysMax && !tenure_.keys.WasUsedIn(run_, name_)) {
    // A key that the command has seen must not vanish under it.
    Abort(absl::StrCat("ERR a command, transaction or script may use at most ", kJobKeysMax, " keys"));
  } else {
    const LoadedKeyPtr& loaded = tenure_.keys.Of(name_, tenure_.id());
    if (std::exchange(loaded->used_in, run_) != run_) {
      if (is_cache()) tenure_.caches.Open(loaded);
      used_.push_back({loaded, database_});
      if (flushes_) DeleteFlushed(*loaded);
    }
    if (tenure_.keys.IsLoaded(*loaded)) return *loaded;
    lacks_keys_ = true;
    return stand_ins_[name_];
  }
  return stand_ins_[RecordKey()];
}

template <class Change>
void JobKeyspace::Write(LoadedKey& key, Change change) {
  const size_t key_bytes = key.key.key.size();
  if (key.saved_in != command_) {
    if (!HasWritten(key))
      changed_bytes_ +=
          static_cast<int64_t>(kChangeHeaderBytes + key_bytes + (is_cache() ? key.BatchBytes() : key.head_bytes()));
    held_bytes_ += sizeof(Undo) + key.head.string.bytes();
    if (undo_.empty()) undo_.reserve(job_.commands.size());
    const HeadCore& core = key.head;
    undo_.push_back({&key, std::exchange(key.saved_in, command_), core,
                     key.collection == nullptr ? 0 : key.collection->steps(), key.member_bytes(), key.marks,
                     is_cache() ? HeldCacheBytes(key) : 0});
  }
  changed_bytes_ -= static_cast<int64_t>(key.BatchBytes());
  change();
  changed_bytes_ += static_cast<int64_t>(key.BatchBytes());
}

LoadedKey& JobKeyspace::Held(std::string_view key) {
  if (last_ == nullptr || ClientKey(*bucket_, name_.key) != key) {
    last_ = &Find(key);
    if (uses_keys_) last_->use.Note(now_ms());
  }
  return *last_;
}

bool JobKeyspace::MayLapse() const {
  const ClusterState& state = tenure_.core.ring->state();
  return !is_cache() && bucket_->mode != BucketMode::kStrict && state.members.size() > 1 &&
         state.level >= kLevelOfWholeBatches;
}

// A key expires by a write, so that no sequencer with a slower clock shows it again (T18).
LoadedKey& JobKeyspace::Read(std::string_view key) {
  LoadedKey& found = Held(key);
  if (!found.head.HasExpired(now_ms()) || found.HeldType() == KeyType::kNone) return found;
  if (!found.head.lapsed && !MayLapse()) return Open(key);
  if (!found.head.lapsed && std::cmp_less(changed_bytes_, kLapseBytesMax)) {
    Write(found, [&] { found.head.Lapse(write_); });
    found.paged_before = std::max(found.paged_before, Era(write_.writer.era.value() + 1));
    NotifyExpired(key, *this);
  }
  return stand_ins_[RecordKey()];
}

LoadedKey& JobKeyspace::Open(std::string_view key) {
  LoadedKey& found = Held(key);
  if (found.head.HasExpired(now_ms()) && found.HeldType() != KeyType::kNone) {
    Write(found, [&] { found.Expire(write_); });
    if (!found.head.lapsed) NotifyExpired(key, *this);
  }
  return found;
}

bool JobKeyspace::CheckComplete(const LoadedKey& key) {
  if (!key.complete()) Abort(CollectionTooLarge(tenure_.keys.collection_bytes_max(), "delete the key"));
  return key.complete();
}

// At the end of a command, so that one which removes more than it adds always works.
void JobKeyspace::CheckGrowth() {
  const size_t bytes_max = tenure_.keys.collection_bytes_max();
  for (const Undo& before : std::span(undo_).subspan(first_undo_)) {
    if (before.key->member_bytes() > std::max(bytes_max, before.member_bytes)) {
      Abort(CollectionTooLarge(bytes_max, "remove members"));
    }
  }
}

void JobKeyspace::CheckSize() {
  if (std::cmp_less_equal(changed_bytes_, kJobBytesMax) && held_bytes_ <= kUndoBytesMax) return;
  Abort(absl::StrCat("ERR a command, transaction or script may change at most ", kJobBytesMax >> 20,
                     " MiB: nothing was changed"));
}

template <class Change>
void JobKeyspace::Store(std::string_view key, KeyType type, size_t bytes, Change change) {
  if (bytes > kValueBytesMax) Abort(absl::StrCat("ERR the value has ", bytes, " bytes, the limit is ", kValueBytesMax));
  LoadedKey& found = Open(key);
  if (IsCollection(type) && CheckComplete(found) && found.head.pages == kPagesMax) {
    Abort(absl::StrCat("ERR a collection may have at most ", kPagesMax, " pages: remove members"));
  }
  if (aborted()) return;
  Write(found, [&] {
    if (found.type() != type) {
      if (found.type() != KeyType::kNone) found.Delete(write_);
      if (found.head.newest == 0) found.head.born = tenure_.core.reaping.eras.Of(tenure_.partition()).floor;
      found.Create(write_, type, bucket_->ttl_ms == 0 ? 0 : now_ms() + static_cast<int64_t>(bucket_->ttl_ms));
    }
    change(found);
    if (is_cache()) found.marks = {.cas = tenure_.caches.NextBallot()};
  });
  disk_need_.NoteStored(call_, bytes);
  if (IsCollection(type)) held_bytes_ += 2 * kChangeHeaderBytes + bytes;
  CheckSize();
}

void JobKeyspace::SetText(std::string_view key, std::string text) {
  Store(key, KeyType::kString, text.size(), [&](LoadedKey& found) { found.head.SetText(write_, std::move(text)); });
}

void JobKeyspace::SetBits(std::string_view key, std::string text) {
  Store(key, KeyType::kString, text.size(),
        [&](LoadedKey& found) { found.head.Raise(write_, PartKind::kBits, std::move(text)); });
}

void JobKeyspace::SetRegisters(std::string_view key, std::string text) {
  Store(key, KeyType::kString, text.size(),
        [&](LoadedKey& found) { found.head.Raise(write_, PartKind::kRegisters, std::move(text)); });
}

void JobKeyspace::Add(std::string_view key, int64_t delta) {
  Store(key, KeyType::kString, 0, [&](LoadedKey& found) { found.head.Add(write_, delta); });
}

const MemberIndex& JobKeyspace::Members(std::string_view key) {
  const LoadedKey& found = Read(key);
  if (!IsCollection(found.type())) return Keyspace::Members(key);
  CheckComplete(found);
  return found.collection->members();
}

void JobKeyspace::SetMember(std::string_view key, KeyType type, std::string_view name, std::string_view value,
                            Winner winner) {
  const PartKind kind = winner == Winner::kGreatest ? PartKind::kGreatest : PartKind::kValue;
  Store(key, type, std::max(name.size(), value.size()),
        [&](LoadedKey& found) { found.collection->Set(write_, name, kind, value); });
}

void JobKeyspace::AddToMember(std::string_view key, KeyType type, std::string_view name, int64_t delta) {
  Store(key, type, name.size(), [&](LoadedKey& found) { found.collection->Add(write_, name, delta); });
}

// The size counts at the end of the command, since further removals may empty the page.
void JobKeyspace::DeleteMember(std::string_view key, std::string_view name) {
  const Element* const member = Members(key).Find(name);
  if (member == nullptr || aborted()) return;
  disk_need_.NoteRemoved(call_, std::max(name.size(), member->value().size()));
  LoadedKey& found = Read(key);
  Write(found, [&] {
    found.collection->Remove(write_, name);
    if (is_cache()) found.marks = {.cas = tenure_.caches.NextBallot()};
  });
  held_bytes_ += kChangeHeaderBytes;
}

Keyspace::Origin JobKeyspace::OriginOfNextWrite(std::string_view key) {
  Origin origin{Held(key).head.PeekStamp(now_ms()), tenure_.id(), std::nullopt};
  if (tenure_.alone()) origin.alone = tenure_.core.self;
  return origin;
}

void JobKeyspace::Delete(std::string_view key) {
  if (Held(key).HeldType() == KeyType::kNone) return;
  LoadedKey& found = Open(key);
  Write(found, [&] { found.Delete(write_); });
  CheckSize();
}

// No list has all keys of a cache: the other owners may hold one that this node has evicted (T27). The flush itself
// waits for CloseCache, since the run may be undone. Until then, each key is deleted as the run meets it.
bool JobKeyspace::Flush() {
  if (!is_cache() || !bucket_->home.has_value()) return false;
  flushes_ = true;
  for (const Use& use : used_) DeleteFlushed(*use.key);
  held_bytes_ += used_.size() * sizeof(Use);  // so that a script can't repeat this for long
  CheckSize();
  return true;
}

void JobKeyspace::DeleteFlushed(LoadedKey& key) {
  if (key.ready && key.type() != KeyType::kNone) Write(key, [&] { key.Delete(write_); });
}

int64_t JobKeyspace::ExpiresAt(std::string_view key) {
  return TypeOf(key) == KeyType::kNone ? 0 : Read(key).head.expires_at_ms();
}

void JobKeyspace::SetExpiry(std::string_view key, int64_t expires_at_ms) {
  LoadedKey& found = Read(key);
  if (found.type() != KeyType::kNone) Write(found, [&] { found.head.SetExpiry(write_, expires_at_ms); });
  CheckSize();
}

// Of a key that has only now come into memory, the last write is all that is known.
std::optional<KeyUse> JobKeyspace::UseOf(std::string_view key) {
  const LoadedKey& found = Read(key);
  if (found.use.is_known()) return found.use;
  if (is_cache()) return KeyUse::Of(now_ms() - int64_t{1000} * HistoryOf(key).idle_s, /*frequency=*/0);
  return KeyUse::Of(static_cast<int64_t>(found.head.newest >> HybridClock::kLogicalBits), /*frequency=*/0);
}

// Odd for a key that exists. A merge may bring a write with an older stamp, so all writers count.
int64_t JobKeyspace::VersionOf(std::string_view key) {
  const LoadedKey& found = Read(key);
  const Head& head = Held(key).head;
  if (is_cache()) {
    const uint64_t hash = Hash64(absl::StrCat(head.expires_at_ms()), found.marks.cas);
    return found.type() == KeyType::kNone ? 0 : static_cast<int64_t>(hash >> 1 | 1);
  }
  if (found.type() == KeyType::kNone) return static_cast<int64_t>(head.created.first << 2 >> 1);
  uint64_t sum =
      head.newest + head.expiry.first + (found.collection == nullptr ? 0 : found.collection->members().size());
  for (const auto& [writer, stamp] : head.seen) sum = Hash64("writer", sum) + stamp;
  return static_cast<int64_t>(Hash64("version", sum) >> 1 | 1);
}

// The erasure of a tombstone is no change.
bool JobKeyspace::HasChanged(std::string_view key, int64_t version) {
  const int64_t present = VersionOf(key);
  return present != version && !(present == 0 && version % 2 == 0);
}

// The id of a tenure is random, so the mark of another one falls outside the range.
bool JobKeyspace::HasUsableListing() const {
  if (!database_->listing.has_value() || database_->listing_mark == 0) return database_->listing.has_value();
  const uint64_t asked_in = database_->listing_mark - tenure_.id();
  return tenure_.keys.last_unloaded_write() < asked_in && asked_in < command_;
}

// The keys that were created since the listing are still loaded.
std::vector<std::string> JobKeyspace::AllKeys() {
  if (!flushes_ && !HasUsableListing()) Need(JobResult::Need::kListing, database_->number);
  if (aborted()) return {};
  std::vector<std::string> names = database_->listing.value_or(std::vector<std::string>());
  tenure_.keys.ForEach([&](const LoadedKey& loaded) {
    held_bytes_ += sizeof(std::string);  // so that a script can't repeat this for long
    if (loaded.tenure != tenure_.id() || loaded.key.bucket != bucket_->id || (flushes_ && loaded.used_in != run_))
      return;
    if (loaded.type() != KeyType::kNone) names.emplace_back(ClientKey(*bucket_, loaded.key.key));
  });
  CheckSize();
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  std::erase_if(names, [this](const std::string& name) { return TypeOf(name) == KeyType::kNone; });
  return names;
}

void JobKeyspace::Publish(ChannelMessage message) {
  changed_bytes_ += static_cast<int64_t>(kChangeHeaderBytes + message.channel.size() + message.payload.size());
  CheckSize();
  if (!aborted()) messages_.push_back(std::move(message));
}

CacheMarks JobKeyspace::MarksOf(std::string_view key) {
  return TypeOf(key) == KeyType::kNone ? CacheMarks() : Read(key).marks;
}

void JobKeyspace::SetMarks(std::string_view key, const CacheMarks& marks) {
  LoadedKey& found = Read(key);
  if (found.type() != KeyType::kNone) Write(found, [&] { found.marks = marks; });
}

CacheHistory JobKeyspace::HistoryOf(std::string_view key) {
  const LoadedKey& found = Read(key);
  const CacheEntry* const entry = HasWritten(found) ? nullptr : cache_->table.Find(tenure_.partition(), found.key.key);
  if (entry == nullptr || found.read_in == run_) return {.was_read = found.read_in == run_};
  return {entry->was_read, (tenure_.core.voter.caches().now().tick - entry->used) / kCacheTicksPerSecond};
}

void JobKeyspace::NoteRead(std::string_view key, bool hit) {
  ++(hit ? hits_ : misses_);
  Read(key).read_in = run_;
}

bool JobKeyspace::CacheHasRoomFor(int64_t growth) const {
  const CacheTable& table = cache_->table;
  if (!flushes_) return table.HasRoomFor(static_cast<size_t>(std::max<int64_t>(unevictable_growth_ + growth, 0)));
  size_t bytes = 0;
  for (const Use& use : used_) bytes += HeldCacheBytes(*use.key);
  return bytes <= table.settings().bytes_max;
}

void JobKeyspace::CheckCacheRoom() {
  const CacheTable& table = cache_->table;
  int64_t growth = 0;
  int64_t unevictable = 0;
  const bool was_aborted = aborted();
  for (const Undo& before : std::span(undo_).subspan(first_undo_)) {
    const LoadedKey& key = *before.key;
    const size_t bytes = HeldCacheBytes(key);
    const auto more = static_cast<int64_t>(bytes - before.cache_bytes);
    growth += more;
    if (!table.MayEvict(key.head.expires_at_ms() != 0)) unevictable += more;
    if (more > 0 && key.member_bytes() > kValueBytesMax) {
      Abort("OOM a collection in a cache may take at most 1 MiB of memory: remove members, or use a typed bucket");
    } else if (more > 0 && bytes > table.settings().bytes_max) {
      Abort(absl::StrCat("OOM the value takes ", bytes, " bytes of memory, and the whole cache has ",
                         table.settings().bytes_max, ": store less, or raise --max-memory"));
    }
  }
  if (growth > 0 && !table.MayEvict(/*expires=*/false) && !CacheHasRoomFor(growth)) {
    Abort(CacheIsFull(table.settings().eviction));
  }
  refused_ = aborted() && !was_aborted;
  if (!aborted()) unevictable_growth_ += unevictable;
}

std::shared_ptr<void> JobKeyspace::CloseCache(const SequencedRequest& request) {
  const bool mutates = IsMutation(request.request.op);
  if (flushes_) {
    const uint64_t flushed_at = tenure_.caches.Flush(first_bucket_->id);
    for (const Use& use : used_) use.key->flushed_at = flushed_at;
  }
  for (const Use& use : used_) tenure_.caches.Close(use.key, {use.key->read_in == run_, HasWritten(*use.key), mutates});
  cache_->metrics.hits += hits_ * request.readers;
  cache_->metrics.misses += misses_ * request.readers;
  if (refused_) ++cache_->metrics.refusals;
  if (unevictable_growth_ <= 0) return nullptr;
  const auto bytes = static_cast<size_t>(unevictable_growth_);
  cache_->table.usage()->reserved += bytes;
  return {nullptr, [usage = cache_->table.usage(), bytes](void*) { usage->reserved -= bytes; }};
}

}  // namespace henge
