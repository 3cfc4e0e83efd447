#include <utility>

#include "coordinator/model/signal_message.h"
#include "coordinator/scan/scan_cursor.h"
#include "core/base/status_macros.h"
#include "core/model/messages/seek_message.h"
#include "core/model/ring/slot.h"
#include "core/model/trees/recovery_record.h"
#include "core/model/versions/context.h"
#include "henge/v1/peer.pb.h"
#include "membership/model/agreement/state_message.h"
#include "membership/model/agreement/survivor_message.h"
#include "membership/model/gossip/gossip_envelope.h"
#include "membership/model/gossip/swim_message.h"
#include "membership/model/upgrade/level_message.h"
#include "membership/topology/move_report.h"
#include "replica/hints/leaf_message.h"
#include "replica/reaping/reap_message.h"
#include "tests/golden/golden_format.h"
#include "tests/unit/core/model/model_samples.h"
#include "tests/unit/node/wire_bytes.h"

namespace henge::golden {
namespace message_formats {

constexpr Duration kBudget = std::chrono::milliseconds(250);

// ---- control messages

StateSender SampleSender() { return {ClusterId(0x1122334455667788), StoreId(9), StateVersion(300), 77}; }

StateCall SampleStateCall() {
  return {.ask = StateAsk::kAccept, .sender = SampleSender(), .ballot = {3, MemberId(2)}, .value = "state"};
}

StateAnswer SampleStateAnswer() {
  return {.verdict = StateVerdict::kGranted,
          .sender = SampleSender(),
          .promised = {4, MemberId(1)},
          .accepted = {3, MemberId(2)},
          .value = "state"};
}

SurvivorAnswer SampleSurvivor() {
  return {.verdict = SurvivorVerdict::kGranted,
          .sender = SampleSender(),
          .vote = {{3, MemberId(2)}, "next"},
          .promised = {4, MemberId(1)},
          .recovery = {{4, MemberId(1)}, "recovered"}};
}

std::vector<SwimUpdate> SampleUpdates() {
  return {{.member = MemberId(1), .incarnation = 7, .address = "h1:7401"},
          {.member = MemberId(2), .liveness = Liveness::kSuspect, .incarnation = 300, .accuser = MemberId(3)},
          {.member = MemberId(3), .liveness = Liveness::kDead, .incarnation = 2}};
}

std::string SampleGossipCall() {
  const SwimCall call{.kind = SwimKind::kPingReq, .target = MemberId(2), .updates = SampleUpdates()};
  return GossipEnvelope{.cluster = ClusterId(9),
                        .version = StateVersion(300),
                        .digest = 77,
                        .message = call.Encode(),
                        .wall_ms = 1'700'000'000'123,
                        .recovering = 5}
      .Encode();
}

template <class Message>
absl::StatusOr<std::string> GossipAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(GossipEnvelope envelope, GossipEnvelope::Decode(bytes));
  HENGE_ASSIGN_OR_RETURN(envelope.message, DecodeAndEncode<Message>(envelope.message));
  return envelope.Encode();
}

std::string SampleGossipAnswer() {
  return GossipEnvelope{.cluster = ClusterId(9),
                        .version = StateVersion(1),
                        .message = SwimAnswer{.reached = false, .updates = SampleUpdates()}.Encode()}
      .Encode();
}

LeafAsk SampleLeafAsk() {
  LeafAsk ask{.partition = PartitionId(16'383)};
  ask.parameters.cluster = ClusterId(7);
  ask.parameters.epoch = LayoutEpoch(300);
  ask.segments.set(0).set(17).set(255);
  return ask;
}

MoveReport SampleMoveReport() {
  MoveReport report{.settled = StateVersion(300), .keeps = true, .space = {1 << 20, 1 << 30}};
  report.partial.set(3);
  report.left.set(16'383);
  return report;
}

MoveReport SampleCopyReport() {
  MoveReport report = SampleMoveReport();
  report.copied = 300;
  report.takes_nothing = true;
  return report;
}

LevelCall SampleLevelCall() {
  return {.ask = LevelAsk::kMark, .cluster = ClusterId(9), .version = StateVersion(300), .level = ReleaseLevel(2)};
}

MemberLevels SampleLevels() {
  return {.version = StateVersion(300),
          .known = {ReleaseLevel(1), ReleaseLevel(2)},
          .mark = ReleaseLevel(1),
          .holds = true};
}

std::string SampleReapRequest() {
  return EncodeReapRequest({.partition = PartitionOf("k"),
                            .state = StateVersion(9),
                            .call = {ReapPhase::kErase, Era(300), Era(299)},
                            .records = {{BucketId(1), "{k}a", 5, false}, {BucketId(2), "{k}bb", 6, true}}});
}

absl::StatusOr<std::string> ReapRequestAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const AnyReapRequest any, DecodeReapRequest(bytes));
  const auto* step = std::get_if<ReapRequest>(&any);
  return step == nullptr ? absl::StatusOr<std::string>(absl::InternalError("not a step")) : EncodeReapRequest(*step);
}

std::string SampleReapReply() {
  return EncodeReapReply({.answer = ReapAnswer::kHints,
                          .eras = {.known = Era(9), .proved = true, .era = Era(8), .floor = Era(7)},
                          .proved = {0, 2, 300},
                          .wait = {.why = ReapHold::kHint, .member = MemberId(2), .target = MemberId(3)}});
}

absl::StatusOr<std::string> ReapReplyAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const ReapReply reply, DecodeReapReply(bytes));
  return EncodeReapReply(reply);
}

// ---- messages of a partition

RecordKey SampleRecordKey(std::string key) { return {PartitionOf(key), BucketId(3), std::move(key)}; }

ClientRequest SampleClientRequest() {
  ClientRequest request;
  request.op = ClientOp::kPut;
  request.bucket = "carts";
  request.key = std::string("k\0ey", 4);
  request.value = std::string(20, '\xff');
  request.context = std::string("ctx\x01", 4);
  request.op_id = {11, 22};
  request.retry = true;
  request.expires_at_ms = 1'700'000'000'000;
  request.consistency = {2, true, QuorumMode::kStrict};
  request.budget = kBudget;
  request.patient = true;
  request.if_unchanged = true;
  request.valid_until = MonotonicTime(std::chrono::microseconds(300));
  return request;
}

ClientReply SampleClientReply() {
  ClientReply reply;
  reply.status = absl::UnavailableError("2 of 3 did not answer");
  reply.outcome = MutationOutcome::kUnknown;
  reply.values = {"a", "", std::string("\0\x80", 2)};
  reply.expires_at_ms = {0, 1'700'000'000'000, 0};
  reply.own = 2;
  reply.now_ms = 1'600'000'000'000;
  reply.context = "sealed";
  reply.siblings = 3;
  reply.retry_after_ms = 40;
  reply.facts = {StateVersion(7), 2, 3, 1, 2, 1, 3, true, true, MemberId(4)};
  return reply;
}

PeerRequest SampleMerge() {
  return MergeRequest{SampleRecordKey("user:1"), LayoutEpoch(9),          "object",
                      ActorOf(1, 2, 3),          MergeCause::kReadRepair, Era(4)};
}
PeerRequest SampleRead() {
  ReadRequest read{SampleRecordKey("user:2"), LayoutEpoch(8), 0xfeed};
  read.era = Era(4);
  return read;
}
PeerRequest SampleForward() { return ForwardRequest{SampleClientRequest()}; }
PeerRequest SampleScan() { return ScanRequest{PartitionId(16'383), LayoutEpoch(7), "cursor", 4096}; }
PeerRequest SampleControl() { return ControlRequest{ControlKind::kState, SampleStateCall().Encode()}; }
PeerRequest SampleHintRequest() {
  return HintRequest{SampleRecordKey("user:3"), LayoutEpoch(9), MemberId(4), "object", ActorOf(1, 2, 3), 2};
}
PeerRequest SampleLease() {
  return LeaseRequest{SampleRecordKey("user:3"), LayoutEpoch(9), LeaseWish::kKeep, 0xbeef, 0xfeed};
}
PeerRequest SampleTree() {
  TreeRequest request;
  request.level = TreeLevel::kRecords;
  request.parameters.cluster = ClusterId(7);
  request.parameters.epoch = LayoutEpoch(9);
  request.stride = 4;
  request.first = 3;
  request.known = 0xfeed;
  request.nodes = {16'383U * 256 + 255};
  request.after_bucket = BucketId(3);
  request.after_key = "k";
  return request;
}

template <PeerRequest (*make)()>
std::string Call() {
  return EncodePeerRequest(make(), kBudget);
}
absl::StatusOr<std::string> CallAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const DecodedPeerRequest decoded, DecodePeerRequest(bytes));
  return EncodePeerRequest(decoded.request, decoded.budget);
}

absl::StatusOr<PeerReply> MergeAnswer() { return MergeReply{uint64_t{1} << 50}; }
absl::StatusOr<PeerReply> ReadAnswer() { return ReadReply{true, false, "object", Mark{Lifetime(3), 4, 5}, 99}; }
absl::StatusOr<PeerReply> UnconfirmedAnswer() { return ReadReply{.era = Era(3), .awaits = MemberId(2)}; }
absl::StatusOr<PeerReply> ForwardAnswer() { return ForwardReply{SampleClientReply()}; }
absl::StatusOr<PeerReply> ScanAnswer() {
  return ScanReply{{{SampleRecordKey("a"), "object a"}, {SampleRecordKey("b"), "object b"}}, "next", true};
}
absl::StatusOr<PeerReply> ControlAnswer() { return ControlReply{SampleStateAnswer().Encode()}; }
absl::StatusOr<PeerReply> HintAnswer() { return HintReply{77}; }
absl::StatusOr<PeerReply> TreeAnswer() { return TreeReply{false, {1, 0, ~uint64_t{0}}, {{BucketId(1), "a", 5}}, true}; }
absl::StatusOr<PeerReply> LeaseAnswer() { return LeaseReply{true, 0xfeed}; }
absl::StatusOr<PeerReply> Refusal() { return absl::FailedPreconditionError("epoch 3, here 4"); }

template <absl::StatusOr<PeerReply> (*make)()>
std::string Answer() {
  return EncodePeerReply(make());
}
// A peer's refusal decodes to an error, which is its content.
absl::StatusOr<std::string> AnswerAgain(const std::string& bytes) {
  const absl::StatusOr<PeerReply> reply = DecodePeerReply(bytes);
  if (!reply.ok() && reply.status() != Refusal().status()) return reply.status();
  return EncodePeerReply(reply);
}

// ---- hellos, clients

template <class Message>
absl::StatusOr<std::string> ProtoAgain(const std::string& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) return absl::DataLossError("no such message");
  if (!message.GetReflection()->GetUnknownFields(message).empty()) return absl::InternalError("a field was dropped");
  return message.SerializeAsString();
}

std::string SampleFrame() {
  v1::PeerFrame frame;
  v1::PeerHello* hello = frame.mutable_hello();
  hello->set_cluster(9);
  hello->set_member(2);
  hello->set_store(1002);
  hello->set_process(77);
  hello->set_state_version(300);
  hello->set_state_digest(78);
  hello->set_protocol(1);
  frame.set_state_version(300);
  frame.set_state_digest(78);
  frame.set_time_us(300);
  return frame.SerializeAsString();
}

std::string SampleJoin() {
  v1::JoinRequest join;
  join.set_protocol(1);
  join.set_token("token");
  join.set_name("n4");
  join.set_client_address("h4:7400");
  join.set_peer_address("h4:7401");
  join.set_zone("east");
  join.set_weight(100);
  join.set_store(1004);
  return join.SerializeAsString();
}

std::string SampleContext() {
  return SealContext({.vv = VvOf({DotOf(1, 3), DotOf(2, 9)}), .hlc_max = 5}, ClusterId(9), BucketId(3), "key");
}
std::string SampleContextOfEra() {
  return SealContext({.vv = VvOf({DotOf(1, 3)}), .hlc_max = 5, .era = Era(300)}, ClusterId(9), BucketId(3), "key");
}
std::string SampleContextOfReceipt() {
  const Context context{.vv = VvOf({DotOf(1, 3)}), .hlc_max = 5, .own = DotOf(2, 9), .without_owner = true};
  return SealContext(context, ClusterId(9), BucketId(3), "key");
}
std::string SampleContextOfRetry() {
  Context context{.vv = VvOf({DotOf(1, 3)}), .hlc_max = 5, .shown = ShownVersions{{{5, 6}, {7, 8}}, true}};
  context.retried.Raise({5, 6}, {.of_client = 2});
  return SealContext(context, ClusterId(9), BucketId(3), "key");
}
absl::StatusOr<std::string> ContextAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const Context context, OpenContext(bytes, ClusterId(9), BucketId(3), "key"));
  return SealContext(context, ClusterId(9), BucketId(3), "key");
}

std::string SampleCursor() { return SealScanCursor({300, "storage key"}, ClusterId(9)); }
std::string ConvertedCursor() {
  return SealScanCursor({.partition = 300, .in_partition = "storage key", .conversions = 2}, ClusterId(9));
}
std::string CursorAfterSplits() {
  return SealScanCursor({.partition = 300, .in_partition = "storage key", .passed = {"first", "second"}}, ClusterId(9));
}
absl::StatusOr<std::string> CursorAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const ScanCursor cursor, OpenScanCursor(bytes, ClusterId(9)));
  return SealScanCursor(cursor, ClusterId(9));
}

absl::StatusOr<std::string> ClientRequestAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const ClientRequest request, DecodeClientRequest(bytes));
  return EncodeClientRequest(request);
}
absl::StatusOr<std::string> ClientReplyAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const ClientReply reply, DecodeClientReply(bytes));
  return EncodeClientReply(reply);
}

absl::StatusOr<std::string> LossCallAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const LossCall call, DecodeLossCall(bytes));
  return EncodeLossCall(call);
}

PeerRequest VoteCall() {
  return VoteRequest{.key = {PartitionOf("lock"), BucketId(2), "lock"},
                     .epoch = LayoutEpoch(3),
                     .era = Era(4),
                     .kind = VoteKind::kRead,
                     .term = Term(5),
                     .recall = {{6, 7}}};
}

absl::StatusOr<PeerReply> VoteAnswer() {
  return VoteReply{.granted = true,
                   .whole = true,
                   .promised = Term(5),
                   .age_ms = 8,
                   .recalled = {{.id = {6, 7}, .reply = KeptReply(KeptReply::Stored{9, -1}), .chosen = true}},
                   .remembers = std::chrono::seconds(2)};
}

PeerRequest SampleMergeWithBase() {
  PeerRequest request = SampleMerge();
  std::get<MergeRequest>(request).base = {.root = 11, .record = {12, KeyKind::Lasting(), 13}};
  return request;
}

PeerRequest SampleReplacingMerge() {
  PeerRequest request = SampleMerge();
  std::get<MergeRequest>(request).replacing = {11, 22};
  return request;
}

PeerRequest SampleRange() {
  ScanRequest request{PartitionId(300), LayoutEpoch(7), "", 4096};
  request.range = RecordRange{.bucket = BucketId(3), .start = "{u}a", .end = "{u}z", .reverse = true, .limit = 100};
  request.from_hints = true;
  return request;
}

constexpr ScanPart kSamplePart{.index = 2, .count = 5};
std::string CursorOfPart() { return SealScanCursor({7000, "storage key"}, ClusterId(9), kSamplePart); }
absl::StatusOr<std::string> CursorOfPartAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const ScanCursor cursor, OpenScanCursor(bytes, ClusterId(9), kSamplePart));
  return SealScanCursor(cursor, ClusterId(9), kSamplePart);
}

std::string SamplePoll() { return SignalPoll{1, {BucketId(2), true, "flag/"}, 3, 4, true}.Encode(); }
std::string SampleSignals() { return SignalAnswer{3, 5, {"flag/a"}}.Encode(); }

constexpr GoldenFormat kFormats[] = {
    {"peer-frame", SampleFrame, ProtoAgain<v1::PeerFrame>},
    {"join-request", SampleJoin, ProtoAgain<v1::JoinRequest>},
    {"merge-call", Call<SampleMerge>, CallAgain},
    {"merge-call-with-base", Call<SampleMergeWithBase>, CallAgain},
    {"read-call", Call<SampleRead>, CallAgain},
    {"forward-call", Call<SampleForward>, CallAgain},
    {"scan-call", Call<SampleScan>, CallAgain},
    {"control-call", Call<SampleControl>, CallAgain},
    {"hint-call", Call<SampleHintRequest>, CallAgain},
    {"tree-call", Call<SampleTree>, CallAgain},
    {"lease-call", Call<SampleLease>, CallAgain},
    {"merge-answer", Answer<MergeAnswer>, AnswerAgain},
    {"read-answer", Answer<ReadAnswer>, AnswerAgain},
    {"read-answer-unconfirmed", Answer<UnconfirmedAnswer>, AnswerAgain},
    {"forward-answer", Answer<ForwardAnswer>, AnswerAgain},
    {"scan-answer", Answer<ScanAnswer>, AnswerAgain},
    {"control-answer", Answer<ControlAnswer>, AnswerAgain},
    {"hint-answer", Answer<HintAnswer>, AnswerAgain},
    {"tree-answer", Answer<TreeAnswer>, AnswerAgain},
    {"lease-answer", Answer<LeaseAnswer>, AnswerAgain},
    {"refusal", Answer<Refusal>, AnswerAgain},
    {"state-call", [] { return SampleStateCall().Encode(); }, DecodeAndEncode<StateCall>},
    {"state-answer", [] { return SampleStateAnswer().Encode(); }, DecodeAndEncode<StateAnswer>},
    {"survivor-answer", [] { return SampleSurvivor().Encode(); }, DecodeAndEncode<SurvivorAnswer>},
    {"gossip-call", SampleGossipCall, GossipAgain<SwimCall>},
    {"gossip-answer", SampleGossipAnswer, GossipAgain<SwimAnswer>},
    {"leaf-question", [] { return SampleLeafAsk().Encode(); }, DecodeAndEncode<LeafAsk>},
    {"leaf-answer",
     [] {
       return LeafAnswer{{1, UINT64_MAX, 0}}.Encode();
     },
     DecodeAndEncode<LeafAnswer>},
    {"move-question", [] { return MoveAsk{ClusterId(9)}.Encode(); }, DecodeAndEncode<MoveAsk>},
    {"move-report", [] { return SampleMoveReport().Encode(); }, DecodeAndEncode<MoveReport>},
    {"move-report-of-copies", [] { return SampleCopyReport().Encode(); }, DecodeAndEncode<MoveReport>},
    {"seek-question",
     [] {
       return SeekAsk{ClusterId(9), StateVersion(300), PartitionId(5), BucketId(3), "user:"}.Encode();
     },
     DecodeAndEncode<SeekAsk>},
    {"seek-answer", [] { return SeekAnswer{300}.Encode(); }, DecodeAndEncode<SeekAnswer>},
    {"level-question", [] { return SampleLevelCall().Encode(); }, DecodeAndEncode<LevelCall>},
    {"level-answer", [] { return SampleLevels().Encode(); }, DecodeAndEncode<MemberLevels>},
    {"loss-question", [] { return EncodeLossCall(LossCall::kAcknowledge); }, LossCallAgain},
    {"loss-answer", [] { return LossReport{.whole = 0b110, .lost = 0b100}.Encode(); }, DecodeAndEncode<LossReport>},
    {"reap-question", SampleReapRequest, ReapRequestAgain},
    {"reap-answer", SampleReapReply, ReapReplyAgain},
    {"client-request", [] { return EncodeClientRequest(SampleClientRequest()); }, ClientRequestAgain},
    {"client-reply", [] { return EncodeClientReply(SampleClientReply()); }, ClientReplyAgain},
    {"context", SampleContext, ContextAgain},
    {"context-of-retry", SampleContextOfRetry, ContextAgain},
    {"context-of-era", SampleContextOfEra, ContextAgain},
    {"scan-cursor", SampleCursor, CursorAgain},
    {"vote-call", Call<VoteCall>, CallAgain},
    {"vote-answer", Answer<VoteAnswer>, AnswerAgain},
    {"signal-poll", SamplePoll, DecodeAndEncode<SignalPoll>},
    {"signal-answer", SampleSignals, DecodeAndEncode<SignalAnswer>},
    {"scan-cursor-converted", ConvertedCursor, CursorAgain},
    {"scan-cursor-split", CursorAfterSplits, CursorAgain},
    {"context-of-receipt", SampleContextOfReceipt, ContextAgain},
    {"merge-call-replacing", Call<SampleReplacingMerge>, CallAgain},
    {"range-call", Call<SampleRange>, CallAgain},
    {"scan-cursor-of-part", CursorOfPart, CursorOfPartAgain},
};

}  // namespace message_formats

std::span<const GoldenFormat> MessageFormats() { return message_formats::kFormats; }

}  // namespace henge::golden
