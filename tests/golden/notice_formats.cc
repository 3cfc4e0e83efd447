// Samples of the messages between members that don't read or write keys: pieces of large frames, notices that a call
// needs much work, the queries between the members' Redis ports, and the calls about the messages that replicas keep.
#include <optional>
#include <string>
#include <string_view>

#include "coordinator/channels/channel_call.h"
#include "core/base/fields.h"
#include "core/base/status_macros.h"
#include "node/frontend/resp/slow_log.h"
#include "node/peer/peer_framing.h"
#include "sequencer/model/batch_message.h"
#include "sequencer/terms/large_work.h"
#include "sequencer/terms/withdrawn_jobs.h"
#include "tests/golden/golden_format.h"

namespace henge::golden {
namespace notice_formats {

constexpr OpId kLeftJob{0x1122334455667788, 7};

std::string InPieces(std::string_view frame, size_t confirmed) {
  const std::string first(frame.substr(0, frame.size() / 2));
  const std::string second(frame.substr(first.size()));
  return PieceHeader(first.size(), second.size(), /*others_wait=*/true) + first + PieceReceipt(confirmed) +
         PieceHeader(second.size(), 0, /*others_wait=*/false) + second;
}

absl::StatusOr<std::string> PiecesAgain(const std::string& bytes) {
  const auto hello = FrameHeader(1);
  FrameReader reader;
  reader.Append(std::string(hello.begin(), hello.end()) + "h" + bytes);
  HENGE_RETURN_IF_ERROR(reader.Next().status());
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string_view> next, reader.Next());
  const std::string frame(next.value_or(""));
  const size_t confirmed = reader.TakePieceNews().confirmed.value_or(0);
  if (frame.size() < 2 || frame.size() > kPieceBytesMax || confirmed == 0 || confirmed > kPieceBytesMax) {
    return absl::InvalidArgumentError("these are no two pieces with a receipt");
  }
  return InPieces(frame, confirmed);
}

std::string BusyNotice() { return LargeWork::NoticeOf(kLargeWorkBytes, /*for_holders=*/true); }

absl::StatusOr<std::string> WithdrawalAgain(const std::string& bytes) {
  WithdrawnJobs jobs;
  if (!jobs.TakeNotice({.kind = VoteKind::kAsk, .object = bytes}) || !jobs.Has(kLeftJob)) {
    return absl::InvalidArgumentError("it withdraws no job, or another one");
  }
  return WithdrawnJobs::NoticeOf(kLeftJob);
}

// Encodes one call for each operation between Redis ports. The calls differ only in the operation's number.
std::string PortQuestions() {
  using enum ChannelCall::Op;
  std::string bytes;
  for (const ChannelCall::Op op : {kSentinel, kRoster, kSummary, kListClients, kKillClients, kUnblockClient,
                                   kFindClient, kInvalidate, kListSlowCommands, kResetSlowLog, kConfigure, kMonitor}) {
    bytes += ChannelCall{.op = op, .session = 9, .names = {"user"}}.Encode().body;
  }
  return bytes;
}

std::string SlowCommand() {
  return EncodeMessage(SlowEntry{300, 1'700'000'000'000, 12'000, {"GET", "key"}, "a:1", "worker", "user"});
}

absl::StatusOr<std::string> SlowCommandAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const SlowEntry entry, DecodeMessage<SlowEntry>(bytes, "a slow command"));
  return EncodeMessage(entry);
}

constexpr PartitionId kPartition{300};
constexpr StreamMark kMark{kPartition, 0x1122334455667789, 7};

MessageRun SampleRun() {
  MessageRun run = MessageRun::Unnumbered({{.channel = "channel", .payload = "text", .sharded = true, .database = 3}});
  return {kMark.stream, 8, kPartition, {Term(5), 301}, 1'700'000'000'000, std::move(run.messages)};
}

std::string PublishingBatch() { return RecordBatch{.number = 301, .published = SampleRun()}.Encode(); }

absl::StatusOr<std::string> PublishingBatchAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const RecordBatch batch, RecordBatch::Decode(bytes, kPartition));
  return batch.Encode();
}

template <ChannelCall::Op kOp>
std::string CallAboutKept() {
  ChannelCall call{.op = kOp, .reports = {{kMark, 9}}, .kept = {kPartition, {kMark}}, .run = {SampleRun(), 250}};
  if (kOp == ChannelCall::Op::kPublishStamped) {
    call.messages = SampleRun().messages;
    call.stamps = {{kMark.stream, 8, 250}};
  }
  return call.Encode().body;
}

absl::StatusOr<std::string> CallAboutKeptAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const ChannelCall call, ChannelCall::Decode(bytes));
  return call.Encode().body;
}

std::string KeptRuns() { return KeptAnswer{true, true, {{SampleRun(), 250}}, {kMark}}.Encode(); }

absl::StatusOr<std::string> KeptRunsAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const KeptAnswer answer, KeptAnswer::Decode(PeerReply(ControlReply{bytes})));
  return answer.Encode();
}

constexpr GoldenFormat kFormats[] = {
    {"frame-pieces", [] { return InPieces("a large frame", 300); }, PiecesAgain},
    {"notice-busy", BusyNotice, MadeAgain<BusyNotice>},
    {"notice-left", [] { return WithdrawnJobs::NoticeOf(kLeftJob); }, WithdrawalAgain},
    {"port-questions", PortQuestions, MadeAgain<PortQuestions>},
    {"slow-command", SlowCommand, SlowCommandAgain},
    {"batch-with-messages", PublishingBatch, PublishingBatchAgain},
    {"channel-stamped", CallAboutKept<ChannelCall::Op::kPublishStamped>, CallAboutKeptAgain},
    {"channel-delivered", CallAboutKept<ChannelCall::Op::kDelivered>, CallAboutKeptAgain},
    {"channel-fetch-kept", CallAboutKept<ChannelCall::Op::kFetchKept>, CallAboutKeptAgain},
    {"channel-keep", CallAboutKept<ChannelCall::Op::kKeep>, CallAboutKeptAgain},
    {"channel-kept-runs", KeptRuns, KeptRunsAgain},
};

}  // namespace notice_formats

std::span<const GoldenFormat> NoticeFormats() { return notice_formats::kFormats; }

}  // namespace henge::golden
