#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/byte_codec.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/messages/key_state.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/ring/slot.h"
#include "core/model/versions/object_builder.h"
#include "membership/model/agreement/paxos_acceptor.h"
#include "membership/state/state_store.h"
#include "node/shards/first_start.h"
#include "node/shards/identity.h"
#include "replica/antientropy/recovery_note.h"
#include "replica/reaping/reap_message.h"
#include "storage/hints/hint_format.h"
#include "storage/model/backup_manifest.h"
#include "storage/records/bucket_places.h"
#include "storage/records/key_counts.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"
#include "tests/golden/golden_format.h"
#include "tests/unit/core/model/model_samples.h"
#include "tests/unit/replica/fake_store_engine.h"

namespace henge::golden {
namespace disk_formats {

constexpr int64_t kWallMs = 1'700'000'000'123;

RecordKey SampleKey() { return {PartitionOf("user:1"), BucketId(3), "user:1"}; }

Object SampleObject() {
  Sibling value = ValueOf(DotOf(1, 3), "value");
  value.hlc = uint64_t{kWallMs} << 16;
  value.expires_at_ms = kWallMs + 60'000;
  value.op_id = {5, 6};
  value.request_hash = 7;
  value.touched = value.hlc + 1;
  Sibling deleted{.dot = DotOf(2, 4), .tombstone = true, .hlc = value.hlc + 2};
  return ObjectOf({DotOf(1, 3), DotOf(2, 9)}, {value, deleted});
}

std::string SampleRetriedObject() {
  Object object = SampleObject();
  ObjectBuilder::Retried(object).Raise({5, 6}, {.of_client = 300, .of_forwarder = 1});
  ObjectBuilder::Retried(object).Raise({1, 2}, kAfterAllAttempts);
  return object.Encode();
}

// ---- records

std::string SampleRecord() {
  const StoredRecord record{SampleObject().Encode(), Mark{Lifetime(8), 2, 300}, kWallMs};
  return std::string(RecordHeader(StorageKey(SampleKey()), record).bytes()) + record.object;
}

absl::StatusOr<std::string> RecordAgain(const std::string& bytes) {
  const std::string key = StorageKey(SampleKey());
  HENGE_ASSIGN_OR_RETURN(const StoredRecord record, DecodeStoredRecord(key, bytes));
  HENGE_ASSIGN_OR_RETURN(const Object object, Object::Decode(record.object));
  return std::string(RecordHeader(key, record).bytes()) + object.Encode();
}

std::string SampleStorageKey() { return StorageKey(SampleKey()); }

absl::StatusOr<std::string> StorageKeyAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const RecordKey key, ParseStorageKey(bytes));
  return StorageKey(key);
}

// A leaf holds the XOR of such hashes: if the function changed, no tree would match that of another release.
std::string SampleRecordHash() {
  std::string bytes;
  ByteWriter(&bytes).Fixed64(RecordHash(ClusterId(9), BucketId(3), "user:1", SampleObject().Encode()));
  return bytes;
}

std::string SampleKeyCounts() {
  KeyCounts counts;
  counts.Apply(BucketId(3), {KeyKind(), KeyKind::Lasting()}, kWallMs);
  counts.Apply(BucketId(3), {KeyKind(), KeyKind::Dead()}, kWallMs);
  counts.Apply(BucketId(3), {KeyKind(), KeyKind::Expiring(kWallMs, kWallMs + 60'000)}, kWallMs);
  return counts.Encode(BucketId(3));
}

absl::StatusOr<std::string> KeyCountsAgain(const std::string& bytes) {
  KeyCounts counts;
  HENGE_RETURN_IF_ERROR(counts.Decode(BucketId(3), bytes));
  return counts.Encode(BucketId(3));
}

// ---- hints

HintKey SampleHintKey() { return {MemberId(2), SampleKey()}; }

std::string SampleHint() {
  return EncodeStoredHint(EncodeHintKey(SampleHintKey()), {SampleObject().Encode(), 2, 5, kWallMs});
}

absl::StatusOr<std::string> HintAgain(const std::string& bytes) {
  const std::string key = EncodeHintKey(SampleHintKey());
  HENGE_ASSIGN_OR_RETURN(const StoredHint hint, DecodeStoredHint(key, bytes));
  return EncodeStoredHint(key, hint);
}

std::string SampleHintKeyBytes() { return EncodeHintKey(SampleHintKey()); }

absl::StatusOr<std::string> HintKeyAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const HintKey key, DecodeHintKey(bytes));
  return EncodeHintKey(key);
}

std::string SampleMarks() {
  MarkedPartition marks{.since_ms = kWallMs};
  marks.segments.set(0).set(17).set(255);
  return EncodeMarks(MarksKey(PartitionId(300)), marks);
}

absl::StatusOr<std::string> MarksAgain(const std::string& bytes) {
  const std::string key = MarksKey(PartitionId(300));
  HENGE_ASSIGN_OR_RETURN(const MarkedPartition marks, DecodeMarks(key, bytes));
  return EncodeMarks(key, marks);
}

// ---- the cluster state

ClusterState FirstState() {
  return *MakeInitialState("token", 3,
                           {{"n1", "h1:7400", "h1:7401", "east"}, {"n2", "h2:7400", "h2:7401", "", 50}, {"n3"}});
}

ClusterState BoundState() {
  ClusterState state = FirstState();
  state.version = StateVersion(9);
  for (Member& member : state.members) member.store = StoreId(1000 + member.id.value());
  state.buckets.push_back({.id = BucketId(7),
                           .name = "more",
                           .conflict = ConflictPolicy::kLastWriterWins,
                           .read_quorum = 1,
                           .write_quorum = 3,
                           .mode = BucketMode::kStrict,
                           .ttl_ms = 86'400'000});
  state.next_bucket_id = BucketId(9);
  state.changes = {5, 6};
  return state;
}

ClusterState RecoveredState() {
  ClusterState state = BoundState();
  state.former = {ClusterId(7), ClusterId(8)};
  return state;
}

ClusterState MovingState() {
  ClusterState state = BoundState();
  state.members[2].status = MemberStatus::kLeaving;
  state.removed_max = MemberId(9);
  const PartitionMove move{.step = MoveStep::kCopying, .before = LayoutEpoch(5), .others = {MemberId(3), MemberId(1)}};
  for (uint16_t p : {0, 1, 2, 9, 16'383}) state.moves[PartitionId(p)] = move;
  state.moves[PartitionId(9)].paused = true;
  return state;
}

ClusterState JoinedState() {
  ClusterState state = MovingState();
  state.members[1].votes = false;
  state.members[1].is_new = true;
  state.lost_stores = {StoreId(8), StoreId(9)};
  return state;
}

ClusterState UpgradedState() {
  ClusterState state = JoinedState();
  state.level = ReleaseLevel(2);
  return state;
}

ClusterState LostCopiesState() {
  ClusterState state = UpgradedState();
  state.copies_lost = true;
  return state;
}

std::string SampleVote() {
  PaxosAcceptor acceptor;
  acceptor.Accept({3, MemberId(2)}, BoundState().Encode());
  acceptor.Prepare({4, MemberId(1)});
  return acceptor.Encode(StateVersion(9));
}

absl::StatusOr<std::string> VoteAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const PaxosAcceptor::Stored vote, PaxosAcceptor::Decode(bytes));
  return vote.acceptor.Encode(vote.version);
}

std::string SampleRecoveryVote() {
  PaxosAcceptor::Stored vote{.version = StateVersion(9), .acceptor = {}};
  vote.acceptor.Accept({3, MemberId(2)}, "state");
  return EncodeRecoveryVote(FirstState().cluster, vote);
}

// As at the start of a node, which reads the vote beside a state.
absl::StatusOr<std::string> RecoveryVoteAgain(const std::string& bytes);

// ---- notes

// A store in memory, whose notes tests write and read.
struct Notes {
  coordinator_test::ManualClock clock;
  coordinator_test::ManualLoop loop{clock};
  coordinator_test::CountingRandom random{5};
  node_test::FakeStoreEngine store{loop, StoreId(1001)};

  std::string Read(std::string_view name) { return store.ReadMeta(name)->value_or(""); }
};

absl::StatusOr<std::string> RecoveryVoteAgain(const std::string& bytes) {
  Notes notes;
  HENGE_RETURN_IF_ERROR(notes.store.WriteMeta(kRecoveryVoteNote, bytes));
  HENGE_ASSIGN_OR_RETURN(const StoredState stored, LoadState(notes.store, FirstState(), MemberId(1)));
  return EncodeRecoveryVote(FirstState().cluster, stored.recovery);
}

std::string SampleIdentity() {
  Notes notes;
  return ClaimStore(notes.store, FirstState(), MemberId(1)).ok() ? notes.Read("identity") : "";
}

absl::StatusOr<std::string> IdentityAgain(const std::string& bytes) {
  Notes notes;
  HENGE_RETURN_IF_ERROR(notes.store.WriteMeta("identity", bytes));
  HENGE_RETURN_IF_ERROR(ClaimStore(notes.store, FirstState(), MemberId(1)));
  if (ClaimStore(notes.store, FirstState(), MemberId(2)).ok()) return absl::InternalError("the note was not read");
  return notes.Read("identity");
}

FirstStart SampleFirstStart() { return {"a", 3, {{"n1", "h1:1", "h1:2", "east"}, {"n2", "h2:1", "h2:2", "", 50}}}; }

std::string FirstStartNote() {
  Notes notes;
  return KeepFirstStart(notes.store, SampleFirstStart()).ok() ? notes.Read("first-start") : "";
}

// A note that can't be read counts as absent, so another start has to be refused because of it.
absl::StatusOr<std::string> FirstStartAgain(const std::string& bytes) {
  Notes notes;
  HENGE_RETURN_IF_ERROR(notes.store.WriteMeta("first-start", bytes));
  FirstStart same = SampleFirstStart();
  HENGE_RETURN_IF_ERROR(CheckFirstStart(notes.store, notes.random, &same));
  FirstStart other = SampleFirstStart();
  other.token += " of another cluster";
  if (CheckFirstStart(notes.store, notes.random, &other).ok()) return absl::InternalError("the note was not read");
  Notes anew;
  HENGE_RETURN_IF_ERROR(KeepFirstStart(anew.store, same));
  return anew.Read("first-start");
}

std::string SampleRecovering() {
  Notes notes;
  const std::set<PartitionId> recovering = {PartitionId(0), PartitionId(77), PartitionId(16'383)};
  return RecoveryNote::Store(notes.store, recovering).ok() ? notes.Read("recovering") : "";
}

absl::StatusOr<std::string> RecoveringAgain(const std::string& bytes) {
  Notes notes;
  HENGE_RETURN_IF_ERROR(notes.store.WriteMeta("recovering", bytes));
  HENGE_ASSIGN_OR_RETURN(const std::set<PartitionId> recovering, RecoveryNote::Load(notes.store));
  HENGE_RETURN_IF_ERROR(RecoveryNote::Store(notes.store, recovering));
  return notes.Read("recovering");
}

std::string SampleRebuilds() {
  const RecoveryRecord record{.recovering = {},
                              .unconfirmed = {{PartitionId(5), {MemberId(2), MemberId(3)}}},
                              .unsourced = {PartitionId(5)},
                              .lost = {PartitionId(0), PartitionId(16'383)}};
  return record.EncodeDetails();
}

absl::StatusOr<std::string> RebuildsAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const RecoveryRecord record, RecoveryRecord::DecodeDetails(bytes));
  return record.EncodeDetails();
}

constexpr size_t kErasOfNote = 128;

std::string SampleEras() {
  std::vector<PartitionEras> eras(kErasOfNote);
  eras[3] = {.known = Era(300), .proved = true, .era = Era(299), .floor = Era(7)};
  return EncodeEras(eras);
}

absl::StatusOr<std::string> ErasAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const std::vector<PartitionEras> eras, DecodeEras(bytes, kErasOfNote));
  return EncodeEras(eras);
}

std::string SampleManifest() {
  BackupManifest manifest{.name = "monday",
                          .number = 77,
                          .member = MemberId(1),
                          .store = StoreId(1001),
                          .begun_ms = kWallMs,
                          .ended_ms = kWallMs + 5,
                          .state = BoundState()};
  manifest.eras.resize(kPartitionCount);
  manifest.eras[4] = Era(9);
  manifest.behind.resize(kPartitionCount);
  manifest.behind[5] = true;
  manifest.files = {{"data/000012.sst", 4096, 11, 12, ""}, {"data/000013.sst", 8192, 13, 14, "sunday"}};
  return manifest.Encode();
}

std::string SampleOrderedManifest() {
  BackupManifest manifest = *BackupManifest::Decode(SampleManifest());
  manifest.sequence = 300;
  return manifest.Encode();
}

std::string SampleManifestOfCut() {
  BackupManifest manifest = *BackupManifest::Decode(SampleManifest());
  manifest.spans.resize(kPartitionCount);
  manifest.spans[6] = {.needs = 3, .has = 8};
  manifest.spans[7].needs = BatchSpan::kUnordered;
  return manifest.Encode();
}

std::string RecordOfLock(const KeyState& state) {
  return state.ToRecord({PartitionOf("lock"), BucketId(2), "lock"}, 1'700'000'000'000).Encode();
}

KeyState HeldLock() {
  return {.ballot = BallotOf(Term(3), 8),
          .written_ms = 1000,
          .version = BallotOf(Term(2), 5),
          .value = "holder",
          .holder = 77,
          .ends_ms = 10'000,
          .expires_at_ms = 1'700'000'009'000,
          .waiters = {{.holder = 78, .ends_ms = 5000}},
          .writes = {{.id = {1, 2}, .reply = KeptReply(KeptReply::Stored{3, -4}), .chosen = true}}};
}

std::string SampleFreeLock() {
  KeyState state = HeldLock();
  state.DropValue();
  return RecordOfLock(state);
}

absl::StatusOr<std::string> LockAgain(const std::string& bytes) {
  const absl::StatusOr<KeyState> state = KeyState::FromBytes(bytes);
  if (!state.ok()) return state.status();
  return RecordOfLock(*state);
}

std::string SamplePromise() {
  const RecordKey key = PromiseKey(PartitionId(300));
  return StorageKey(key) + RecordUnder(BallotOf(Term(3), 2), key, {}).Encode();
}

std::string SamplePlaces() {
  BucketPlaces places;
  for (const PartitionId partition : {PartitionId(0), PartitionId(300)}) places.Add(partition);
  places.KnowUntil(400);
  return places.Encode();
}

absl::StatusOr<std::string> PlacesAgain(const std::string& bytes) {
  const std::optional<BucketPlaces> places = BucketPlaces::Decode(bytes);
  if (!places.has_value()) return absl::DataLossError("no places");
  return places->Encode();
}

constexpr GoldenFormat kFormats[] = {
    {"object", [] { return SampleObject().Encode(); }, DecodeAndEncode<Object>},
    {"retried-object", SampleRetriedObject, DecodeAndEncode<Object>},
    {"stored-record", SampleRecord, RecordAgain},
    {"storage-key", SampleStorageKey, StorageKeyAgain},
    {"record-hash", SampleRecordHash,
     [](const std::string&) { return absl::StatusOr<std::string>(SampleRecordHash()); }},
    {"key-counts", SampleKeyCounts, KeyCountsAgain},
    {"stored-hint", SampleHint, HintAgain},
    {"hint-key", SampleHintKeyBytes, HintKeyAgain},
    {"dirty-marks", SampleMarks, MarksAgain},
    {"state-first", [] { return FirstState().Encode(); }, DecodeAndEncode<ClusterState>},
    {"state-bound", [] { return BoundState().Encode(); }, DecodeAndEncode<ClusterState>},
    {"state-recovered", [] { return RecoveredState().Encode(); }, DecodeAndEncode<ClusterState>},
    {"state-moving", [] { return MovingState().Encode(); }, DecodeAndEncode<ClusterState>},
    {"state-joined", [] { return JoinedState().Encode(); }, DecodeAndEncode<ClusterState>},
    {"state-upgraded", [] { return UpgradedState().Encode(); }, DecodeAndEncode<ClusterState>},
    {"state-lost-copies", [] { return LostCopiesState().Encode(); }, DecodeAndEncode<ClusterState>},
    {"state-vote", SampleVote, VoteAgain},
    {"recovery-vote", SampleRecoveryVote, RecoveryVoteAgain},
    {"identity", SampleIdentity, IdentityAgain},
    {"first-start", FirstStartNote, FirstStartAgain},
    {"recovering", SampleRecovering, RecoveringAgain},
    {"rebuilds", SampleRebuilds, RebuildsAgain},
    {"eras", SampleEras, ErasAgain},
    {"backup-manifest", SampleManifest, DecodeAndEncode<BackupManifest>},
    {"held-lock", [] { return RecordOfLock(HeldLock()); }, LockAgain},
    {"free-lock", SampleFreeLock, LockAgain},
    {"promise", SamplePromise, [](const std::string&) { return absl::StatusOr<std::string>(SamplePromise()); }},
    {"places", SamplePlaces, PlacesAgain},
    {"backup-manifest-of-cut", SampleManifestOfCut, DecodeAndEncode<BackupManifest>},
    {"backup-manifest-with-sequence", SampleOrderedManifest, DecodeAndEncode<BackupManifest>},
};

}  // namespace disk_formats

std::span<const GoldenFormat> DiskFormats() { return disk_formats::kFormats; }

}  // namespace henge::golden
