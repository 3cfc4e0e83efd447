#include "sequencer/typed/job_keyspace.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/model/versions/hlc.h"
#include "redis/arguments.h"
#include "redis/command_runner.h"
#include "redis/reply_writer.h"

namespace henge {
namespace {

constexpr size_t kUndoBytesMax = size_t{128} << 20;
constexpr size_t kLongUndoBytesMax = size_t{768} << 20;
constexpr size_t kWritesBetweenPauses = 64;
// A job begins no further command once it has changed, or holds, this many bytes.
constexpr size_t kJobBytesUsual = size_t{1} << 20;
// Marking an expired key as ended (a lapse) rewrites the key's whole record. Once a job has changed this many bytes, it
// leaves expired keys to a later read or to the background sweep.
constexpr size_t kLapseBytesMax = size_t{4} << 20;
constexpr size_t kChangeHeaderBytes = 64;
constexpr size_t kPrefetchedKeysMax = 32;

std::string CollectionTooLarge(size_t bytes_max, const char* remedy) {
  return absl::StrCat("OOM the collection needs more than its ", bytes_max >> 20, " MiB of memory: ", remedy,
                      ", or raise limits.collection_memory");
}

RunLength LengthOfRun(const Tenure& tenure, const CommandJob& job, bool of_cache, bool pauses) {
  if (pauses) return RunLength::kLong;
  return tenure.RunsLongJobs(of_cache) && !job.is_long ? RunLength::kShort : RunLength::kOnly;
}

}  // namespace

JobKeyspace::JobKeyspace(Tenure& tenure, const CommandJob& job, int64_t now_ms, uint64_t seed, Pauser pause)
    : tenure_(tenure),
      job_(job),
      local_writer_(tenure.writer()),
      shared_writer_(tenure.SharedWriter()),
      write_{local_writer_, now_ms},
      random_(seed),
      run_(tenure.keys.NewMark()),
      ring_(tenure.core.ring),
      first_bucket_(ring_->state().FindBucket(job.databases[0].bucket)),
      cache_(tenure.core.voter.caches().Of(job.databases[0].bucket)),
      has_large_keys_(ring_->state().level >= kLevelOfLargeKeys),
      pause_(std::move(pause)),
      length_(LengthOfRun(tenure, job, cache_ != nullptr, pause_ != nullptr)),
      news_(tenure.keys.news()) {
  used_.reserve(job.commands.size());
  if (is_cache()) ++cache_->runs;
}

JobKeyspace::~JobKeyspace() {
  if (is_cache()) --cache_->runs;
  for (const Use& use : used_) {
    if (use.key->collection != nullptr) use.key->collection->Keep();
  }
}

// Prefetches by the second word of each command, which is the key of most commands.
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
  UseBucket(first_bucket_);
  command_ = tenure_.keys.NewMark();
  first_call_ = nullptr;
  first_key_ = nullptr;
  crosses_slots_ = false;
  only_slot_.reset();
  disk_need_ = DiskNeed();
  first_undo_ = undo_.size();
  first_message_ = messages_.size();
}

void JobKeyspace::KeepToSlotOf(std::span<const CommandWords> commands) {
  if (first_bucket_ == nullptr || !first_bucket_->tablets.is_ranged()) return;
  named_keys_.clear();
  if (!job_.watched.empty()) named_keys_.emplace_back(job_.watched.front().key);
  for (const CommandWords& words : commands) {
    const CommandSpec* const spec = words.empty() ? nullptr : FindKeyCommand(words.front());
    if (spec == nullptr || CheckWords(spec, words).has_value()) continue;
    if (spec->Has(CommandSpec::kSplits) && !job_.transaction) return;
    AppendKeys(*spec, words, &named_keys_);
    if (!named_keys_.empty()) break;
  }
  only_slot_ = named_keys_.empty() ? PartitionId(0) : PartitionOf(named_keys_.front());
}

bool JobKeyspace::EndCommand(std::string reply, JobResult* result) {
  CheckSize();
  const size_t reply_bytes_max = 2 * command_bytes_max();
  if (reply.size() > reply_bytes_max) Abort(BeyondCommandSize("the reply", reply_bytes_max));
  if (is_cache()) {
    CheckCacheCapacity();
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
    result->wanted = wanted_;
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

void JobKeyspace::Exceed(std::string error) {
  if (length_ == RunLength::kShort) return Need(JobResult::Need::kLongJob, 0);
  Abort(std::move(error));
}

bool JobKeyspace::Pause() {
  if (aborted()) return false;
  std::optional<absl::Status> resumed = pause_();
  return !resumed.has_value() || Resume(*std::move(resumed));
}

bool JobKeyspace::Resume(absl::Status may_go_on) {
  interruption_ = std::move(may_go_on);
  // If a repair has changed a key that the run has read, the command must run again.
  if (interruption_.ok() && std::exchange(news_, tenure_.keys.news()) != news_ && !lacks_keys_) {
    lacks_keys_ = !std::ranges::all_of(used_, [this](const Use& use) { return tenure_.keys.IsLoaded(*use.key); });
    if (lacks_keys_) Abort("ERR the command runs again");
  }
  if (!interruption_.ok()) Abort("ERR the command was interrupted");
  return !aborted();
}

void JobKeyspace::NoteSlotOf(const LoadedKey& key) {
  if (first_key_ == nullptr) first_key_ = &key;
  if (crosses_slots_ || first_key_ == &key || !bucket_->tablets.is_together()) return;
  const auto slot_of = [this](const LoadedKey& one) { return PartitionOf(ClientKey(*bucket_, one.key.key)); };
  crosses_slots_ = key.key.bucket != first_key_->key.bucket || slot_of(key) != slot_of(*first_key_);
}

// A bucket that is spread over many partitions runs a script in the slot of its declared keys, or else in slot 0. The
// script may use undeclared keys, so the slots of the keys that it really used are compared too.
bool JobKeyspace::CrossedSlots(std::span<const CommandWords> commands) const {
  if (first_call_ == nullptr || !first_bucket_->tablets.is_together()) return false;
  if (!job_.transaction && first_call_->Has(CommandSpec::kSplits)) return false;
  if (crosses_slots_ || (!job_.transaction && first_call_->keys.counted_at == 0)) return crosses_slots_;
  std::vector<std::string_view> keys;
  keys.reserve(job_.watched.size() + commands.size());
  for (const KeyVersion& watched : job_.watched) keys.emplace_back(watched.key);
  for (const CommandWords& words : commands) {
    const CommandSpec* const spec = words.empty() ? nullptr : FindKeyCommand(words.front());
    if (spec != nullptr && !CheckWords(spec, words).has_value()) AppendKeys(*spec, words, &keys);
  }
  if (std::ranges::adjacent_find(keys, std::not_equal_to(), PartitionOf) != keys.end()) return true;
  const PartitionId named = keys.empty() ? PartitionId(0) : PartitionOf(keys.front());
  return first_key_ != nullptr && PartitionOf(ClientKey(*first_bucket_, first_key_->key.key)) != named;
}

uint64_t JobKeyspace::Random() { return Hash64("random", ++random_); }

bool JobKeyspace::Select(int number) {
  const auto* const found = std::ranges::find(job_.databases, number, &JobDatabase::number);
  if (found == job_.databases.end()) {
    if (number >= 0 && number < kRedisDatabases) Need(JobResult::Need::kDatabase, number);
    return false;
  }
  const Bucket* const bucket = ring_->state().FindBucket(found->bucket);
  if (bucket == nullptr || !bucket->typed || (tenure_.alone() && bucket->mode == BucketMode::kStrict)) return false;
  if (bucket != first_bucket_ && (is_cache() || bucket->cache.has_value())) return false;
  database_ = found;
  UseBucket(bucket);
  return true;
}

void JobKeyspace::UseBucket(const Bucket* bucket) {
  bucket_ = bucket;
  last_ = nullptr;
  const bool is_shared = bucket != nullptr && bucket->shared();
  write_.writer = is_shared ? shared_writer_ : local_writer_;
  write_.records_lives = (is_shared ? ring_->state().sites.level : ring_->state().level) >= kLevelOfLives;
}

void JobKeyspace::Name(const Bucket& bucket, std::string_view key) {
  name_.bucket = bucket.id;
  name_.key.assign(bucket.tablets.is_per_slot() ? "" : PartitionTag(tenure_.partition())).append(key);
}

bool JobKeyspace::MayUseSlotOf(std::string_view key, PartitionId partition) const {
  return partition == tenure_.partition() && (!only_slot_.has_value() || PartitionOf(key) == *only_slot_);
}

std::optional<std::string> JobKeyspace::CheckSlotOf(const CommandSpec& command, const CommandWords& words) {
  if (bucket_->tablets.is_together()) return std::nullopt;
  named_keys_.clear();
  AppendKeys(command, words, &named_keys_);
  for (const std::string_view key : named_keys_) {
    if (!MayUseSlotOf(key, bucket_->tablets.PartitionOfKey(key))) return CrossSlotError(bucket_->name);
  }
  return std::nullopt;
}

LoadedKey& JobKeyspace::Find(std::string_view key) {
  name_.partition = bucket_->tablets.PartitionOfKey(key);
  Name(*bucket_, key);
  if (length_ == RunLength::kLong && aborted()) return FindUsed();
  size_t keys_max = length_ == RunLength::kShort ? kShortJobKeysMax : kJobKeysMax;
  if (length_ == RunLength::kLong)
    keys_max = std::max(keys_max, BoundForCommandSize(kLongJobKeysMax, command_bytes_max()));
  if (const absl::Status fits = CheckKeyFits(*bucket_, key); !fits.ok()) {
    Abort(absl::StrCat("ERR ", fits.message()));
  } else if (!MayUseSlotOf(key, name_.partition)) {
    Abort(CrossSlotError(bucket_->name));
  } else if (counted_keys_ >= keys_max && !tenure_.keys.WasUsedIn(run_, name_)) {
    // The limit refuses only keys that this run has not used yet, because a key that the command has already seen must
    // not vanish.
    Exceed(absl::StrCat("ERR a command, transaction or script may use at most ", keys_max, " keys",
                        counted_keys_ > used_.size() ? ", and fewer with long names" : ""));
  } else {
    return UseNamedKey();
  }
  return stand_ins_[RecordKey()];
}

LoadedKey& JobKeyspace::UseNamedKey() {
  const LoadedKeyPtr& found = tenure_.keys.Of(name_, tenure_.id());
  LoadedKey& key = *found;
  if (leaves_cold_keys_ && !is_cache() && !tenure_.keys.IsLoaded(key)) {
    Need(JobResult::Need::kLongJob, 0);
    return stand_ins_[name_];
  }
  if (std::exchange(key.used_in, run_) != run_) {
    if (is_cache()) tenure_.caches.Open(found, /*doubts_miss=*/job_.watch_use == WatchUse::kRefill);
    used_.push_back({found, database_});
    counted_keys_ += 1 + name_.key.size() / kNameBytesOfKey;
    if (flushes_) DeleteFlushed(key);
    const bool loads = load_ != nullptr && !lacks_keys_ && !tenure_.keys.IsLoaded(key);
    if (loads && !Resume(load_(used_.back().key))) return stand_ins_[name_];
  }
  NoteSlotOf(key);
  if (!tenure_.half_filled.empty() && MustAwaitCut(key)) {
    awaits_cut_ = true;
  } else if (tenure_.keys.IsLoaded(key)) {
    return key;
  }
  lacks_keys_ = true;
  return stand_ins_[name_];
}

// Searches only the keys that this run has used. By now, the shard's table of loaded keys may have been refilled for a
// later term.
LoadedKey& JobKeyspace::FindUsed() {
  if (const auto stand_in = stand_ins_.find(name_); stand_in != stand_ins_.end()) return stand_in->second;
  if (used_by_name_.empty()) {
    for (const Use& use : used_)
      used_by_name_.emplace(std::pair(use.key->key.bucket, std::string_view(use.key->key.key)), use.key.get());
  }
  const auto found = used_by_name_.find({name_.bucket, name_.key});
  return found == used_by_name_.end() ? stand_ins_[RecordKey()] : *found->second;
}

void JobKeyspace::Write(LoadedKey& key, absl::FunctionRef<void()> change) {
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
                     is_cache() ? key.HeldCacheBytes() : 0});
  }
  changed_bytes_ -= static_cast<int64_t>(key.BatchBytes());
  change();
  changed_bytes_ += static_cast<int64_t>(key.BatchBytes());
  if (++writes_ % kWritesBetweenPauses == 0 && length_ == RunLength::kLong) Pause();
}

LoadedKey& JobKeyspace::Held(std::string_view key) {
  if (last_ == nullptr || ClientKey(*bucket_, name_.key) != key) {
    last_ = &Find(key);
    if (uses_keys_) last_->use.Note(now_ms());
  }
  return *last_;
}

bool JobKeyspace::MayLapse() const {
  const ClusterState& state = ring_->state();
  if (bucket_->shared()) return true;
  return !is_cache() && bucket_->mode != BucketMode::kStrict && state.members.size() > 1 &&
         state.level >= kLevelOfWholeBatches;
}

// Expiry is recorded by a write, so that a sequencer with a slower clock can't show the key again (T18).
LoadedKey& JobKeyspace::Read(std::string_view key) {
  LoadedKey& found = Held(key);
  if (!found.head.HasExpired(now_ms()) || found.HeldType() == KeyType::kNone) {
    const bool fields_expire = found.collection != nullptr && found.collection->members().expiring() > 0;
    return fields_expire || found.hides_fields() ? WithoutExpiredFields(key, found) : found;
  }
  if (!found.head.lapsed && !MayLapse()) return Open(key);
  if (!found.head.lapsed && std::cmp_less(changed_bytes_, kLapseBytesMax) && MayLapseHere(found)) {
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

// Checks the sizes of collections only at the end of a command, so that a command that shrinks one always succeeds.
void JobKeyspace::CheckGrowth() {
  const size_t bytes_max = tenure_.keys.collection_bytes_max();
  for (const Undo& before : std::span(undo_).subspan(first_undo_)) {
    if (before.key->member_bytes() > std::max(bytes_max, before.member_bytes)) {
      Abort(CollectionTooLarge(bytes_max, before.key->hides_fields()
                                              ? "bring back or remove the site for which its expired fields wait"
                                              : "remove members"));
    }
  }
}

void JobKeyspace::CheckSize() {
  const bool is_long = length_ == RunLength::kLong;
  const size_t bytes_max = is_long ? BoundForCommandSize(kLongJobChangeBytesMax, command_bytes_max()) : kJobBytesMax;
  const size_t held_max = is_long ? BoundForCommandSize(kLongUndoBytesMax, command_bytes_max()) : kUndoBytesMax;
  if (std::cmp_less_equal(changed_bytes_, bytes_max) && held_bytes_ <= held_max) return;
  if (is_long && bytes_max < kLongJobChangeBytesMax)
    return Abort(BeyondCommandSize("the command's changes", bytes_max));
  Exceed(absl::StrCat("ERR a command, transaction or script may change at most ", bytes_max >> 20,
                      " MiB: nothing was changed"));
}

void JobKeyspace::Store(std::string_view key, KeyType type, size_t bytes, absl::FunctionRef<void(LoadedKey&)> change) {
  if (bytes > value_bytes_max())
    Abort(absl::StrCat("ERR the value has ", bytes, " bytes, the limit is ", value_bytes_max()));
  CheckUse(BucketUse::kWrite);
  LoadedKey& found = Open(key);
  if (IsCollection(type) && CheckComplete(found) && found.head.pages == kPagesMax) {
    Abort(absl::StrCat("ERR a collection may have at most ", kPagesMax, " pages: remove members"));
  }
  if (aborted()) return;
  Write(found, [&] {
    const int64_t expires_at_ms = bucket_->ttl_ms == 0 ? 0 : now_ms() + static_cast<int64_t>(bucket_->ttl_ms);
    // All fields of the hash have expired, so the client sees a new key, which gets a new expiry. The expired fields
    // stay in the record, as another site may yet extend their TTLs.
    if (found.hides_all_fields()) found.head.SetExpiry(write_, expires_at_ms);
    const uint64_t former = found.head.created.first;
    const bool creates = found.type() != type;
    if (creates) {
      if (found.type() != KeyType::kNone) found.Delete(write_);
      if (found.head.newest == 0) found.head.born = tenure_.FloorOf(bucket_->id);
      found.Create(write_, type, expires_at_ms);
      found.created_in = run_;
    }
    if (is_cache() && found.collection != nullptr) found.collection->KeepSingleCopies();
    change(found);
    if (creates && type == KeyType::kString && write_.records_lives) found.head.NoteNewString(former);
    if (is_cache()) found.marks = {.cas = tenure_.caches.NextCas(*bucket_)};
  });
  disk_need_.NoteStored(call_, bytes);
  if (IsCollection(type)) held_bytes_ += 2 * kChangeHeaderBytes + bytes;
  CheckSize();
}

Keyspace::Origin JobKeyspace::OriginOfNextWrite(std::string_view key) {
  Origin origin{Held(key).head.PeekStamp(now_ms()), tenure_.id(), std::nullopt};
  if (tenure_.alone()) origin.alone = tenure_.core.self;
  if (others_write()) origin.site = ring_->state().sites.OwnNumber();
  return origin;
}

void JobKeyspace::Delete(std::string_view key) {
  if (Held(key).HeldType() == KeyType::kNone) return;
  CheckUse(BucketUse::kWrite);
  LoadedKey& found = Open(key);
  Write(found, [&] { found.Delete(write_); });
  CheckSize();
}

int64_t JobKeyspace::ExpiresAt(std::string_view key) {
  return TypeOf(key) == KeyType::kNone ? 0 : Read(key).head.expires_at_ms();
}

void JobKeyspace::SetExpiry(std::string_view key, int64_t expires_at_ms) {
  LoadedKey& found = Read(key);
  if (found.type() != KeyType::kNone) Write(found, [&] { found.head.SetExpiry(write_, expires_at_ms); });
  CheckSize();
}

// A key that was only just loaded has no recorded use, so its last write stands in for the last use.
std::optional<KeyUse> JobKeyspace::UseOf(std::string_view key) {
  const LoadedKey& found = Read(key);
  if (found.use.is_known()) return found.use;
  if (is_cache()) return KeyUse::Of(now_ms() - int64_t{1000} * HistoryOf(key).idle_s, /*frequency=*/0);
  return KeyUse::Of(static_cast<int64_t>(found.head.newest >> HybridClock::kLogicalBits), /*frequency=*/0);
}

void JobKeyspace::Publish(ChannelMessage message) {
  changed_bytes_ += static_cast<int64_t>(kChangeHeaderBytes + message.channel.size() + message.payload.size());
  CheckSize();
  if (!aborted()) messages_.push_back(std::move(message));
}

}  // namespace henge
