// The messages between members about typed buckets, caches and channels.
#include <memory>
#include <utility>

#include "coordinator/channels/channel_call.h"
#include "coordinator/channels/member_summary.h"
#include "core/base/status_macros.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/key_state.h"
#include "core/model/messages/list_items.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "redis/model/types/cache_item.h"
#include "sequencer/entries/holder/entry_message.h"
#include "sequencer/model/batch_message.h"
#include "sequencer/model/range_page.h"
#include "sequencer/model/swaps/swap_message.h"
#include "tests/golden/channel_samples.h"
#include "tests/golden/golden_format.h"
#include "tests/unit/node/wire_bytes.h"

namespace henge::golden {
namespace typed_message_formats {

constexpr int64_t kNowMs = 1'700'000'000'000;
constexpr Duration kBudget = std::chrono::milliseconds(250);
constexpr HeadWrite kItemWrite{.writer = {Era(4), 77}, .now_ms = kNowMs};

RecordKey Key() { return {PartitionOf("key"), BucketId(2), "key"}; }
std::string Record() { return DiskFormats().front().sample(); }

template <class Message>
absl::StatusOr<std::string> BodyAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const Message message, Message::Decode(bytes, Key().partition));
  return message.Encode();
}

// ---- ranges

RecordRange Range() { return {BucketId(2), "{u7}:a", "{u7}:b", /*reverse=*/true, /*limit=*/300}; }
std::string RangeJob() {
  return CommandJob{.databases = {{.bucket = BucketId(2)}}, .range = JobRange{Range(), 1000, true}}.Encode();
}
std::string PageOfJob() {
  return JobPage{
      .entries = {{"a", "string", "text", {}, false, kNowMs, 5}, {"b", "hash", "", {{"name", "value"}}, true}},
      .last = "c"}
      .Encode();
}
std::string QuestionOfList() { return ListQuestion{Range(), 1000}.Encode(); }
std::string RecordsOfList() { return henge::ListAnswer{77, {{"key", Record()}}, "key", true}.Encode(); }

// ---- jobs and their results

std::string Transaction() {
  return CommandJob{.databases = {{.number = 0, .bucket = BucketId(2), .role = Role::kWrite, .key_events = 5},
                                  {.number = 15,
                                   .bucket = BucketId(300),
                                   .role = Role::kRead,
                                   .listing = std::vector<std::string>{"a", "b"}}},
                    .commands = {{"SET", "key", ""}, {"INCR", "count"}},
                    .transaction = true,
                    .watched = {{.database = 15, .key = "a", .version = -7}},
                    .protocol = RespVersion::kThree}
      .Encode();
}

std::string BlockingJob() {
  return CommandJob{.databases = {{.bucket = BucketId(2), .role = Role::kAdmin}},
                    .commands = {{"BLPOP", "key", "0"}},
                    .wait = JobWait{.step = WaitStep::kClaim, .sender = 1, .number = 2, .ticket = 300, .keys = {"key"}}}
      .Encode();
}

std::string Result() { return JobResult{.replies = {"+OK\r\n", ":1\r\n"}}.Encode(); }
std::string LackingResult() {
  return JobResult{.need = JobResult::Need::kListing, .database = 15, .exclusive = false}.Encode();
}

std::string WaitingResult() {
  const BlockedCommand command{.keys = {"key"}, .timeout_ms = 5000, .again = {"XREAD", "STREAMS", "key", "5-1"}};
  return JobResult{.replies = {"*-1\r\n"}, .wait = WaitResult{.called = true, .ticket = 300, .command = command}}
      .Encode();
}

// ---- the bodies of votes

std::string Batch() {
  return RecordBatch{.number = 300,
                     .stores = true,
                     .records = {{Key(), Record()}, {PageKey(Key(), 1), Record()}},
                     .results = {{{1, 2}, Result()}, {{3, 4}, ""}}}
      .Encode();
}

std::string LoadCall() { return LoadRequest{.keys = {Key(), PageKey(Key(), 1)}, .digests = {7, 0}}.Encode(); }
std::string LoadAnswer() {
  return LoadReply{.root = 9, .floor = Era(2), .objects = {Record(), std::nullopt, ""}}.Encode();
}

std::string RecallAnswerWithBallots() { return RecallReply{.in_doubt = {Key()}, .cache_ballots = {300}}.Encode(); }
std::string RecallAnswer() {
  return RecallReply{
      .root = 9, .trace = JobTrace::kTaken, .term = Term(3), .former = Term(2), .result = Result(), .in_doubt = {Key()}}
      .Encode();
}

std::string RecordOf(const KeyState& state) { return state.ToRecord(Key(), kNowMs).Encode(); }

// Returns the record of a linearizable key after a Redis command. The record keeps the command's reply for retries. The
// stored reply has 16 in its version field, which means that its number field holds an integer reply.
std::string CommandState() {
  constexpr uint64_t kBallot = (uint64_t{3} << 32) + 8;
  return RecordOf({.ballot = kBallot,
                   .written_ms = 1000,
                   .version = kBallot,
                   .value = "41",
                   .writes = {{.id = {1, 2}, .reply = KeptReply::OfCommand(":41\r\n")}}});
}

absl::StatusOr<std::string> KeyStateAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const KeyState state, KeyState::FromBytes(bytes));
  return RecordOf(state);
}

// ---- caches

std::string TextItem() {
  TypedKey key;
  key.Create(kItemWrite, KeyType::kString, 0);
  key.head.SetText(kItemWrite, "text");
  return PackItem(key, {.cas = 300, .claimed_until_ms = kNowMs, .flags = 7, .stale = true, .placeholder = true});
}

std::string HashItem() {
  TypedKey key;
  key.Create(kItemWrite, KeyType::kHash, 0);
  for (const char* name : {"b", "a"}) key.collection->Set(kItemWrite, name, PartKind::kValue, "value");
  key.head.newest = uint64_t{kNowMs + 1} << 16;
  return PackItem(key, {.cas = 300});
}

absl::StatusOr<std::string> ItemAgain(const std::string& bytes) {
  TypedKey key;
  CacheMarks marks;
  UnpackItem(bytes, kItemWrite, 0, &key, &marks);
  if (key.type() == KeyType::kNone) return absl::DataLossError("no item");
  return PackItem(key, marks);
}

std::string ReadItem() {
  TypedKey key;
  CacheMarks marks;
  UnpackItem(TextItem(), kItemWrite, 0, &key, &marks);
  return PackItem(key, {.cas = 300, .was_read = true});
}

std::string ItemWithExpiringField() {
  TypedKey key;
  CacheMarks marks;
  UnpackItem(HashItem(), kItemWrite, 0, &key, &marks);
  key.collection->SetExpiry(kItemWrite, "a", kNowMs + 5000);
  key.head.newest = uint64_t{kNowMs + 2} << 16;
  return PackItem(key, marks);
}

std::string BatchOfCaches() {
  const CacheChange kept{.key = "key", .item = TextItem(), .expires_at_ms = kNowMs, .frequency = 5, .is_new = false};
  const CacheWrites writes{.bucket = BucketId(2), .flushes = true, .changes = {kept, {.key = "{key}deleted"}}};
  return RecordBatch{.number = 1, .caches = {.ballot = 7, .processes = {8, 9}, .writes = {writes}}}.Encode();
}

CachePatch PatchOfHash() {
  TypedKey key;
  key.Create(kItemWrite, KeyType::kHash, 0);
  key.collection->Set(kItemWrite, "a", PartKind::kValue, "value");
  return {.base = 6, .count = 2, .pages = {{0, PackPage(*key.collection, 0)}}};
}

std::string BatchWithPrevious() {
  RecordBatch batch = *RecordBatch::Decode(BatchOfCaches(), Key().partition);
  batch.caches.writes.front().previous = 299;
  return batch.Encode();
}

std::string Patch() { return PatchOfHash().Encode(); }
std::string PageQuestion() { return CachePageQuestion{MemberId(3), Key(), 7, 300}.Encode(); }
std::string BatchWithPatch() {
  TypedKey key;
  CacheMarks marks;
  UnpackItem(HashItem(), kItemWrite, 0, &key, &marks);
  key.head.newest = 9;
  const CacheChange change{.key = "key", .item = PackPagedItem(key, marks), .patch = PatchOfHash()};
  const CacheWrites writes{.bucket = BucketId(2), .changes = {change}};
  return RecordBatch{.number = 1, .caches = {.ballot = 7, .writes = {writes}}}.Encode();
}

std::string Keys() { return CacheKeys{.keys = {{Key(), 7}}}.Encode(); }
std::string Copies() {
  return CacheCopies{.copies = {{.ballot = 7, .expires_at_ms = kNowMs, .item = TextItem(), .has_older = true}, {}}}
      .Encode();
}
std::string Question() {
  return CacheQuestion{.bucket = BucketId(2), .from = 300, .keys = 10, .asks_partitions = true}.Encode();
}
std::string Contents() {
  return CacheContents{
      .count = 2, .end = 900, .keys = {"key"}, .partitions = {Key().partition}, .version = StateVersion(9)}
      .Encode();
}

std::string NoTouchJob() {
  return CommandJob{
      .databases = {{0, BucketId(2), Role::kRead}}, .commands = {CommandWords{"get", "k"}}, .no_touch = true}
      .Encode();
}
std::string RefillJob() {
  CommandJob job = *CommandJob::Decode(NoTouchJob());
  job.watch_use = WatchUse::kRefill;
  return job.Encode();
}

absl::StatusOr<std::string> MemberSummaryAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const MemberSummary summary, DecodeMessage<MemberSummary>(bytes, "a summary"));
  return EncodeMessage(summary);
}

absl::StatusOr<std::string> ChannelCallAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const ChannelCall call, ChannelCall::Decode(bytes));
  return call.Encode().body;
}

absl::StatusOr<std::string> ChannelAnswerAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const ChannelAnswer answer, ChannelAnswer::Decode(PeerReply(ControlReply{bytes})));
  return answer.Encode();
}

// ---- whole calls and answers

std::string NoBody() { return ""; }

template <VoteKind kind, std::string (*body)() = NoBody>
std::string Vote() {
  VoteRequest vote{
      .key = Key(), .epoch = LayoutEpoch(3), .era = Era(4), .kind = kind, .term = Term(5), .object = body()};
  if (kind == VoteKind::kRecall) vote.recall = {{6, 7}};
  if (kind == VoteKind::kAsk || kind == VoteKind::kAlone) vote.term = Term();
  return EncodePeerRequest(vote, kBudget);
}

absl::StatusOr<std::string> CallAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const DecodedPeerRequest decoded, DecodePeerRequest(bytes));
  return EncodePeerRequest(decoded.request, decoded.budget);
}

std::string FetchAnswer() {
  return EncodePeerReply(
      PeerReply(VoteReply{.granted = true, .whole = true, .promised = Term(5), .object = Copies(), .process = 9}));
}

absl::StatusOr<std::string> AnswerAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const PeerReply reply, DecodePeerReply(bytes));
  return EncodePeerReply(reply);
}

constexpr EntryHeader kOpening{0x300000001, 7, true, {0x200000009, Era(4)}, {0x200000008, Era(3)}};

std::string EntryCall() { return EntryMessage{{kOpening, Batch()}, true, BatchOfCaches()}.Encode(); }
std::string EntryInSlot() { return Entry{kOpening, Batch()}.ToRecord(Key().partition); }

absl::StatusOr<std::string> SlotAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const Entry entry, Entry::FromRecord(bytes));
  return entry.ToRecord(Key().partition);
}

std::string ReportAnswer() {
  EntryReport report{.closed = Era(4), .recall = RecallAnswer(), .unbroken_until = 6, .unbroken_for = kBudget};
  report.window.Merge(kOpening);
  return report.Encode();
}

std::string MarkedResult() { return JobResult{.need = JobResult::Need::kListing, .listing_mark = 77}.Encode(); }

std::string MarkedJob() {
  CommandJob job;
  job.databases.push_back({0, BucketId(2), Role::kRead, 0, std::vector<std::string>(1, "key"), 77});
  job.commands.emplace_back(1, "dbsize");
  return job.Encode();
}

std::string EntryWithBase() {
  const Overwrite kept{{12, KeyKind::Dead(), 13}, {KeyKind::Lasting(), std::nullopt}};
  const Overwrite reaped{{}, {KeyKind::Expiring(kNowMs, kNowMs + 5000), kNowMs + 65'000}};
  return EntryMessage{.entry = {kOpening, Batch()}, .previous_base = BatchBase{11, {kept, std::nullopt, reaped}}}
      .Encode();
}

// ---- lists, and the bodies of their items

template <class Write>
std::string BytesOfItem(Write write) {
  std::string bytes;
  ByteWriter out(&bytes);
  write(&out);
  return bytes;
}

std::string VoteItem() {
  const VoteRequest vote{Key(), LayoutEpoch(3), Era(4), VoteKind::kReport, Term(5), "body", {{6, 7}}};
  return BytesOfItem([&vote](ByteWriter* out) { WriteVoteItem(vote, out); });
}

absl::StatusOr<std::string> VoteItemAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const VoteRequest vote, ReadVoteItem({0, Key().partition, bytes}));
  return BytesOfItem([&vote](ByteWriter* out) { WriteVoteItem(vote, out); });
}

std::string VoteItemReply() {
  VoteReply reply{
      .granted = true, .promised = Term(5), .object = "body", .age_ms = 8, .remembers = kBudget, .process = 9};
  reply.recalled.push_back({{6, 7}, KeptReply(KeptReply::Stored{9, -1}), true});
  return BytesOfItem([&reply](ByteWriter* out) { WriteVoteReply(reply, out); });
}

absl::StatusOr<std::string> VoteItemReplyAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const VoteReply reply, ReadVoteReply(bytes));
  return BytesOfItem([&reply](ByteWriter* out) { WriteVoteReply(reply, out); });
}

template <ClientOp op>
std::string JobItem() {
  const SequencedRequest job{
      .request = {.op = op, .bucket = "redis-0", .key = Key().key, .op_id = {6, 7}, .patient = true},
      .job = *CommandJob::Decode(MarkedJob()),
      .readers = 3};
  const ForwardTerms terms{true, true, QuorumMode::kStrict, kBudget, 2 * kBudget, MonotonicTime()};
  return BytesOfItem([&](ByteWriter* out) { WriteJobItem(job, terms, out); });
}

absl::StatusOr<std::string> JobItemAgain(const std::string& bytes) {
  SequencedRequest job;
  HENGE_ASSIGN_OR_RETURN(const bool as_fallback, ReadJobItem({0, Key().partition, bytes}, MonotonicTime(), &job));
  const ClientRequest& got = job.request;
  const ForwardTerms terms{as_fallback, got.retry, got.consistency.mode, got.budget, got.retry_age, got.valid_until};
  return BytesOfItem([&](ByteWriter* out) { WriteJobItem(job, terms, out); });
}

std::string JobItemReply() {
  const SequencedReply reply{{.facts = {.needed = 2, .durable = 3, .coordinator = MemberId(4)}},
                             *JobResult::Decode(Result())};
  return BytesOfItem([&reply](ByteWriter* out) { WriteJobReply(reply, out); });
}

std::string JobItemRefusal() {
  const SequencedReply reply{
      {.status = absl::ResourceExhaustedError("full"), .outcome = MutationOutcome::kNotApplied, .retry_after_ms = 20}};
  return BytesOfItem([&reply](ByteWriter* out) { WriteJobReply(reply, out); });
}

absl::StatusOr<std::string> JobItemReplyAgain(const std::string& bytes) {
  SequencedReply reply;
  HENGE_RETURN_IF_ERROR(ReadJobReply(bytes, &reply));
  return BytesOfItem([&reply](ByteWriter* out) { WriteJobReply(reply, out); });
}

std::string ListCall() {
  ListRequest list{.kind = ListKind::kJobs, .valid_until = MonotonicTime(kBudget)};
  list.items.Add({0, Key().partition, JobItem<ClientOp::kCommand>()});
  list.items.Add({1, Key().partition, JobItem<ClientOp::kQuery>()});
  return EncodePeerRequest(list, kBudget);
}

std::string ListAnswer() {
  ListReply part{.last = false};
  part.answers.Add(1, Key().partition, [](ByteWriter* out) { WriteStatus(absl::UnavailableError("why"), out); });
  return EncodePeerReply(PeerReply(part));
}

std::string LongJob() {
  CommandJob job = *CommandJob::Decode(MarkedJob());
  job.is_long = true;
  job.databases[0].listed = {{"user:*"}, 3, 40};
  return job.Encode();
}

std::string SelectingResult() {
  JobResult result = *JobResult::Decode(MarkedResult());
  result.wanted = {{"user:*"}, 3, 40};
  return result.Encode();
}

std::string SwapQuestion() { return SwapCall{SwapStep::kChanges, BucketId(2), 77, 300}.Encode(); }
std::string SwapQuestionToShard() { return SwapCall{SwapStep::kChanges, BucketId(2), 77, 300, uint16_t{3}}.Encode(); }
CopiedKey CopiedItem() { return {Key(), "item", 900, 5000, 6, 7}; }
std::string SwapCopies() {
  return SwapCall{.step = SwapStep::kStore,
                  .source = BucketId(2),
                  .number = 77,
                  .taken = 3,
                  .split = PartitionId(8),
                  .partition = PartitionId(300),
                  .backlog_max = 512,
                  .epoch = LayoutEpoch(4),
                  .era = Era(5),
                  .copies = {CopiedItem()}}
      .Encode();
}
std::string SwapItems() { return SwapAnswer{.items = {CopiedItem()}}.Encode(); }
std::string SwapChanges() { return SwapAnswer{{Key()}, 5, {40, 900, 6, "why"}, {{"rename", 7, 8}}}.Encode(); }

constexpr GoldenFormat kFormats[] = {
    {"job", Transaction, DecodeAndEncode<CommandJob>},
    {"job-blocking", BlockingJob, DecodeAndEncode<CommandJob>},
    {"job-result", Result, DecodeAndEncode<JobResult>},
    {"job-result-lacking", LackingResult, DecodeAndEncode<JobResult>},
    {"job-result-waiting", WaitingResult, DecodeAndEncode<JobResult>},
    {"batch", Batch, BodyAgain<RecordBatch>},
    {"load-call", LoadCall, BodyAgain<LoadRequest>},
    {"load-answer", LoadAnswer, DecodeAndEncode<LoadReply>},
    {"recall-answer", RecallAnswer, BodyAgain<RecallReply>},
    {"key-state", CommandState, KeyStateAgain},
    {"cache-item", TextItem, ItemAgain},
    {"cache-item-hash", HashItem, ItemAgain},
    {"cache-batch", BatchOfCaches, BodyAgain<RecordBatch>},
    {"cache-keys", Keys, BodyAgain<CacheKeys>},
    {"cache-copies", Copies, DecodeAndEncode<CacheCopies>},
    {"cache-question", Question, DecodeAndEncode<CacheQuestion>},
    {"recall-answer-ballots", RecallAnswerWithBallots, BodyAgain<RecallReply>},
    {"batch-caches-previous", BatchWithPrevious, BodyAgain<RecordBatch>},
    {"cache-question-recent", [] { return CacheQuestion{.bucket = BucketId(2), .recent_s = 4}.Encode(); },
     DecodeAndEncode<CacheQuestion>},
    {"cache-contents-recent",
     [] {
       return CacheContents{.recent = {{PartitionId(7), 300, 2}}}.Encode();
     },
     DecodeAndEncode<CacheContents>},
    {"cache-contents", Contents, DecodeAndEncode<CacheContents>},
    {"channel-call", Publication, ChannelCallAgain},
    {"channel-list", ChannelList, ChannelCallAgain},
    {"channel-answer", Subscribers, ChannelAnswerAgain},
    {"sentinel-note", NoteOfSentinel, SentinelNoteAgain},
    {"sentinel-note-with-port", NoteOfSentinelWithPort, SentinelNoteAgain},
    {"roster-note", NoteOfRoster, DecodeAndEncode<RosterNote>},
    {"vote-ask", Vote<VoteKind::kAsk>, CallAgain},
    {"vote-promise", Vote<VoteKind::kPromise>, CallAgain},
    {"vote-confirm", Vote<VoteKind::kConfirm>, CallAgain},
    {"vote-write", Vote<VoteKind::kWrite, CommandState>, CallAgain},
    {"vote-rewrite", Vote<VoteKind::kRewrite, CommandState>, CallAgain},
    {"vote-load", Vote<VoteKind::kLoad, LoadCall>, CallAgain},
    {"vote-batch", Vote<VoteKind::kBatch, Batch>, CallAgain},
    {"vote-recall", Vote<VoteKind::kRecall>, CallAgain},
    {"vote-alone", Vote<VoteKind::kAlone, Batch>, CallAgain},
    {"vote-fetch", Vote<VoteKind::kFetch, Keys>, CallAgain},
    {"vote-touch", Vote<VoteKind::kTouch, Keys>, CallAgain},
    {"vote-answer-fetch", FetchAnswer, AnswerAgain},
    {"entry", EntryCall, DecodeAndEncode<EntryMessage>},
    {"entry-slot", EntryInSlot, SlotAgain},
    {"entry-report", ReportAnswer, DecodeAndEncode<EntryReport>},
    {"job-marked-listing", MarkedJob, DecodeAndEncode<CommandJob>},
    {"job-result-marked-listing", MarkedResult, DecodeAndEncode<JobResult>},
    {"vote-report", Vote<VoteKind::kReport>, CallAgain},
    {"vote-entry", Vote<VoteKind::kEntry, EntryCall>, CallAgain},
    {"vote-settle", Vote<VoteKind::kSettle, EntryCall>, CallAgain},
    {"entry-with-base", EntryWithBase, DecodeAndEncode<EntryMessage>},
    {"list-call", ListCall, CallAgain},
    {"list-answer", ListAnswer, AnswerAgain},
    {"item-vote", VoteItem, VoteItemAgain},
    {"item-vote-reply", VoteItemReply, VoteItemReplyAgain},
    {"item-command", JobItem<ClientOp::kCommand>, JobItemAgain},
    {"item-query", JobItem<ClientOp::kQuery>, JobItemAgain},
    {"item-job-reply", JobItemReply, JobItemReplyAgain},
    {"item-job-refusal", JobItemRefusal, JobItemReplyAgain},
    {"job-long", LongJob, DecodeAndEncode<CommandJob>},
    {"job-result-selection", SelectingResult, DecodeAndEncode<JobResult>},
    {"job-no-touch", NoTouchJob, DecodeAndEncode<CommandJob>},
    {"job-refill", RefillJob, DecodeAndEncode<CommandJob>},
    {"channel-subscribers", NewsOfSubscribers, ChannelCallAgain},
    {"member-summary", SummaryOfMember, MemberSummaryAgain},
    {"swap-call", SwapQuestion, DecodeAndEncode<SwapCall>},
    {"swap-answer", SwapChanges, DecodeAndEncode<SwapAnswer>},
    {"swap-call-shard", SwapQuestionToShard, DecodeAndEncode<SwapCall>},
    {"swap-call-copies", SwapCopies, DecodeAndEncode<SwapCall>},
    {"swap-answer-items", SwapItems, DecodeAndEncode<SwapAnswer>},
    {"job-range", RangeJob, DecodeAndEncode<CommandJob>},
    {"job-page", PageOfJob, DecodeAndEncode<JobPage>},
    {"list-question", QuestionOfList, DecodeAndEncode<ListQuestion>},
    {"list-records", RecordsOfList, DecodeAndEncode<henge::ListAnswer>},
    {"vote-list", Vote<VoteKind::kList, QuestionOfList>, CallAgain},
    {"cache-patch", Patch, DecodeAndEncode<CachePatch>},
    {"cache-page-question", PageQuestion, DecodeAndEncode<CachePageQuestion>},
    {"cache-batch-patch", BatchWithPatch, BodyAgain<RecordBatch>},
    {"cache-item-read", ReadItem, ItemAgain},
    {"cache-item-expiring-field", ItemWithExpiringField, ItemAgain},
};

}  // namespace typed_message_formats

std::span<const GoldenFormat> TypedMessageFormats() { return typed_message_formats::kFormats; }

}  // namespace henge::golden
