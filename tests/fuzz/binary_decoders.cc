// Fuzz targets for the formats on disk and between nodes. A format that is added to tests/golden is fuzzed without a
// change here.
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/ring/stored_key.h"
#include "redis/model/types/head.h"
#include "redis/model/types/hyperloglog.h"
#include "redis/streams/stream_format.h"
#include "replica/model/reap_wait.h"
#include "tests/fuzz/decoders.h"
#include "tests/golden/golden_format.h"

namespace henge::fuzz {
namespace {

using Again = absl::StatusOr<std::string> (*)(const std::string&);

// Returns a check that decodes its input, encodes the result, and expects the decoder to accept those new bytes. Empty
// input is exempt: it may mean an absent record, which is never written.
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
  ConsumerTimes::Decode(bytes);
  ParsePageKey({PartitionId(0), PageBucketOf(BucketId(2)), std::string(bytes)});
  return !DecodeEntryFields(bytes).empty();
}

}  // namespace

void AddBinaryDecoders(std::vector<Decoder>* all) {
  for (const golden::GoldenFormat& format : golden::DiskFormats()) AddGolden(format, "records", all);
  for (const golden::GoldenFormat& format : golden::MessageFormats()) AddGolden(format, "peer-frames", all);
  for (const golden::GoldenFormat& format : golden::TypedDiskFormats()) AddGolden(format, "typed-records", all);
  for (const golden::GoldenFormat& format : golden::TypedMessageFormats()) AddGolden(format, "peer-frames", all);
  for (const golden::GoldenFormat& format : golden::SiteFormats()) AddGolden(format, "peer-frames", all);
  for (const golden::GoldenFormat& format : golden::NoticeFormats()) AddGolden(format, "peer-frames", all);
  all->push_back({"peer-frames", "reap-outlook", {EncodeReapOutlook({})}, [](auto bytes) {
                    return DecodeReapOutlook(bytes).ok();
                  }});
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
