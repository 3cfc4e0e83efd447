#include "tools/cli/transfer/record_walk.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <span>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/hash.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/scan_position.h"
#include "core/model/ring/stored_key.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/size_option.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/transfer/omitted_members.h"
#include "tools/cli/transfer/part_order.h"

namespace henge::cli {
namespace {

// A typed bucket may have the empty key. One character is no Base64.
constexpr char kEmptyKeyToken[] = "_";
// Ends the checksum of a token. It is no character of Base64.
constexpr char kTokenChecksumEnd = '+';

std::string ChecksumOfPosition(const ScanOptions& scan, WalkPosition position) {
  position.checksum.clear();
  const std::string covered = absl::StrCat(scan.bucket, " ", scan.part, " ", std::max(scan.parts, 1U), " ",
                                           EncodePosition(position), " ", scan.prefix);
  return absl::StrCat(absl::Hex(static_cast<uint32_t>(Hash64(covered)), absl::kZeroPad8));
}

std::string TokenOfPosition(const ScanOptions& scan, WalkPosition position) {
  position.checksum = position.last_key.has_value() ? ChecksumOfPosition(scan, position) : "";
  return EncodePosition(position);
}

absl::Status CheckPosition(const ScanOptions& scan, const WalkPosition& position) {
  if (position.checksum.empty() || position.checksum == ChecksumOfPosition(scan, position)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the cursor is cut short, or of another bucket, prefix or part: pass on all that the earlier run printed, with "
      "its options, or start without a cursor");
}

// The order of keys depends on it.
absl::StatusOr<Bucket> WalkedBucket(Context& context) {
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  const Bucket* bucket = ring.state().FindBucket(context.flags().bucket);
  if (bucket == nullptr) return NoSuchBucket(ring.state(), context.flags().bucket);
  return *bucket;
}

absl::Status CheckFitsCsv(const ScanPage& page) {
  const auto found = std::ranges::find_if(
      page.items, [](const ScanItem& item) { return IsCollectionType(item.type) || item.members_omitted; });
  if (found == page.items.end()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the key '", Escape(found->key), "' is a ",
                                                 IsCollectionType(found->type) ? found->type : "long string",
                                                 ", for which CSV has no place: leave out --format csv"));
}

// As WalkPosition::tablet.
std::optional<uint32_t> WalkedTabletOf(const Bucket& bucket, const std::string& key) {
  if (!bucket.tablets.is_ranged()) return std::nullopt;
  return bucket.tablets.PartitionOfKey(key).value();
}

// The first item behind the last key of `from`. It fetches the bucket after the page, so that it sees a split before
// that.
absl::StatusOr<size_t> FirstNew(Context& context, const ScanPage& page, const WalkPosition& from) {
  if (!from.last_key.has_value() || page.items.empty()) return size_t{0};
  HENGE_ASSIGN_OR_RETURN(const Bucket bucket, WalkedBucket(context));
  // A page lies in one tablet, and positions compare only within that.
  if (WalkedTabletOf(bucket, page.items.front().key) != from.tablet) return size_t{0};
  const auto position = [&bucket](const std::string& key) {
    return ScanPositionOf(bucket.id, StoredKey(bucket, key).key);
  };
  // The node that gave the page may have known of a split before the one that gave the bucket.
  const auto precedes = [&](const ScanItem& a, const ScanItem& b) { return position(a.key) < position(b.key); };
  if (from.tablet.has_value() && !std::ranges::is_sorted(page.items, precedes)) return size_t{0};
  const std::string last = position(*from.last_key);
  const auto at = std::partition_point(page.items.begin(), page.items.end(),
                                       [&](const ScanItem& item) { return position(item.key) <= last; });
  return static_cast<size_t>(at - page.items.begin());
}

// `scanned` may be older than `copy`.
absl::Status ExportCopy(const ScanItem& scanned, KeyCopy copy, ExportWriter& writer, WalkResult* result) {
  if (!copy.text.has_value() && copy.parts.empty()) return absl::OkStatus();
  ScanItem item{.key = scanned.key, .context = scanned.context, .read_at = scanned.read_at};
  if (copy.expires_at_ms != 0) item.expiries = {std::chrono::system_clock::time_point(Millis(copy.expires_at_ms))};
  if (copy.text.has_value()) {
    item.values = {*std::move(copy.text)};
    writer.Add(item);
  }
  const PartSink write = [&](const CollectionPart& part) {
    writer.Add(item, part);
    result->bytes += part.Bytes();
    result->within_key = part.more;
    return absl::OkStatus();
  };
  HENGE_RETURN_IF_ERROR(copy.parts.Replay(write));
  ++result->records;
  result->bytes += item.key.size() + ValueBytes(item);
  return absl::OkStatus();
}

absl::Status ExportOmitted(Context& context, const WalkFlags& flags, const ScanItem& item, absl::StatusOr<KeyCopy> copy,
                           ExportWriter& writer, WalkResult* result) {
  const std::string named = KeyInMessage(item.key);
  if (absl::IsFailedPrecondition(copy.status())) {
    const std::string why = absl::StrCat(named, copy.status().message());
    if (!flags.incomplete) return absl::FailedPreconditionError(why + ". --incomplete exports the other keys");
    context.Say("left out " + why);
    ++result->left_out;
    return absl::OkStatus();
  }
  if (copy.ok() && !copy->of_one_instant) {
    context.Say(named + "it keeps changing, and can't be read in one reply, so its members are of different instants");
  }
  const absl::Status status = copy.ok() ? ExportCopy(item, *std::move(copy), writer, result) : copy.status();
  return {status.code(), absl::StrCat(named, status.message())};
}

}  // namespace

std::string EncodePosition(const WalkPosition& position) {
  std::string token = absl::WebSafeBase64Escape(position.cursor);
  if (position.last_key.has_value()) {
    absl::StrAppend(&token, ".",
                    position.last_key->empty() ? kEmptyKeyToken : absl::WebSafeBase64Escape(*position.last_key));
    if (position.tablet.has_value()) absl::StrAppend(&token, ".", *position.tablet);
  }
  if (!position.checksum.empty()) token.insert(0, position.checksum + kTokenChecksumEnd);
  // The start of the ring encodes to nothing, but a token must not be empty.
  return token.empty() ? "." : token;
}

absl::StatusOr<WalkPosition> DecodePosition(const std::string& token) {
  WalkPosition position;
  const size_t checksum_end = token.find(kTokenChecksumEnd);
  const bool has_checksum = checksum_end != std::string::npos;
  if (has_checksum) position.checksum = token.substr(0, checksum_end);
  std::vector<std::string> parts =
      absl::StrSplit(token.substr(has_checksum ? checksum_end + 1 : 0), absl::MaxSplits('.', 2));
  bool good = checksum_end != 0 && absl::WebSafeBase64Unescape(parts[0], &position.cursor);
  if (parts.size() >= 2 && !parts[1].empty()) {
    std::string& key = position.last_key.emplace();
    good = good && (parts[1] == kEmptyKeyToken || absl::WebSafeBase64Unescape(parts[1], &key));
  }
  if (parts.size() == 3) good = good && !parts[1].empty() && absl::SimpleAtoi(parts[2], &position.tablet.emplace());
  if (good && !token.empty()) return position;
  return absl::InvalidArgumentError(
      absl::StrCat("'", token, "' is not a cursor: pass on what an earlier run printed, or start without one"));
}

void AddPagingOptions(CLI::App& command, WalkFlags& flags) {
  command.add_option("--limit", flags.limit, "At most this many records")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CheckPositive, "POSITIVE");
  command.add_option("--cursor", flags.cursor, "Continue where an earlier run stopped")->type_name("CURSOR");
  AddSizeOption(command, "--page-bytes", flags.page_bytes, {.bytes_min = 1 << 10, .bytes_max = 4 << 20},
                "Read about this much at once");
}

void AddWalkOptions(CLI::App& command, WalkFlags& flags) {
  command.add_option("--prefix", flags.prefix, "Only keys with this prefix");
  AddPagingOptions(command, flags);
  CLI::Option* const part = command.add_option("--part", flags.part, "Only this one of the --parts, counted from 0")
                                ->type_name("I")
                                ->transform(CLI::Validator(ReadWholeNumber, ""));
  command.add_option("--parts", flags.parts, "Divide the keys into so many parts, for runs in parallel")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CheckPositive, "POSITIVE")
      ->needs(part);
  part->needs("--parts");
}

absl::StatusOr<WalkPosition> StartOf(const WalkFlags& flags) {
  return flags.cursor.empty() ? WalkPosition() : DecodePosition(flags.cursor);
}

WalkResult WalkRecords(Context& context, Client& client, const WalkFlags& flags, WalkPosition position,
                       Progress& progress, const std::function<void(const ScanItem&)>& handle,
                       const std::function<absl::Status(const WalkResult&)>& on_page, ExportWriter* parts) {
  ScanOptions options;
  options.bucket = context.flags().bucket;
  options.prefix = flags.prefix;
  options.page_bytes = flags.page_bytes;
  options.replicas = context.CallOptionsFor(client).quorum.replicas;
  options.strict = context.flags().consistency.strict;
  options.timeout = context.flags().timeout;
  options.part = flags.part;
  options.parts = flags.parts;
  WalkResult result;
  result.next = EncodePosition(position);
  result.status = CheckPosition(options, position);
  // These tablets are no newer than any page. If they are outdated or unknown, the next run only repeats a page.
  const Bucket bucket = WalkedBucket(context).value_or(Bucket());
  LostMajorities lost(context);
  while (result.status.ok() && !result.done && (flags.limit == 0 || result.records < flags.limit)) {
    auto page = client.Scan(position.cursor, options);
    result.status = page.ok() && flags.to_csv ? CheckFitsCsv(*page) : page.status();
    if (!result.status.ok()) break;
    const absl::StatusOr<size_t> first = FirstNew(context, *page, position);
    result.status = first.status();
    if (!first.ok()) break;
    size_t next = *first;
    // Pages may be shorter than they were, so the key may lie on a later one.
    const bool passed = next < page->items.size();
    OmittedMembers omitted(Redis(client, {.bucket = options.bucket, .timeout = options.timeout}), lost);
    for (; next < page->items.size() && (flags.limit == 0 || result.records < flags.limit); ++next) {
      const ScanItem& item = page->items[next];
      if (item.members_omitted && parts != nullptr) {
        result.status =
            ExportOmitted(context, flags, item, omitted.Read(std::span(page->items).subspan(next)), *parts, &result);
        if (!result.status.ok()) break;
      } else {
        handle(item);
        ++result.records;
        result.bytes += item.key.size() + ValueBytes(item);
      }
      position.last_key = item.key;
      position.tablet = WalkedTabletOf(bucket, item.key);
    }
    if (next == page->items.size()) {
      position = {page->cursor, passed ? std::nullopt : position.last_key, position.tablet};
      result.done = page->done;
    }
    result.next = TokenOfPosition(options, position);
    if (result.status.ok()) result.status = on_page(result);
    progress.Update(page->progress, result.records, result.bytes);
  }
  return result;
}

absl::Status FlushStandardOutput(Context& context) {
  context.out().flush();
  if (context.out()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "can't write to standard output: is the disk full, or has the reader of the pipe ended?");
}

void SayExported(Context& context, const WalkResult& result, double seconds) {
  context.Say(absl::StrCat("exported ", result.records, result.records == 1 ? " key, " : " keys, ",
                           HumanBytes(result.bytes), ", in ", HumanDuration(seconds),
                           result.left_out == 0 ? "" : absl::StrCat("; ", result.left_out, " left out")));
}

void ReportExport(Context& context, const std::string& file, const WalkResult& result, double seconds) {
  if (context.output() == Output::kJson) {
    Json json = {{"ok", true}};
    SetBytes(json, "file", file);
    json["records"] = result.records;
    if (result.left_out > 0) json["left_out"] = result.left_out;
    json["bytes"] = result.bytes;
    json["seconds"] = seconds;
    json["done"] = result.done;
    context.out() << PrettyJson(json) << '\n';
  }
  SayExported(context, result, seconds);
}

ExitCode EndWalk(Context& context, const WalkResult& result, bool json_lines) {
  if (result.status.ok()) {
    if (!result.done) context.Say(absl::StrCat("there is more; go on with --cursor ", result.next));
    return ExitCode::kOk;
  }
  if (json_lines) {
    Json json = FailureJson(result.status);
    json["cursor"] = result.next;
    context.out() << OneLineJson(json) << '\n';
  }
  const std::string how = result.records == 0 ? "" : absl::StrCat("; go on with --cursor ", result.next);
  return context.Fail(absl::Status(result.status.code(), absl::StrCat(result.status.message(), how)));
}

}  // namespace henge::cli
