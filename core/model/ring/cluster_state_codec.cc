// The canonical encoding of a cluster state: docs/internals/FORMAT.md, "Cluster state".

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/status_macros.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/ring/replica_count.h"
#include "core/model/ring/shared_buckets.h"

namespace henge {
namespace {

// The format of version 1 of a state, which never changes. Each member makes that version alone from its configuration,
// and the cluster id is a hash of it.
constexpr uint8_t kFirstFormat = 1;
constexpr uint8_t kPlainFormat = 2;
// kPlainFormat with the former cluster ids. Only recovered clusters use it, so all other states keep their digests.
constexpr uint8_t kRecoveredFormat = 3;
// kRecoveredFormat with what a change of the topology needs: the status of each member, and the moves. Only states that
// say something there use it, for the same reason.
constexpr uint8_t kTopologyFormat = 4;
// kTopologyFormat with who votes, who is new, and the stores of lost members. Only states that say something there use
// it.
constexpr uint8_t kJoinsFormat = 5;
// kJoinsFormat with the release level. Only states above the first level use it: release 0.1 doesn't read it.
constexpr uint8_t kUpgradedFormat = 6;
// kUpgradedFormat with whether copies were lost. Only states that say so use it.
constexpr uint8_t kFormat = 7;
// Added to any format: typed buckets and databases follow at the end. Clients get them without the release level.
constexpr uint8_t kTypesBit = 0x80;
// Added to any format while N changes: the wish and the N of each list follow `replicas`, and each move has its N.
constexpr uint8_t kReplicasBit = 0x40;

bool TellsOfSites(const ClusterState& state) { return state.sites != SiteState(); }

bool TellsOfTypes(const ClusterState& state) {
  return state.key_events != 0 || state.splits_paused || TellsOfSites(state) ||
         std::any_of(state.buckets.begin(), state.buckets.end(), HasTypeFields);
}

bool TellsOfSwaps(const ClusterState& state) {
  return state.splits_paused || !state.swaps.empty() ||
         std::any_of(state.buckets.begin(), state.buckets.end(),
                     [](const Bucket& bucket) { return bucket.first_id != BucketId() || bucket.exchange != 0; });
}

bool TellsOfTopology(const ClusterState& state) {
  return !state.moves.empty() || state.removed_max != MemberId() ||
         std::any_of(state.members.begin(), state.members.end(),
                     [](const Member& m) { return m.status != MemberStatus::kMember; });
}

bool TellsOfJoins(const ClusterState& state) {
  return !state.lost_stores.empty() ||
         std::any_of(state.members.begin(), state.members.end(), [](const Member& m) { return !m.votes || m.is_new; });
}

uint8_t FormatOf(const ClusterState& state) {
  if (state.version <= StateVersion(1)) return kFirstFormat;
  if (state.level > kLevelFirst) return state.copies_lost ? kFormat : kUpgradedFormat;
  if (TellsOfJoins(state)) return kJoinsFormat;
  if (TellsOfTopology(state)) return kTopologyFormat;
  return state.former.empty() ? kPlainFormat : kRecoveredFormat;
}

constexpr size_t kMemberBytesMin = 6;
constexpr size_t kMoveBytesMin = 5;
// Of the byte with the step: the move is paused or, from kSwitched on, was turned back.
constexpr uint8_t kPausedBit = 0x80;
// Of a member's byte:
constexpr uint8_t kVotesBit = 1;
constexpr uint8_t kNewBit = 2;

// Writes `items` as runs of equal neighbours: how many, then the item once.
template <class Item, class Write>
void EncodeRuns(const std::vector<Item>& items, ByteWriter* out, Write write) {
  for (size_t begin = 0; begin < items.size();) {
    size_t end = begin + 1;
    while (end < items.size() && items[end] == items[begin]) ++end;
    out->Varint(end - begin);
    write(items[begin]);
    begin = end;
  }
}

// Reads runs until `count` items are there. Equal neighbouring runs are not canonical.
template <class Item, class Read>
std::vector<Item> DecodeRuns(ByteReader* in, size_t count, Read read) {
  std::vector<Item> items;
  items.reserve(count);
  while (in->ok() && items.size() < count) {
    const size_t run = in->VarintUpTo(count - items.size());
    Item item = read();
    if (run == 0 || (!items.empty() && items.back() == item)) in->Fail();
    if (!in->ok()) break;
    items.insert(items.end(), run - 1, item);
    items.push_back(std::move(item));
  }
  return items;
}

std::string ReadText(ByteReader* in, size_t bytes_max) {
  const std::string_view text = in->String();
  if (text.size() > bytes_max) in->Fail();
  return in->ok() ? std::string(text) : std::string();
}

std::vector<Member> ReadMembers(ByteReader* in, uint8_t format) {
  std::vector<Member> members;
  const size_t count = std::min(in->Count(kMemberBytesMin), kMembersMax + 1);
  if (count > kMembersMax) in->Fail();
  for (size_t i = 0; in->ok() && i < count; ++i) {
    Member member;
    member.id = MemberId(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
    member.name = ReadText(in, kMemberNameBytesMax);
    member.client_address = ReadText(in, kAddressBytesMax);
    member.peer_address = ReadText(in, kAddressBytesMax);
    member.zone = ReadText(in, kZoneBytesMax);
    member.weight = static_cast<uint32_t>(in->VarintUpTo(kWeightMax));
    if (format != kFirstFormat) member.store = StoreId(in->Fixed64());
    if (format >= kTopologyFormat) {
      const uint8_t status = in->Byte();
      if (status > static_cast<uint8_t>(MemberStatus::kRemoved)) in->Fail();
      member.status = static_cast<MemberStatus>(status);
    }
    if (format >= kJoinsFormat) {
      const uint8_t bits = in->Byte();
      if (bits > (kVotesBit | kNewBit)) in->Fail();
      member.votes = (bits & kVotesBit) != 0;
      member.is_new = (bits & kNewBit) != 0;
    }
    const MemberId previous = members.empty() ? MemberId(0) : members.back().id;
    if (member.id <= previous || member.weight == 0) in->Fail();
    members.push_back(std::move(member));
  }
  return members;
}

std::vector<uint64_t> ReadChanges(ByteReader* in, StateVersion version) {
  std::vector<uint64_t> changes;
  const size_t count = in->Count(sizeof(uint64_t));
  if (count > kStateChangesMax || count >= version.value()) in->Fail();
  for (size_t i = 0; in->ok() && i < count; ++i) changes.push_back(in->Fixed64());
  return changes;
}

std::vector<StoreId> ReadLostStores(ByteReader* in) {
  std::vector<StoreId> stores;
  const size_t count = in->Count(sizeof(uint64_t));
  if (count > kLostStoresMax) in->Fail();
  for (size_t i = 0; in->ok() && i < count; ++i) stores.emplace_back(in->Fixed64());
  return stores;
}

// Fails for an id that comes twice, and for the present one.
std::vector<ClusterId> ReadFormer(ByteReader* in, ClusterId cluster) {
  std::vector<ClusterId> former;
  const size_t count = in->Count(sizeof(uint64_t));
  if (count > kFormerClustersMax) in->Fail();
  for (size_t i = 0; in->ok() && i < count; ++i) {
    const ClusterId id(in->Fixed64());
    if (id == cluster || std::find(former.begin(), former.end(), id) != former.end()) in->Fail();
    former.push_back(id);
  }
  return former;
}

// One preference list: distinct members of `state`, at most N.
PreferenceList ReadList(ByteReader* in, const ClusterState& state) {
  PreferenceList list;
  const size_t size = in->VarintUpTo(std::min<size_t>(state.replicas, state.members.size()));
  for (size_t i = 0; in->ok() && i < size; ++i) {
    const MemberId id(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
    const bool twice = std::find(list.begin(), list.end(), id) != list.end();
    if (twice || state.FindMember(id) == nullptr) in->Fail();
    list.push_back(id);
  }
  return list;
}

// Writes the moves as runs of neighbouring partitions with equal ones. A run is its distance from the end of the one
// before, the number of its partitions, and the move.
void EncodeMoves(const PartitionMoves& moves, bool with_replicas, ByteWriter* out) {
  struct Run {
    size_t first = 0;
    size_t size = 0;
    const PartitionMove* move = nullptr;
  };
  std::vector<Run> runs;
  for (const auto& [partition, move] : moves) {
    const bool goes_on =
        !runs.empty() && runs.back().first + runs.back().size == partition.value() && *runs.back().move == move;
    if (!goes_on) runs.push_back({partition.value(), 0, &move});
    ++runs.back().size;
  }
  out->Varint(runs.size());
  size_t end = 0;
  for (const Run& run : runs) {
    out->Varint(run.first - end);
    out->Varint(run.size);
    const bool marked = run.move->paused || run.move->turned_back;
    out->Byte(static_cast<uint8_t>(run.move->step) | (marked ? kPausedBit : 0));
    out->Varint(run.move->before.value());
    out->Varint(run.move->others.size());
    for (MemberId id : run.move->others) out->Varint(id.value());
    if (with_replicas) out->Varint(run.move->replicas);
    end = run.first + run.size;
  }
}

// Fails for runs that overlap, that are empty, or that EncodeMoves would have joined.
PartitionMoves ReadMoves(ByteReader* in, const ClusterState& state, bool with_replicas) {
  PartitionMoves moves;
  const size_t runs = in->Count(kMoveBytesMin);
  size_t at = 0;
  for (size_t i = 0; in->ok() && i < runs; ++i) {
    const size_t gap = in->VarintUpTo(kPartitionCount - at);
    const size_t size = in->VarintUpTo(kPartitionCount - at - gap);
    PartitionMove move;
    const uint8_t byte = in->Byte();
    const auto step = static_cast<uint8_t>(byte & ~kPausedBit);
    move.step = static_cast<MoveStep>(step);
    const bool marked = (byte & kPausedBit) != 0;
    move.paused = marked && move.step < MoveStep::kSwitched;
    move.turned_back = marked && !move.paused;
    move.before = LayoutEpoch(in->Varint());
    move.others = ReadList(in, state);
    if (with_replicas) move.replicas = static_cast<uint32_t>(in->VarintUpTo(state.replicas));
    const bool is_step =
        step >= static_cast<uint8_t>(MoveStep::kPlanned) && step <= static_cast<uint8_t>(MoveStep::kClosing);
    const bool joined = gap == 0 && !moves.empty() && moves.rbegin()->second == move;
    if (!is_step || size == 0 || joined) in->Fail();
    at += gap;
    for (size_t end = at + size; in->ok() && at < end; ++at) {
      moves.emplace_hint(moves.end(), PartitionId(static_cast<uint16_t>(at)), move);
    }
  }
  return moves;
}

void EncodeReplicaChange(const ClusterState& state, ByteWriter* out) {
  out->Varint(state.replicas_wanted);
  out->Varint(state.partition_replicas.empty() ? 0 : 1);
  EncodeRuns(state.partition_replicas, out, [out](uint8_t replicas) { out->Varint(replicas); });
}

void ReadReplicaChange(ByteReader* in, ClusterState* state) {
  state->replicas_wanted = static_cast<uint32_t>(in->VarintUpTo(kReplicasMax));
  if (in->VarintUpTo(1) == 0) return;
  state->partition_replicas = DecodeRuns<uint8_t>(
      in, kPartitionCount, [in, most = state->replicas] { return static_cast<uint8_t>(in->VarintUpTo(most)); });
}

// About as many bytes as the encoded state has while members have small ids and runs are short.
size_t EncodedSizeOf(const ClusterState& state) {
  const size_t list = 2 + state.replicas;
  return 1024 + state.members.size() * 128 + state.owners.size() * (list + 4) + state.moves.size() * (list + 6);
}

absl::Status NotAState(const char* why) {
  return absl::DataLossError(
      absl::StrCat("cannot parse the message as a cluster state: ", why, "; take the state from another member"));
}

absl::Status ReadSwapsAndSites(ByteReader* in, ClusterState* state) {
  state->swaps = DecodeSwaps(in, state->next_bucket_id, &state->buckets, &state->splits_paused);
  if (!in->ok() || (in->AtEnd() && !TellsOfSwaps(*state))) {
    return NotAState("the successors of buckets are truncated or out of range");
  }
  if (in->AtEnd()) return absl::OkStatus();
  DecodeSites(in, state);
  return in->ok() && TellsOfSites(*state) ? absl::OkStatus() : NotAState("the sites are truncated or out of range");
}

}  // namespace

std::string ClusterState::Encode() const {
  std::string bytes;
  bytes.reserve(EncodedSizeOf(*this));
  ByteWriter out(&bytes);
  const uint8_t format = FormatOf(*this);
  const bool with_types = TellsOfTypes(*this);
  const bool with_replicas = ChangesReplicas(*this);
  out.Byte(format | (with_types ? kTypesBit : 0) | (with_replicas ? kReplicasBit : 0));
  out.Fixed64(cluster.value());
  if (format >= kRecoveredFormat) {
    out.Varint(former.size());
    for (ClusterId id : former) out.Fixed64(id.value());
  }
  out.Varint(version.value());
  out.Varint(replicas);
  if (with_replicas) EncodeReplicaChange(*this, &out);
  out.Varint(members.size());
  for (const Member& member : members) {
    out.Varint(member.id.value());
    out.String(member.name);
    out.String(member.client_address);
    out.String(member.peer_address);
    out.String(member.zone);
    out.Varint(member.weight);
    if (format != kFirstFormat) out.Fixed64(member.store.value());
    if (format >= kTopologyFormat) out.Byte(static_cast<uint8_t>(member.status));
    if (format >= kJoinsFormat) out.Byte((member.votes ? kVotesBit : 0) | (member.is_new ? kNewBit : 0));
  }
  out.Varint(next_bucket_id.value());
  EncodeBuckets(buckets, &out);
  EncodeRuns(owners, &out, [&out](const PreferenceList& list) {
    out.Varint(list.size());
    for (MemberId id : list) out.Varint(id.value());
  });
  EncodeRuns(epochs, &out, [&out](LayoutEpoch epoch) { out.Varint(epoch.value()); });
  if (format != kFirstFormat) {
    out.Varint(changes.size());
    for (uint64_t change : changes) out.Fixed64(change);
  }
  if (format >= kTopologyFormat) {
    out.Varint(removed_max.value());
    EncodeMoves(moves, with_replicas, &out);
  }
  if (format >= kJoinsFormat) {
    out.Varint(lost_stores.size());
    for (StoreId store : lost_stores) out.Fixed64(store.value());
  }
  if (format >= kUpgradedFormat) out.Varint(level.value());
  if (format >= kFormat) out.Byte(copies_lost ? 1 : 0);
  if (with_types) {
    out.Varint(key_events);
    EncodeTypeFields(buckets, &out);
    if (TellsOfSwaps(*this) || TellsOfSites(*this)) EncodeSwaps(buckets, swaps, splits_paused, &out);
    if (TellsOfSites(*this)) EncodeSites(*this, &out);
  }
  return bytes;
}

absl::StatusOr<ClusterState> ClusterState::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  const uint8_t first = in.Byte();
  const auto format = static_cast<uint8_t>(first & ~(kTypesBit | kReplicasBit));
  const bool with_types = (first & kTypesBit) != 0;
  const bool with_replicas = (first & kReplicasBit) != 0;
  if (!in.ok()) return NotAState("they are empty");
  if (format < kFirstFormat || format > kFormat) {
    return absl::InvalidArgumentError(absl::StrCat("the cluster state has format version ", static_cast<int>(first),
                                                   ", this build knows ", static_cast<int>(kFormat),
                                                   ": upgrade this node"));
  }
  ClusterState state;
  state.cluster = ClusterId(in.Fixed64());
  if (format >= kRecoveredFormat) state.former = ReadFormer(&in, state.cluster);
  state.version = StateVersion(in.Varint());
  state.replicas = static_cast<uint32_t>(in.VarintUpTo(kReplicasMax));
  if (with_replicas) ReadReplicaChange(&in, &state);
  if (!in.ok() || state.replicas == 0) return NotAState("the header is truncated or out of range");
  state.members = ReadMembers(&in, format);
  if (!in.ok()) return NotAState("the members are truncated, out of order or out of range");
  state.next_bucket_id = BucketId(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  state.buckets = DecodeBuckets(&in, state.replicas, state.next_bucket_id);
  if (!in.ok()) return NotAState("the buckets are truncated, out of order or out of range");
  state.owners = DecodeRuns<PreferenceList>(&in, kPartitionCount, [&in, &state] { return ReadList(&in, state); });
  if (!in.ok()) return NotAState("the owners are truncated, not canonical or no members");
  state.epochs = DecodeRuns<LayoutEpoch>(&in, kPartitionCount, [&in] { return LayoutEpoch(in.Varint()); });
  if (!in.ok()) return NotAState("the layout epochs are truncated or not canonical");
  if (format != kFirstFormat) state.changes = ReadChanges(&in, state.version);
  if (!in.ok()) return NotAState("the changes are truncated or too many");
  if (format >= kTopologyFormat) {
    state.removed_max = MemberId(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
    state.moves = ReadMoves(&in, state, with_replicas);
  }
  if (!in.ok()) return NotAState("the moves are truncated or not canonical");
  if (format >= kJoinsFormat) state.lost_stores = ReadLostStores(&in);
  if (!in.ok()) return NotAState("the stores of lost members are truncated or too many");
  if (format >= kUpgradedFormat) state.level = ReleaseLevel(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  if (!in.ok()) return NotAState("the release level is truncated or out of range");
  if (format >= kFormat) state.copies_lost = in.Byte() == 1;
  if (with_types) {
    state.key_events = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX));
    DecodeTypeFields(&in, &state.buckets);
    if (!in.ok()) return NotAState("the kinds and databases of the buckets are truncated or out of range");
    if (!in.AtEnd() && state.level >= kLevelOfSwaps) HENGE_RETURN_IF_ERROR(ReadSwapsAndSites(&in, &state));
  }
  if (FormatOf(state) != format || TellsOfTypes(state) != with_types)
    return NotAState("its content has another format");
  if (with_replicas && (!ChangesReplicas(state) || !HasSoundReplicas(state)))
    return NotAState("the numbers of copies don't fit the lists");
  if (!in.AtEnd()) return NotAState("bytes follow its end");
  return state;
}

}  // namespace henge
