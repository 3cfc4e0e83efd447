#include "core/model/messages/command_message.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr uint8_t kJobFormat = 1;

// In an encoded job, one byte says whether a list of keys (a listing) is present. In an encoded result, one byte says
// what the job needs. The two bytes take these values if a `listing_mark` follows.
constexpr uint8_t kMarkedListing = 2;
constexpr uint8_t kNeedsMarkedListing = 3;
// The same two bytes take these values if the `listing_mark` is followed by a KeySelection.
constexpr uint8_t kSelectedListing = 3;
constexpr uint8_t kNeedsSelectedListing = 4;
// `no_touch` and `watch_use` share the byte that holds the RESP version.
constexpr uint8_t kNoTouchFlag = 2;
constexpr uint8_t kWatchUseFactor = 4;
// These flags share the byte that says whether the job is a transaction.
constexpr uint8_t kLongJobFlag = 2;
constexpr uint8_t kCutJobFlag = 4;
// That byte has this value for a job that asks for a range, which can have none of the flags.
constexpr uint8_t kRangeJobForm = 8;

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

void WriteSelection(const KeySelection& selection, ByteWriter* out) {
  WriteStrings(selection.patterns, out);
  out->Varint(selection.first);
  out->Varint(selection.end);
}

KeySelection ReadSelection(ByteReader* in) {
  KeySelection selection{ReadStrings(in), static_cast<uint32_t>(in->VarintUpTo(KeySelection::kSegments - 1)),
                         static_cast<uint32_t>(in->VarintUpTo(KeySelection::kSegments))};
  if (selection == KeySelection()) in->Fail();
  return selection;
}

void WriteJobRange(const JobRange& range, ByteWriter* out) {
  out->String(range.keys.start);
  out->String(range.keys.end);
  out->Byte(range.keys.reverse ? 1 : 0);
  out->Varint(range.keys.limit);
  out->Varint(range.bytes_max);
  out->Byte(range.keys_only ? 1 : 0);
}

JobRange ReadJobRange(BucketId bucket, ByteReader* in) {
  JobRange range;
  range.keys.bucket = bucket;
  range.keys.start = in->String();
  range.keys.end = in->String();
  range.keys.reverse = in->VarintUpTo(1) == 1;
  range.keys.limit = static_cast<uint32_t>(in->VarintUpTo(kRangeKeysMax));
  range.bytes_max = static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX));
  range.keys_only = in->VarintUpTo(1) == 1;
  // A bound may stand one byte behind the longest key.
  const bool fits = std::max(range.keys.start.size(), range.keys.end.size()) <= kKeyBytesMax + 1;
  if (!fits || range.keys.limit == 0 || range.bytes_max == 0) in->Fail();
  return range;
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

bool KeySelection::Includes(const KeySelection& other) const {
  const auto has = [this](const std::string& pattern) { return std::ranges::count(patterns, pattern) > 0; };
  const bool has_patterns = patterns.empty() || (!other.patterns.empty() && std::ranges::all_of(other.patterns, has));
  return has_patterns && first <= other.first && other.end <= end;
}

std::string BeyondCommandSize(const char* what, size_t bytes_max) {
  return absl::StrCat("OOM ", what, " would exceed ", bytes_max >> 20,
                      " MiB, and nothing was changed: divide the command, or give the nodes more memory "
                      "(limits.command_size)");
}

size_t CommandJob::Bytes() const {
  size_t bytes = 2 * kVarintBytesMax + cut.size();
  if (range.has_value()) bytes += range->keys.start.size() + range->keys.end.size();
  for (const CommandWords& words : commands) bytes += EncodedSizeOf(words);
  for (const KeyVersion& key : watched) bytes += 2 * kVarintBytesMax + key.key.size();
  for (const JobDatabase& database : databases) {
    if (database.listing.has_value()) bytes += EncodedSizeOf(*database.listing);
  }
  return bytes;
}

void CommandJob::Write(ByteWriter* out) const {
  out->Byte(kJobFormat);
  out->Byte((protocol == RespVersion::kThree ? 1 : 0) + (no_touch ? kNoTouchFlag : 0) +
            kWatchUseFactor * static_cast<uint8_t>(watch_use));
  const int flags = (transaction ? 1 : 0) + (is_long ? kLongJobFlag : 0) + (cut.empty() ? 0 : kCutJobFlag);
  out->Byte(range.has_value() ? kRangeJobForm : flags);
  if (!cut.empty()) out->String(cut);
  out->Varint(databases.size());
  for (const JobDatabase& database : databases) {
    WriteDatabaseNumber(database.number, out);
    out->Varint(database.bucket.value());
    out->Byte(static_cast<uint8_t>(database.role));
    out->Varint(database.key_events);
    if (database.listing.has_value() && database.listing_mark != 0) {
      const bool is_selected = database.listed != KeySelection();
      out->Byte(is_selected ? kSelectedListing : kMarkedListing);
      out->Fixed64(database.listing_mark);
      if (is_selected) WriteSelection(database.listed, out);
    } else {
      out->Byte(database.listing.has_value() ? 1 : 0);
    }
    if (database.listing.has_value()) WriteStrings(*database.listing, out);
  }
  out->Varint(watched.size());
  for (const KeyVersion& key : watched) {
    WriteDatabaseNumber(key.database, out);
    out->String(key.key);
    out->Fixed64(static_cast<uint64_t>(key.version));
  }
  out->Varint(commands.size());
  for (const CommandWords& words : commands) WriteStrings(words, out);
  if (wait.has_value()) WriteJobWait(*wait, out);
  if (range.has_value()) WriteJobRange(*range, out);
}

void CommandJob::Read(ByteReader* in) {
  if (in->Byte() != kJobFormat) in->Fail();
  const uint64_t client = in->VarintUpTo(1 + kNoTouchFlag + kWatchUseFactor * static_cast<uint8_t>(WatchUse::kRefill));
  protocol = client % kNoTouchFlag == 1 ? RespVersion::kThree : RespVersion::kTwo;
  no_touch = (client & kNoTouchFlag) != 0;
  watch_use = static_cast<WatchUse>(client / kWatchUseFactor);
  const uint64_t form = in->VarintUpTo(kRangeJobForm);
  if (form > kLongJobFlag + kCutJobFlag && form != kRangeJobForm) in->Fail();
  transaction = form % kLongJobFlag == 1;
  is_long = (form & kLongJobFlag) != 0;
  if ((form & kCutJobFlag) != 0) cut = in->String();
  if ((form & kCutJobFlag) != 0 && cut.empty()) in->Fail();
  databases.resize(in->VarintUpTo(kRedisDatabases + 1));
  for (JobDatabase& database : databases) {
    database.number = ReadDatabaseNumber(in);
    database.bucket = BucketId(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
    database.role = static_cast<Role>(in->VarintUpTo(static_cast<uint64_t>(Role::kAdmin)));
    database.key_events = static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX));
    const uint64_t listing = in->VarintUpTo(kSelectedListing);
    if (listing >= kMarkedListing) database.listing_mark = in->Fixed64();
    if (listing == kSelectedListing) database.listed = ReadSelection(in);
    if (listing != 0) database.listing = ReadStrings(in);
  }
  watched.resize(in->Count(sizeof(uint64_t)));
  for (KeyVersion& key : watched) {
    key.database = ReadDatabaseNumber(in);
    key.key = in->String();
    key.version = static_cast<int64_t>(in->Fixed64());
  }
  commands.resize(in->Count(2));
  for (CommandWords& words : commands) {
    words = ReadStrings(in);
    if (words.empty()) in->Fail();
  }
  if (!in->AtEnd() && commands.size() == 1 && !transaction) wait = ReadJobWait(in);
  if (databases.empty()) return in->Fail();
  if (form == kRangeJobForm) range = ReadJobRange(databases[0].bucket, in);
  if (range.has_value() && !commands.empty()) in->Fail();
}

std::string CommandJob::Encode() const {
  std::string bytes;
  bytes.reserve(Bytes());
  ByteWriter out(&bytes);
  Write(&out);
  return bytes;
}

absl::StatusOr<CommandJob> CommandJob::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  CommandJob job;
  job.Read(&in);
  if (!in.AtEnd()) return absl::InvalidArgumentError("cannot parse the message as commands");
  return job;
}

void JobResult::Write(ByteWriter* out) const {
  out->Byte(exclusive ? 1 : 0);
  auto needed = static_cast<uint8_t>(need);
  if (listing_mark != 0) needed = wanted == KeySelection() ? kNeedsMarkedListing : kNeedsSelectedListing;
  out->Byte(needed);
  WriteDatabaseNumber(database, out);
  if (listing_mark != 0) out->Fixed64(listing_mark);
  if (needed == kNeedsSelectedListing) WriteSelection(wanted, out);
  WriteStrings(replies, out);
  if (wait.has_value()) WriteWaitResult(*wait, out);
}

void JobResult::Read(ByteReader* in) {
  exclusive = in->VarintUpTo(1) == 1;
  const uint64_t needed = in->VarintUpTo(static_cast<uint64_t>(Need::kSuccessor));
  const bool has_mark = needed == kNeedsMarkedListing || needed == kNeedsSelectedListing;
  need = has_mark ? Need::kListing : static_cast<Need>(needed);
  database = ReadDatabaseNumber(in);
  if (has_mark) listing_mark = in->Fixed64();
  if (needed == kNeedsSelectedListing) wanted = ReadSelection(in);
  replies = ReadStrings(in);
  if (!in->AtEnd()) wait = ReadWaitResult(in);
}

std::string JobResult::Encode() const {
  std::string bytes;
  bytes.reserve(3 + EncodedSizeOf(replies));
  ByteWriter out(&bytes);
  Write(&out);
  return bytes;
}

absl::StatusOr<JobResult> JobResult::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  JobResult result;
  result.Read(&in);
  if (!in.AtEnd()) return absl::DataLossError("cannot parse the message as replies to commands");
  return result;
}

}  // namespace henge
