#include "tests/sim/checkers/monitor.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/model/versions/object_builder.h"
#include "membership/state/state_store.h"
#include "replica/model/reap_places.h"
#include "replica/model/reapable.h"
#include "replica/reaping/era_note.h"
#include "sites/model/staged_cuts.h"
#include "storage/model/entry.h"

namespace henge::sim {
namespace {

std::string Show(const Dot& dot) {
  return absl::StrCat(absl::Hex(dot.actor.store.value()), ".", absl::Hex(dot.actor.lifetime.value()), ".",
                      dot.actor.epoch, ":", dot.counter);
}

// Whether `now` is the part of `before` that one store has minted: all that stays of an old copy (P24).
bool IsOwnPart(const VersionVector& before, const VersionVector& now) {
  const auto& entries = now.entries();
  return now.size() < before.size() && std::all_of(entries.begin(), entries.end(), [&](const auto& entry) {
           return entry.actor.store == entries.begin()->actor.store && before.Covers({entry.actor, entry.counter});
         });
}

}  // namespace

void Monitor::NoteVersions(const std::string& key, const Object& object) {
  for (const Sibling& s : object.siblings()) {
    auto [it, fresh] = dots_.try_emplace(s.dot, Minting{key, s});
    const bool is_same_key = it->second.key == key || AreCopiesBySplit(it->second.key, key);
    if (!fresh && (!is_same_key || !IsSameVersion(it->second.sibling, s))) {
      violations_.push_back(
          {"I5", absl::StrCat("dot ", Show(s.dot), " names two versions, of ", it->second.key, " and ", key)});
    }
    if (s.touched != 0 && s.expires_at_ms != 0) {
      uint64_t& stamp = touches_[s.expires_at_ms].try_emplace(s.dot, s.touched).first->second;
      stamp = std::min(stamp, s.touched);
    }
    if (s.touched != 0) touched_.insert(static_cast<MutationId>(s.op_id.low));
    if (!fresh) continue;
    const auto id = static_cast<MutationId>(s.op_id.low);
    dots_of_[id].push_back(s.dot);
    if (s.tombstone) tombstones_[key].emplace(s.dot, id);
  }
}

void Monitor::OnBrokenInvariant(int node, std::string_view fault) {
  violations_.push_back({"I56", absl::StrCat("node ", node, ": ", std::string(fault))});
}

void Monitor::OnWrongOverwrite(int node, const std::string& key, const std::string& fault) {
  violations_.push_back({"P44", absl::StrCat("node ", node, " wrote ", key, " without a read, and ", fault)});
}

void Monitor::OnHint(const std::string& key, const Object& object) { NoteVersions(key, object); }

void Monitor::OnHintDurable(int node, MemberId target, const std::string& key, const VersionVector& vv) {
  hinted_for_[{static_cast<int>(target.value()), key}].Join(vv);
  hinted_ever_[{node, key}].Join(vv);
}

void Monitor::OnHintRemoval(int node, const HintKey& key) {
  hints_removed_.emplace(node, key.record.key);
  hints_.OnRemoval(node, key);
}

void Monitor::OnHintRemovalEnd(int node, const HintKey& key, bool removed, const Ring& ring) {
  hints_.OnRemovalEnd(node, key, removed, [&](const VersionVector& vv) {
    // P34: a target that knows of the drop acknowledges the record without storing it.
    if (IsDropped(key.record)) return true;
    const auto has = [&](MemberId member) { return HeldEver(member, key.record, vv); };
    const std::span<const MemberId> owners = ring.Owners(key.record.partition);
    // P18: if the target has lost the partition, the owners of now get the hint.
    // So they do if it has joined or lost its disk amid a reaping, and refuses the hint's era.
    const bool began_empty = lost_disks_ > 0 || joined_.contains(static_cast<int>(key.target.value()));
    // A sequencer keeps hints too, which count for no ack. The target may raise its floor before it has got one.
    const bool of_sequencer = ring.IsOwner(key.record.partition, MemberId(static_cast<uint32_t>(node)));
    const bool goes_around =
        !ring.Holds(key.record.partition, key.target) || ((began_empty || of_sequencer) && owners.size() > 1);
    return has(key.target) || (goes_around && std::ranges::all_of(owners, [&](MemberId owner) {
                                 return owner == key.target || has(owner);
                               }));
  });
}

void Monitor::OnHintMarkEnd(int node, const HintKey& key, bool marked, uint32_t needed) {
  hints_.OnMarkEnd(node, key, marked, needed, [this, &key](const VersionVector& vv) {
    uint32_t holders = 0;
    for (const auto& [place, held] : durable_ever_) {
      holders += place.second == NameOf(key.record) && held.Covers(vv) ? 1 : 0;
    }
    return holders;
  });
}

void Monitor::OnDrop(int node, const std::set<RecordKey>& keys, const Ring& ring) {
  for (const RecordKey& key : keys) {
    if (ring.Holds(key.partition, MemberId(static_cast<uint32_t>(node)))) {
      violations_.push_back(
          {"P46", absl::StrCat("node ", node, " drops ", key.key, " with a partition that it holds")});
    } else if (!newest_[{node, NameOf(key)}].empty()) {
      OnErase(node, key, ring);
    }
  }
}

std::string Monitor::NameOf(const RecordKey& key) const {
  const BucketId first = first_buckets_.try_emplace(key.key, key.bucket).first->second;
  return first == key.bucket ? key.key : absl::StrCat(key.key, " of bucket ", key.bucket.value());
}

RecordKey Monitor::KeyNamed(const std::string& name) const {
  constexpr std::string_view kInfix = " of bucket ";
  if (const auto first = first_buckets_.find(name); first != first_buckets_.end())
    return {PartitionOf(name), first->second, name};
  const size_t end = name.rfind(kInfix);
  if (end == std::string::npos) return {};
  const std::string key = name.substr(0, end);
  return {PartitionOf(key), BucketId(static_cast<uint32_t>(std::stoul(name.substr(end + kInfix.size())))), key};
}

bool Monitor::AreCopiesBySplit(const std::string& one, const std::string& other) const {
  const std::optional<PageName> a = ParsePageKey(KeyNamed(one));
  const std::optional<PageName> b = ParsePageKey(KeyNamed(other));
  if (!a.has_value() || !b.has_value() || a->page != b->page || a->head.bucket != b->head.bucket) return false;
  const auto is_copy = [this](const RecordKey& key) { return split_targets_.contains({key.bucket, key.partition}); };
  return (is_copy(a->head) || is_copy(b->head)) &&
         a->head.key.substr(kPartitionTagBytes) == b->head.key.substr(kPartitionTagBytes);
}

void Monitor::OnState(const RingPtr& ring) {
  for (const Bucket& bucket : ring->state().buckets) {
    if (bucket.tablets.split() == nullptr) continue;
    for (const Tablet& half : bucket.tablets.split()->Halves()) split_targets_.emplace(bucket.id, half.partition);
  }
  if (newest_ring_ == nullptr || ring->version() > newest_ring_->version()) newest_ring_ = ring;
}

bool Monitor::IsDropped(const RecordKey& key) const {
  return newest_ring_ != nullptr && newest_ring_->state().IsDropped(key.bucket, key.partition);
}

void Monitor::OnCommit(int node, const std::string& key, const Object& object) {
  NoteVersions(key, object);
  VersionVector& newest = newest_[{node, key}];
  const size_t entries = object.vv().size() + object.retried().size();
  const size_t entries_before = newest.size() + std::exchange(retried_[{node, key}], object.retried().size());
  const bool folded = entries_before >= entries + kFoldEntriesMin;  // P40
  for (const VersionVector::Entry& entry : newest.entries()) {
    if (folded && object.vv().Get(entry.actor) == 0) folded_[key].Raise(entry.actor, entry.counter);
  }
  if (folded || IsOwnPart(newest, object.vv())) reaped_at_.emplace(node, key);
  if (!object.vv().Covers(newest) && !reaped_at_.contains({node, key})) {
    violations_.push_back({"I6", absl::StrCat("the version vector of ", key, " on node ", node, " went back")});
  }
  newest = object.vv();
  const NodeKey place{node, key};
  expiries_.erase(place);
  if (!IsReapable(object, INT64_MAX)) return;
  deleted_[place] = object;
  int64_t& expiry = expiries_[place];
  for (const Sibling& s : object.siblings()) expiry = std::max(expiry, s.expires_at_ms);
}

// The proof came before the erasure, and the clock may have gone back since. A lost disk makes its node discard records
// of any kind (P24).
void Monitor::CheckExpired(const NodeKey& place) {
  const auto expiry = expiries_.find(place);
  const auto clock = clocks_.find(place.first);
  if (expiry == expiries_.end() || clock == clocks_.end() || lost_disks_ > 0) return;
  const int64_t early_ms = expiry->second + kExpiryMarginMs - clock->second();
  if (early_ms <= 0) return;
  violations_.push_back({"I26", absl::StrCat("node ", place.first, " erased ", place.second, " ", early_ms,
                                             " ms before its clock allowed that")});
}

void Monitor::OnErase(int node, const RecordKey& key, const Ring& ring) {
  if (ring.state().IsDropped(key.bucket, key.partition) || IsDropped(key)) return;  // P34: anybody may erase it
  const NodeKey place{node, NameOf(key)};
  if (ring.Holds(key.partition, MemberId(static_cast<uint32_t>(node)))) {
    CheckExpired(place);
    reaped_[place.second].Merge(deleted_[place]);
  } else {
    for (MemberId owner : ring.Owners(key.partition)) {
      if (HeldEver(owner, key, newest_[place])) continue;
      violations_.push_back({"P28", absl::StrCat("node ", node, " gives up ", key.key, ", and owner ", owner.value(),
                                                 " does not have all of it")});
    }
  }
  newest_[place] = {};
  durable_.erase(place);
  reaped_at_.insert(place);
}

VersionVector Monitor::DurableAt(int node, const std::string& key) const {
  const auto at = durable_.find({node, key});
  return at == durable_.end() ? VersionVector() : at->second;
}

VersionVector Monitor::ImageAt(int node, const RecordKey& key) const {
  const auto at = images_.find(node);
  return at == images_.end() ? VersionVector() : at->second(key);
}

bool Monitor::Holds(int node, const RecordKey& key, const VersionVector& wanted) const {
  VersionVector held = ForgottenOf(NameOf(key));
  held.Join(DurableAt(node, NameOf(key)));
  if (held.Covers(wanted)) return true;
  held.Join(ImageAt(node, key));
  return held.Covers(wanted);
}

// Whether the member has held all of `vv` durably at some time, also on a disk that was lost since.
bool Monitor::HeldEver(MemberId member, const RecordKey& key, const VersionVector& vv) const {
  const int node = static_cast<int>(member.value());
  const auto at = durable_ever_.find({node, NameOf(key)});
  return (at != durable_ever_.end() && at->second.Covers(vv)) || Holds(node, key, vv);
}

Object Monitor::ReapedOf(const std::string& key) const {
  const auto at = reaped_.find(key);
  return at == reaped_.end() ? Object() : at->second;
}

VersionVector Monitor::ForgottenOf(const std::string& key) const {
  VersionVector forgotten = ReapedOf(key).vv();
  if (const auto at = folded_.find(key); at != folded_.end()) forgotten.Join(at->second);
  return forgotten;
}

void Monitor::OnDurable(int node, const std::string& key, const VersionVector& vv) {
  durable_[{node, key}].Join(vv);
  durable_ever_[{node, key}].Join(vv);
}

void Monitor::OnCrash(int node) {
  hints_.OnCrash(node);
  std::erase_if(expiries_, [node](const auto& e) { return e.first.first == node; });
  for (auto it = newest_.begin(); it != newest_.end();) {
    it = it->first.first == node ? newest_.erase(it) : std::next(it);
  }
  for (const auto& [at, vv] : durable_) {
    if (at.first == node) newest_[at] = vv;
  }
}

void Monitor::OnWipe(int node) {
  ++lost_disks_;
  hints_.OnWipe(node);
  std::erase_if(newest_, [node](const auto& e) { return e.first.first == node; });
  std::erase_if(durable_, [node](const auto& e) { return e.first.first == node; });
}

std::set<int> Monitor::HoldersOf(const std::vector<Dot>& dots, const std::string& key,
                                 const std::map<NodeKey, VersionVector>& durable) const {
  std::set<int> holders;
  for (const auto& [at, vv] : durable) {
    if (at.second != key) continue;
    if (std::any_of(dots.begin(), dots.end(), [&vv = vv](const Dot& d) { return vv.Covers(d); })) {
      holders.insert(at.first);
    }
  }
  return holders;
}

// A replacing write takes the place of a version that waits for the same batch (P50). No store then shows that version,
// but its dot is missing just below the dot of the next one. The two writes must overlap in time.
std::optional<Dot> Monitor::FindUnstoredDot(const MutationRecord& m) const {
  for (const auto& [dot, minting] : dots_) {
    if (minting.key != m.key || dot.counter <= 1) continue;
    const auto acked = acked_at_.find(static_cast<MutationId>(minting.sibling.op_id.low));
    if (acked != acked_at_.end() && acked->second < m.invoked_at) continue;
    const Dot before{dot.actor, dot.counter - 1};
    const auto owns_it = [&before](const auto& of) { return std::ranges::count(of.second, before) > 0; };
    if (!dots_.contains(before) && std::ranges::none_of(dots_of_, owns_it)) return before;
  }
  return std::nullopt;
}

void Monitor::OnAck(const MutationRecord& m) {
  acked_at_[m.id] = m.done_at;
  if (!m.last_writer_wins && !dots_of_.contains(m.id)) {
    if (const std::optional<Dot> unstored = FindUnstoredDot(m)) dots_of_[m.id].push_back(*unstored);
  }
  const std::vector<Dot> dots = DotsOf(m.id);
  // A later write may have replaced this one before its batch was committed. The durable record then covers it.
  if (dots.empty() && m.last_writer_wins) return;
  const std::set<int> owners = HoldersOf(dots, m.key, durable_ever_);
  const std::set<int> hinted = HoldersOf(dots, m.key, hinted_ever_);
  std::set<int> all = owners;
  all.insert(hinted.begin(), hinted.end());
  std::set<int> after_delivery = HoldersOf(dots, m.key, hinted_for_);
  after_delivery.insert(owners.begin(), owners.end());
  if (all.size() >= m.durable && after_delivery.size() < m.durable) {
    violations_.push_back({"I12", absl::StrCat("v", m.id, " of ", m.key, " was acknowledged as durable on ", m.durable,
                                               " nodes, but the delivery of its hints leaves it only on ",
                                               absl::StrJoin(after_delivery, ","))});
  }
  // H14: only owners count for a strict write.
  const bool counts_add_up = m.durable == m.primaries + m.fallbacks && (m.strict ? m.primaries : m.durable) >= m.w;
  if (counts_add_up && owners.size() >= m.primaries && hinted.size() >= m.fallbacks && all.size() >= m.durable) return;
  violations_.push_back({"I12", absl::StrCat("v", m.id, " of ", m.key, " was acknowledged as durable on ", m.durable,
                                             " nodes (w=", m.w, ", owners ", m.primaries, ", fallbacks ", m.fallbacks,
                                             "), but only these owners hold it: ", absl::StrJoin(owners, ","),
                                             "; and these a hint: ", absl::StrJoin(hinted, ","))});
}

std::vector<Dot> Monitor::DotsOf(MutationId id) const {
  auto it = dots_of_.find(id);
  return it == dots_of_.end() ? std::vector<Dot>{} : it->second;
}

void Monitor::NoteFate(MutationRecord* mutation) const {
  const std::vector<Dot> dots = DotsOf(mutation->id);
  const VersionVector reaped = ReapedOf(mutation->key).vv();
  mutation->times_minted = dots.size();
  mutation->touched = touched_.contains(mutation->id);
  mutation->reaped = std::any_of(dots.begin(), dots.end(), [&reaped](const Dot& dot) { return reaped.Covers(dot); });
}

const Sibling* Monitor::VersionOf(const Dot& dot) const {
  auto it = dots_.find(dot);
  return it == dots_.end() ? nullptr : &it->second.sibling;
}

std::map<Dot, uint64_t> Monitor::TouchesOf(int64_t expires_at_ms) const {
  const auto at = touches_.find(expires_at_ms);
  return at == touches_.end() ? std::map<Dot, uint64_t>() : at->second;
}

std::set<MutationId> Monitor::TombstonesCovered(const std::string& key, const VersionVector& vv) const {
  std::set<MutationId> covered;
  VersionVector known = ForgottenOf(key);
  known.Join(vv);
  auto it = tombstones_.find(key);
  if (it == tombstones_.end()) return covered;
  for (const auto& [dot, id] : it->second) {
    if (known.Covers(dot)) covered.insert(id);
  }
  return covered;
}

std::vector<StoreEngine::ReadResult> MonitoredEngine::ReadCached(std::span<const RecordKey* const> keys) {
  std::vector<ReadResult> results = engine_->ReadCached(keys);
  for (size_t i = 0; i < keys.size(); ++i) NoteRead(*keys[i], results[i]);
  Spoil(&results);
  return results;
}

void MonitoredEngine::CommitMeta(std::string name, std::string value, Executor& loop, MetaDone done) {
  const bool forget = (bug_ == EngineBug::kForgetVotes && name == kVoteNote) ||
                      (bug_ == EngineBug::kForgetStates && name == kStateNote) ||
                      (bug_ == EngineBug::kForgetEras && name.starts_with(kEraNotes));
  if (forget) name = "forgotten";
  engine_->CommitMeta(std::move(name), std::move(value), loop, std::move(done));
}

void MonitoredEngine::CommitNotes(NoteChanges changes, Sync sync, Executor& loop, MetaDone done) {
  engine_->CommitNotes(std::move(changes), sync, loop, std::move(done));
}

absl::Status MonitoredEngine::WriteLevel(ReleaseLevel level) {
  if (bug_ != EngineBug::kForgetLevels) return engine_->WriteLevel(level);
  told_level_ = std::max(told_level_, level);
  return absl::OkStatus();
}

void MonitoredEngine::CommitLevel(ReleaseLevel level, Executor& loop, MetaDone done) {
  if (bug_ != EngineBug::kForgetLevels) return engine_->CommitLevel(level, loop, std::move(done));
  loop.Post([status = WriteLevel(level), done = std::move(done)]() mutable { done(std::move(status)); });
}

void MonitoredEngine::ReadBlocking(std::vector<RecordKey> keys, Executor& loop, ReadDone done) {
  auto noted = [this, names = keys, done = std::move(done)](std::vector<ReadResult> results) mutable {
    for (size_t i = 0; i < names.size(); ++i) NoteRead(names[i], results[i]);
    Spoil(&results);
    done(std::move(results));
  };
  engine_->ReadBlocking(std::move(keys), loop, std::move(noted));
}

// The size of a memtable depends on random numbers that RocksDB draws for itself, and members tell each other the size
// of their data. So it is told in whole MiB.
StoreFigures MonitoredEngine::figures() const {
  constexpr uint64_t kStep = uint64_t{1} << 20;
  StoreFigures figures = engine_->figures();
  figures.data_bytes = (figures.data_bytes / kStep + 1) * kStep;
  return figures;
}

// A record that can be read is durable, even if the process died before it heard of the commit.
void MonitoredEngine::NoteRead(const RecordKey& key, const ReadResult& result) {
  if (!result.ok() || !result->has_value()) return;
  absl::StatusOr<Object> object = Object::Decode((*result)->object);
  if (object.ok()) monitor_.OnDurable(node_, monitor_.NameOf(key), object->vv());
}

void MonitoredEngine::Spoil(std::vector<ReadResult>* results) const {
  if (bug_ != EngineBug::kAbsentOnReadError) return;
  for (ReadResult& r : *results) {
    if (absl::IsDataLoss(r.status())) r = std::optional<StoredRecord>{};
  }
}

void MonitoredEngine::OverwriteNext(const std::string& key, std::string object) {
  if (object.empty()) {
    overwrites_.erase(key);
  } else {
    overwrites_[key] = std::move(object);
  }
}

// Applies the planted bugs that change stored records.
void MonitoredEngine::Plant(CommitItem* item) {
  absl::StatusOr<Object> object = Object::Decode(item->record.object);
  if (!object.ok()) return;
  const auto& siblings = object->siblings();
  if (bug_ == EngineBug::kStaleLeaf && !item->record.mark.has_value()) item->leaf_delta = 0;
  if (bug_ == EngineBug::kDropSibling && siblings.size() > 1) {
    auto& kept = ObjectBuilder::Siblings(*object);
    kept.erase(kept.begin(), std::prev(kept.end()));
    item->record.object = object->Encode();
  }
  if (bug_ == EngineBug::kForgetExpiries) {
    for (Sibling& sibling : ObjectBuilder::Siblings(*object)) sibling.expires_at_ms = 0;
    item->record.object = object->Encode();
  }
  const bool deleted =
      !siblings.empty() && std::all_of(siblings.begin(), siblings.end(), [](const Sibling& s) { return s.tombstone; });
  if (bug_ == EngineBug::kForgetTombstones && deleted) item->record.object = Object().Encode();
}

void MonitoredEngine::Commit(std::vector<CommitItem> items, Executor& loop, CommitDone done) {
  if (show_) show_(items);
  std::vector<std::pair<std::string, VersionVector>> written;
  // The other bugs of the engine store what the replica has not written.
  const bool is_honest = bug_ == EngineBug::kNone || bug_ == EngineBug::kIgnoredRoots;
  for (CommitItem& item : items) {
    if (const auto fault = unread_writes_.OnCommit(item, *engine_, *ring_()); fault.has_value() && is_honest) {
      monitor_.OnWrongOverwrite(node_, item.key.key, *fault);
    }
    if (item.erase || item.follows_erase) monitor_.OnErase(node_, item.key, *ring_());
    if (item.erase) ReviveFromTable(&item);
    if (item.erase) continue;
    if (auto other = overwrites_.extract(item.key.key)) item.record.object = std::move(other.mapped());
    absl::StatusOr<Object> object = Object::Decode(item.record.object);
    if (!object.ok()) continue;
    if (monitor_.IsRemoved(node_) && (IsSlot(item.key.bucket, item.key.key) || IsStaged(item.key))) continue;
    monitor_.NoteKey(node_, item.key);
    monitor_.OnCommit(node_, written.emplace_back(monitor_.NameOf(item.key), object->vv()).first, *object);
    if (bug_ != EngineBug::kNone) Plant(&item);
  }
  auto durable = [this, written = std::move(written)] {
    for (const auto& [key, vv] : written) monitor_.OnDurable(node_, key, vv);
  };
  ++commits_;
  if (!late_drops_.empty()) DropAgain(items, loop);
  if (bug_ == EngineBug::kForgetWrites && commits_ % 8 == 0) {
    // An empty commit answers in its turn: the bug loses writes, but keeps the order of commits.
    engine_->Commit({}, loop,
                    [items = std::move(items), done = std::move(done)](absl::Status s, const auto& /*none*/) mutable {
                      done(std::move(s), std::move(items));
                    });
    return;
  }
  if (bug_ == EngineBug::kAckBeforeCommit) {
    loop.Post([items, done = std::move(done)]() mutable { done(absl::OkStatus(), std::move(items)); });
    engine_->Commit(std::move(items), loop,
                    [durable = std::move(durable)](const absl::Status& s, const auto& /*items*/) {
                      if (s.ok()) durable();
                    });
    return;
  }
  engine_->Commit(
      std::move(items), loop,
      [durable = std::move(durable), done = std::move(done)](absl::Status s, std::vector<CommitItem> back) mutable {
        if (s.ok()) durable();
        done(std::move(s), std::move(back));
      });
}

}  // namespace henge::sim
