#include "core/model/messages/command_message.h"

#include "core/base/byte_codec.h"

namespace henge {
namespace {

constexpr uint8_t kJobFormat = 1;

// In place of the bytes for a listing, and for the need of one, if a mark follows.
constexpr uint8_t kMarkedListing = 2;
constexpr uint8_t kNeedsMarkedListing = 3;

void WriteStrings(const std::vector<std::string>& strings, ByteWriter* out) {
  out->Varint(strings.size());
  for (const std::string& one : strings) out->String(one);
}

std::vector<std::string> ReadStrings(ByteReader* in) {
  std::vector<std::string> strings(in->Count(1));
  for (std::string& one : strings) one = in->String();
  return strings;
}

size_t EncodedSizeOf(const std::vector<std::string>& strings) {
  size_t bytes = VarintSize(strings.size());
  for (const std::string& one : strings) bytes += VarintSize(one.size()) + one.size();
  return bytes;
}

void WriteDatabaseNumber(int number, ByteWriter* out) { out->Byte(static_cast<uint8_t>(number + 1)); }
int ReadDatabaseNumber(ByteReader* in) { return static_cast<int>(in->VarintUpTo(kRedisDatabases)) - 1; }

void WriteJobWait(const JobWait& wait, ByteWriter* out) {
  out->Byte(static_cast<uint8_t>(wait.step));
  out->Fixed64(wait.sender);
  out->Varint(wait.number);
  out->Varint(wait.ticket);
  WriteStrings(wait.keys, out);
}

JobWait ReadJobWait(ByteReader* in) {
  JobWait wait;
  wait.step = static_cast<WaitStep>(in->VarintUpTo(static_cast<uint64_t>(WaitStep::kLeave)));
  wait.sender = in->Fixed64();
  wait.number = in->Varint();
  wait.ticket = in->VarintUpTo(INT64_MAX);
  wait.keys = ReadStrings(in);
  return wait;
}

void WriteWaitResult(const WaitResult& wait, ByteWriter* out) {
  out->Byte(wait.called ? 1 : 0);
  out->Varint(wait.ticket);
  WriteStrings(wait.command.keys, out);
  out->Varint(static_cast<uint64_t>(wait.command.timeout_ms));
  WriteStrings(wait.command.again, out);
}

WaitResult ReadWaitResult(ByteReader* in) {
  WaitResult wait;
  wait.called = in->VarintUpTo(1) == 1;
  wait.ticket = in->VarintUpTo(INT64_MAX);
  wait.command.keys = ReadStrings(in);
  wait.command.timeout_ms = static_cast<int64_t>(in->VarintUpTo(INT64_MAX));
  wait.command.again = ReadStrings(in);
  return wait;
}

}  // namespace

std::string CommandJob::Encode() const {
  size_t size = 2 * kVarintBytesMax;
  for (const CommandWords& words : commands) size += EncodedSizeOf(words);
  std::string bytes;
  bytes.reserve(size);
  ByteWriter out(&bytes);
  out.Byte(kJobFormat);
  out.Byte(protocol == RespVersion::kThree ? 1 : 0);
  out.Byte(transaction ? 1 : 0);
  out.Varint(databases.size());
  for (const JobDatabase& database : databases) {
    WriteDatabaseNumber(database.number, &out);
    out.Varint(database.bucket.value());
    out.Byte(static_cast<uint8_t>(database.role));
    out.Varint(database.key_events);
    if (database.listing.has_value() && database.listing_mark != 0) {
      out.Byte(kMarkedListing);
      out.Fixed64(database.listing_mark);
    } else {
      out.Byte(database.listing.has_value() ? 1 : 0);
    }
    if (database.listing.has_value()) WriteStrings(*database.listing, &out);
  }
  out.Varint(watched.size());
  for (const KeyVersion& key : watched) {
    WriteDatabaseNumber(key.database, &out);
    out.String(key.key);
    out.Fixed64(static_cast<uint64_t>(key.version));
  }
  out.Varint(commands.size());
  for (const CommandWords& words : commands) WriteStrings(words, &out);
  if (wait.has_value()) WriteJobWait(*wait, &out);
  return bytes;
}

absl::StatusOr<CommandJob> CommandJob::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.Byte() != kJobFormat) in.Fail();
  CommandJob job;
  job.protocol = in.VarintUpTo(1) == 1 ? RespVersion::kThree : RespVersion::kTwo;
  job.transaction = in.VarintUpTo(1) == 1;
  job.databases.resize(in.VarintUpTo(kRedisDatabases + 1));
  for (JobDatabase& database : job.databases) {
    database.number = ReadDatabaseNumber(&in);
    database.bucket = BucketId(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
    database.role = static_cast<Role>(in.VarintUpTo(static_cast<uint64_t>(Role::kAdmin)));
    database.key_events = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX));
    const uint64_t listing = in.VarintUpTo(kMarkedListing);
    if (listing == kMarkedListing) database.listing_mark = in.Fixed64();
    if (listing != 0) database.listing = ReadStrings(&in);
  }
  job.watched.resize(in.Count(sizeof(uint64_t)));
  for (KeyVersion& key : job.watched) {
    key.database = ReadDatabaseNumber(&in);
    key.key = in.String();
    key.version = static_cast<int64_t>(in.Fixed64());
  }
  job.commands.resize(in.Count(2));
  for (CommandWords& words : job.commands) {
    words = ReadStrings(&in);
    if (words.empty()) in.Fail();
  }
  if (!in.AtEnd() && job.commands.size() == 1 && !job.transaction) job.wait = ReadJobWait(&in);
  if (!in.AtEnd() || job.databases.empty()) return absl::InvalidArgumentError("cannot parse the message as commands");
  return job;
}

std::string JobResult::Encode() const {
  std::string bytes;
  bytes.reserve(3 + EncodedSizeOf(replies));
  ByteWriter out(&bytes);
  out.Byte(exclusive ? 1 : 0);
  out.Byte(listing_mark != 0 ? kNeedsMarkedListing : static_cast<uint8_t>(need));
  WriteDatabaseNumber(database, &out);
  if (listing_mark != 0) out.Fixed64(listing_mark);
  WriteStrings(replies, &out);
  if (wait.has_value()) WriteWaitResult(*wait, &out);
  return bytes;
}

absl::StatusOr<JobResult> JobResult::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  JobResult result;
  result.exclusive = in.VarintUpTo(1) == 1;
  const uint64_t need = in.VarintUpTo(kNeedsMarkedListing);
  result.need = need == kNeedsMarkedListing ? Need::kListing : static_cast<Need>(need);
  result.database = ReadDatabaseNumber(&in);
  if (need == kNeedsMarkedListing) result.listing_mark = in.Fixed64();
  result.replies = ReadStrings(&in);
  if (!in.AtEnd()) result.wait = ReadWaitResult(&in);
  if (!in.AtEnd()) return absl::DataLossError("cannot parse the message as replies to commands");
  return result;
}

}  // namespace henge
