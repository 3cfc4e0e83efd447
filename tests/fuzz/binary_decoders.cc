// The formats on disk and between nodes. A new golden format is fuzzed without a change here.
#include <utility>

#include "commands/queues/stream_format.h"
#include "coordinator/channels/channel_call.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/messages/command_message.h"
#include "core/model/reaping/reap_wait.h"
#include "core/model/ring/slot.h"
#include "core/model/types/batch_message.h"
#include "core/model/types/head.h"
#include "core/model/types/hyperloglog.h"
#include "core/model/types/stored_key.h"
#include "tests/fuzz/decoders.h"
#include "tests/golden/golden_format.h"

namespace henge::fuzz {
namespace {

using Again = absl::StatusOr<std::string> (*)(const std::string&);

// A decoder must accept its result, encoded again. Empty input may mean an absent record, which is never written.
std::function<bool(std::string_view)> RoundTrip(Again again) {
  return [again](std::string_view bytes) {
    const absl::StatusOr<std::string> written = again(std::string(bytes));
    HENGE_CHECK(!written.ok() || bytes.empty() || again(*written).ok());
    return written.ok();
  };
}

void AddGolden(const golden::GoldenFormat& format, const char* target, std::vector<Decoder>* all) {
  constexpr std::pair<const char*, const char*> kOwnTargets[] = {{"context", "contexts"},
                                                                 {"scan-cursor", "contexts"},
                                                                 {"state-", "state"},
                                                                 {"gossip-", "gossip"},
                                                                 {"backup-", "backups"}};
  for (const auto& [prefix, own] : kOwnTargets) {
    if (std::string_view(format.name).starts_with(prefix)) target = own;
  }
  all->push_back({target, format.name, {format.sample()}, RoundTrip(format.again)});
}

Head SampleHead(KeyType type) {
  const HeadWrite write{.writer = {Era(1), static_cast<uint64_t>(type)}, .now_ms = 1000};
  Head head;
  head.Create(write, type, 5000);
  if (type == KeyType::kString) {
    head.SetText(write, "7");
    head.Add(write, 3);
    return head;
  }
  for (const char* member : {"a", "b"})
    head.AddTo(write, 2, head.NewPlace(type), &head.fields[FieldName(type, member)]);
  head.pages = type == KeyType::kHash ? 0 : 2;
  return head;
}

absl::StatusOr<std::string> JoinedHead(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(Head head, Head::Decode(bytes));
  Head joined = SampleHead(KeyType::kHash);
  joined.Join(head);
  joined.Fold(Era(5));
  joined.FieldsInOrder();
  return head.Encode();
}

bool ReadsRegisters(std::string_view bytes) {
  HyperLogLog registers;
  std::string text(bytes);
  AddToHyperLogLog(std::vector<std::string>{"x"}, &text);
  JoinHyperLogLogs(text, bytes);
  return registers.Merge(bytes) && registers.Count() >= 0;
}

bool ReadsStreamMember(std::string_view bytes) {
  StreamFacts::Decode(bytes);
  GroupCursor::Decode(bytes);
  PendingEntry::Decode(DecodeStreamId(bytes), bytes);
  DecodeSeenTime(bytes);
  ParsePageKey({PartitionId(0), PageBucketOf(BucketId(2)), std::string(bytes)});
  return !DecodeEntryFields(bytes).empty();
}

template <class Message>
absl::StatusOr<std::string> VoteAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const Message message, Message::Decode(bytes, PartitionOf("key")));
  return message.Encode();
}

void AddTypedMessages(std::vector<Decoder>* all) {
  const auto add = [all](const char* name, const auto& sample, Again again) {
    all->push_back({"peer-frames", name, {sample.Encode()}, RoundTrip(again)});
  };
  const RecordKey key{PartitionOf("key"), BucketId(2), "key"};
  const std::string object = golden::DiskFormats().front().sample();
  add("batch", RecordBatch{1, true, {{key, object}}, {{{1, 2}, "result"}}}, VoteAgain<RecordBatch>);
  add("load-call", LoadRequest{{key}, {7}}, VoteAgain<LoadRequest>);
  add("cache-batch", RecordBatch{.number = 1, .caches = {7, {9}, {{key.bucket, true, {{key.key, "item", 5}}}}}},
      VoteAgain<RecordBatch>);
  add("cache-keys", CacheKeys{{{key, 7}}}, VoteAgain<CacheKeys>);
  add("cache-copies", CacheCopies{{{7, 5, "item", true}}}, golden::DecodeAndEncode<CacheCopies>);
  add("cache-question", CacheQuestion{key.bucket, 3, 10}, golden::DecodeAndEncode<CacheQuestion>);
  add("cache-contents", CacheContents{1, 9, {"k"}, {key.partition}}, golden::DecodeAndEncode<CacheContents>);
  add("load-answer", LoadReply{1, Era(2), {object, std::nullopt}}, golden::DecodeAndEncode<LoadReply>);
  add("recall-answer", RecallReply{1, JobTrace::kTaken, Term(3), Term(2), "result", {key}}, VoteAgain<RecallReply>);
  add("job",
      CommandJob{.databases = {{0, BucketId(2), Role::kWrite}},
                 .commands = {{"BLPOP", "key", "0"}},
                 .wait = JobWait{WaitStep::kClaim, 1, 2, 3, {"key"}}},
      golden::DecodeAndEncode<CommandJob>);
  add("job-result", JobResult{.replies = {"+OK\r\n"}, .wait = WaitResult{false, 1, {{"key"}}}},
      golden::DecodeAndEncode<JobResult>);
  const ChannelCall publish{.messages = {std::make_shared<ChannelMessage>(ChannelMessage{"channel", "text"})}};
  all->push_back({"peer-frames", "channel-call", {publish.Encode().body}, [](auto bytes) {
                    return ChannelCall::Decode(bytes).ok();
                  }});
  all->push_back(
      {"peer-frames", "channel-answer", {ChannelAnswer{.counts = {1}, .names = {"channel"}}.Encode()}, [](auto bytes) {
         return ChannelAnswer::Decode(PeerReply(ControlReply{std::string(bytes)})).ok();
       }});
  all->push_back({"peer-frames", "reap-outlook", {EncodeReapOutlook({})}, [](auto bytes) {
                    return DecodeReapOutlook(bytes).ok();
                  }});
}

}  // namespace

void AddBinaryDecoders(std::vector<Decoder>* all) {
  for (const golden::GoldenFormat& format : golden::DiskFormats()) AddGolden(format, "records", all);
  for (const golden::GoldenFormat& format : golden::MessageFormats()) AddGolden(format, "peer-frames", all);
  AddTypedMessages(all);
  Decoder& heads = all->emplace_back(Decoder{"typed-records", "head", {}, RoundTrip(JoinedHead)});
  for (const KeyType type : {KeyType::kString, KeyType::kHash, KeyType::kSortedSet})
    heads.samples.push_back(SampleHead(type).Encode());
  HyperLogLog registers;
  registers.Add("element");
  all->push_back({"typed-records", "hyperloglog", {registers.Encode()}, ReadsRegisters});
  all->push_back({"typed-records",
                  "stream-member",
                  {EncodeEntryFields(std::vector<std::string>{"field", "value"})},
                  ReadsStreamMember});
}

}  // namespace henge::fuzz
