// Samples of the formats that sites store and send (docs/internals/FORMAT.md, "Sites").
#include "core/model/messages/command_message.h"
#include "core/model/ring/cluster_state.h"
#include "redis/model/types/head.h"
#include "replica/reaping/reap_message.h"
#include "sequencer/model/batch_message.h"
#include "sites/model/journal_notes.h"
#include "sites/model/member_message.h"
#include "sites/model/patches.h"
#include "sites/model/site_changes.h"
#include "sites/model/staged_cuts.h"
#include "tests/golden/golden_format.h"

namespace henge::golden {
namespace site_formats {

constexpr SiteId kEast(0xea57);
constexpr SiteId kWest(0x3e57);
constexpr ShareId kWeb(0x3eb);
constexpr PartitionId kPartition(300);
constexpr JointEra kJoint{2, Era(7)};

SiteMap Map() {
  const Site west{kWest, "west", 2, SitePhase::kLeaving, true, 3, {1, kEast, {"w1:7403", "w2:7403"}}};
  const Site east{kEast, "east", 1, SitePhase::kMember, false, 0, {0, SiteId(), {"e1:7403"}}};
  Share web{.id = kWeb,
            .name = "web",
            .typed = true,
            .tablets = TabletMap::Together(kPartition),
            .origin = kEast,
            .generation = 1};
  web.had_data = true;
  web.defaults.Set(kWest, {60'000, 3});
  web.home.Set(kEast, {kEast, kWest, true});
  return {{west, east}, {web}};
}

std::string State() {
  ClusterState state = *MakeInitialState("golden", 1, {{"n1", "n1:7400", "n1:7401", "", 100}});
  state.level = kLevelOfSites;
  state.version = StateVersion(2);
  state.members[0].store = StoreId(9);
  const SiteEdit edit = [](ClusterState* next) {
    next->sites = {.self = kEast, .map = Map(), .paused = {kWest}};
    return absl::OkStatus();
  };
  return ApplySiteEdit(state, edit)->Encode();
}

std::string Eras() {
  const PartitionEras eras{Era(9), true, Era(8), Era(7), 2, {2, Era(8)}, kJoint};
  return EncodeEras({&eras, 1});
}

absl::StatusOr<std::string> ErasAgain(const std::string& bytes) {
  const absl::StatusOr<std::vector<PartitionEras>> eras = DecodeEras(bytes, 1);
  if (!eras.ok()) return eras.status();
  return EncodeEras(*eras);
}

std::string ReapStep() {
  return EncodeReapRequest({kPartition, StateVersion(5), {ReapPhase::kFlush, Era(8), Era(7), 2}, {}});
}

absl::StatusOr<std::string> ReapStepAgain(const std::string& bytes) {
  const absl::StatusOr<AnyReapRequest> request = DecodeReapRequest(bytes);
  if (!request.ok()) return request.status();
  const auto* const step = std::get_if<ReapRequest>(&*request);
  if (step == nullptr) return absl::InvalidArgumentError("it is another question");
  return EncodeReapRequest(*step);
}

template <class T>
absl::StatusOr<std::string> FieldsAgain(const std::string& bytes) {
  const std::optional<T> value = DecodeFields<T>(bytes);
  if (!value.has_value()) return absl::InvalidArgumentError("it is truncated or corrupt");
  return EncodeFields(*value);
}

absl::StatusOr<std::string> AnswerAgain(const std::string& bytes) {
  const absl::StatusOr<std::string> answer = DecodeLinkAnswer(bytes);
  if (!answer.ok()) return answer.status();
  return EncodeLinkAnswer(answer);
}

template <auto kMake>
std::string Plain() {
  return EncodeFields(kMake());
}

template <auto kMake>
constexpr GoldenFormat Alone(const char* name) {
  return {name, Plain<kMake>, FieldsAgain<decltype(kMake())>};
}

template <auto kMake>
constexpr GoldenFormat OfLink(const char* name) {
  return {name, [] { return EncodeLinkCall({kLevelOfSites, kEast, kWest}, kMake()); }, FieldsAgain<LinkMessage>};
}

template <auto kMake>
constexpr GoldenFormat OfMember(const char* name) {
  return {name, [] { return EncodeMemberCall(kMake()); }, FieldsAgain<MemberMessage>};
}

RecoveryPoint Point() { return {kWest, 1'700'000'000'000, 0xd16e57}; }
Parcel Records() { return {kPartition, kJoint, {{kWeb, false, "key", "bytes"}, {kWeb, true, "page", "", 77}}}; }
JointCall Step() { return {kPartition, JointStep::kProve, Era(8), 0xd16e57, kJoint, Records().records, {1}, 99}; }
std::vector<BarrierTicket> Tickets() { return {{11, 12, StateVersion(5)}}; }
JournalRow Row() { return {{{BucketId(2), "key", 40}}}; }
JournalLedger Ledger() {
  return {2, {kPartition}, {5, 6}, 1'700'000'000'000, {{kWest, MarkKind::kRelay, kPartition, PackSegments(5)}}};
}
MemberBacklog Backlog() {
  return {true, 1, 2, {{kWest, 3, 4, 5, 6, 7, 8, 9, true, 10, 11, "failure"}}, "west is away"};
}

CutPart Part() { return {kEast, MemberId(2), 11, 9, 1, true, false, Records(), false, 64, 90, {"a", "z"}}; }

// Returns two forms of one large record: its outline, which lists the hashes of its chunks, and its patch for a site
// that already has the second chunk.
std::vector<SharedRecord> OutlineAndPatch() {
  SharedRecord record = Records().records.front();
  for (int i = 0; i < 100; ++i) record.object += std::to_string(i);
  const std::vector<RecordChunk> chunks = ChunksOf(record, 32);
  return {OutlineOf(record, chunks), PatchOf(record, chunks, {chunks.at(1).hash})};
}

std::string UpgradingState() {
  ClusterState state = *ClusterState::Decode(State());
  state.level = kLevelOfSiteCuts;
  state.sites.upgraded = {kWest};
  return state.Encode();
}

SiteMap MapWithTablets() {
  const PartitionId partitions[] = {PartitionId(7), kPartition};
  SiteMap map = Map();
  map.shares.front().tablets = TabletMap::Spread(partitions);
  return map;
}

std::string StateOfUpgradedSites() {
  ClusterState state = *ClusterState::Decode(State());
  state.level = state.sites.level = kLevelOfSiteCuts;
  return state.Encode();
}

std::string SharedHead() {
  const HeadWrite east{{Era(7), 1}, 1'700'000'000'000};
  const HeadWrite west{{Era(7), 2}, 1'700'000'000'001};
  Head head;
  head.Create(east, KeyType::kHash, 0);
  Cell& counter = head.fields[FieldName(KeyType::kHash, "counter")];
  for (const HeadWrite& write : {east, west, east}) {
    head.Empty(write, &counter);
    head.AddTo(write, 1, 1, &counter, "0.5");
  }
  head.Renew(west, 1'800'000'000'000, &counter);
  head.CloseSubtotals(east.writer.id, {});
  head.Assign(east, PartKind::kHighest, "9", 0, &head.fields[FieldName(KeyType::kSortedSet, "high")]);
  head.Assign(east, PartKind::kLowest, "1", 0, &head.fields[FieldName(KeyType::kSortedSet, "low")]);
  return head.Encode();
}

std::string CutJob() {
  return CommandJob{.databases = {{-1, BucketId(2), Role::kRead}}, .is_long = true, .cut = EncodeFields(Part())}
      .Encode();
}

absl::StatusOr<std::string> BatchAgain(const std::string& bytes) {
  const absl::StatusOr<RecordBatch> batch = RecordBatch::Decode(bytes, kPartition);
  if (!batch.ok()) return batch.status();
  return batch->Encode();
}

constexpr GoldenFormat kFormats[] = {
    {"state-with-sites", State, DecodeAndEncode<ClusterState>},
    {"joint-eras", Eras, ErasAgain},
    {"joint-reap-step", ReapStep, ReapStepAgain},
    Alone<Row>("journal-row"),
    Alone<Ledger>("journal-ledger"),
    Alone<[] { return std::vector{Point()}; }>("site-points"),
    {"link-answer", [] { return EncodeLinkAnswer("reply"); }, AnswerAgain},
    OfLink<[] { return Probe(); }>("link-probe"),
    Alone<[] {
      return Probe::Reply{4, kWest, "east"};
    }>("link-probe-reply"),
    OfLink<[] { return Heartbeat(); }>("link-heartbeat"),
    Alone<[] {
      return Heartbeat::Reply{4, 5, Point(), {{kPartition, kJoint}}};
    }>("link-heartbeat-reply"),
    OfLink<[] { return MapExchange{Map()}; }>("link-map"),
    OfLink<[] {
      return Shipment{false, {Records()}};
    }>("link-shipment"),
    Alone<[] {
      return Shipment::Reply{{{true, {1}, kJoint}}, "why"};
    }>("link-shipment-reply"),
    OfLink<Step>("link-step"),
    Alone<[] {
      return JointCall::Reply{JointCall::Reply::Answer::kDone, Era(8), kJoint, {0}, "why"};
    }>("link-step-reply"),
    OfLink<[] { return ShareCheck{Map()}; }>("link-share-check"),
    OfLink<[] {
      return HomeChange{kWeb, kWest, true};
    }>("link-home"),
    OfMember<[] {
      return Delivery{kWest, false, {{Records(), LayoutEpoch(3), Era(8), true}}};
    }>("site-delivery"),
    OfMember<[] { return MissedParcels{{kPartition}}; }>("site-missed"),
    OfMember<[] {
      return Receipt{kWest, 20, true, {{kPartition, 77}}};
    }>("site-receipt"),
    OfMember<[] { return BarrierOpening(); }>("site-flush-opening"),
    Alone<[] {
      return BarrierOpening::Reply{StateVersion(5), {MemberId(2)}};
    }>("site-flush-opening-reply"),
    OfMember<[] {
      return BarrierCall{kWest, MarkKind::kRelay, Tickets()};
    }>("site-flush"),
    Alone<[] {
      return BarrierCall::Reply{true, Tickets()};
    }>("site-flush-reply"),
    OfMember<[] { return PointNews{Point()}; }>("site-point"),
    OfMember<[] { return ReportCall(); }>("site-report"),
    Alone<Backlog>("site-report-reply"),
    OfMember<[] { return CheckCall{kWest}; }>("site-check"),
    OfMember<[] { return StampCall{kPartition}; }>("site-stamp"),
    OfMember<Step>("site-step"),
    {"state-with-upgraded-site", UpgradingState, DecodeAndEncode<ClusterState>},
    {"shared-head", SharedHead, DecodeAndEncode<Head>},
    {"cut-job", CutJob, DecodeAndEncode<CommandJob>},
    {"arrived-batch", [] { return RecordBatch{.arrived = true}.Encode(); }, BatchAgain},
    OfLink<[] { return CutShipment{{Part()}}; }>("link-cuts"),
    Alone<[] {
      return CutShipment::Reply{{{CutPart::Answer::kLost, kJoint, "why", {0, 2}, true}}};
    }>("link-cuts-reply"),
    OfLink<[] {
      return CallPiece{11, 90, 40, "bytes"};
    }>("link-piece"),
    Alone<[] { return CallPiece::Reply{"answer"}; }>("link-piece-reply"),
    OfMember<[] { return RootCall{{kPartition}}; }>("site-roots"),
    Alone<[] {
      return RootCall::Reply{{kPartition, 77}};
    }>("site-roots-reply"),
    Alone<[] {
      return std::vector<StagedCut>{{kEast, MemberId(2), 11, 3, 1, 4, true, 1'700'000'000'000, {BucketId(2)}}};
    }>("staged-cuts"),
    Alone<OutlineAndPatch>("link-outline-and-patch"),
    OfMember<[] {
      return StagingNews{kWest, kPartition, 900};
    }>("site-staging"),
    OfLink<[] { return MapExchange{MapWithTablets()}; }>("link-map-with-tablets"),
    {"state-with-upgraded-sites", StateOfUpgradedSites, DecodeAndEncode<ClusterState>},
    OfLink<[] {
      SiteMap map = Map();
      map.Find(kWest)->cold_start_ms = 1'700'000'000'000;
      return MapExchange{map};
    }>("link-map-with-cold-start"),
    Alone<[] {
      return Heartbeat::Reply{4, 5, Point(), {}, "n3 is down"};
    }>("link-heartbeat-reply-with-hindrance"),
    OfLink<[] { return ReverseCheck{true}; }>("link-reverse-check"),
    Alone<[] {
      return ReverseCheck::Reply{3, 4, 5, {"n3"}};
    }>("link-reverse-check-reply"),
    OfMember<[] { return StartCall(); }>("site-start"),
    Alone<[] {
      return StartCall::Reply{true, 1'700'000'000'000};
    }>("site-start-reply"),
};

}  // namespace site_formats

std::span<const GoldenFormat> SiteFormats() { return site_formats::kFormats; }

}  // namespace henge::golden
