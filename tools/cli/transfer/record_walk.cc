#include "tools/cli/transfer/record_walk.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <deque>
#include <span>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/scan_position.h"
#include "core/model/types/stored_key.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/size_option.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/transfer/collection_reader.h"
#include "tools/cli/transfer/part_order.h"

namespace henge::cli {
namespace {

// A typed bucket may have the empty key. One character is no Base64.
constexpr char kEmptyKeyToken[] = "_";

// The order of keys depends on it.
absl::StatusOr<Bucket> WalkedBucket(Context& context) {
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  const Bucket* bucket = ring.state().FindBucket(context.flags().bucket);
  if (bucket == nullptr) return NoSuchBucket(ring.state(), context.flags().bucket);
  return *bucket;
}

absl::Status CheckFitsCsv(const ScanPage& page) {
  const auto found = std::ranges::find_if(page.items, [](const ScanItem& item) { return IsCollectionType(item.type); });
  if (found == page.items.end()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the key '", Escape(found->key), "' is a ", found->type,
                                                 ", for which CSV has no place: leave out --format csv"));
}

// The first item behind `last_key`.
size_t FirstNew(const ScanPage& page, const Bucket& bucket, const std::optional<std::string>& last_key) {
  if (!last_key.has_value()) return 0;
  const auto position = [&bucket](const std::string& key) {
    return ScanPositionOf(bucket.id, StoredKey(bucket, key).key);
  };
  const std::string last = position(*last_key);
  const auto at = std::partition_point(page.items.begin(), page.items.end(),
                                       [&](const ScanItem& item) { return position(item.key) <= last; });
  return static_cast<size_t>(at - page.items.begin());
}

// Exports the collections of one page whose members the scan omits. Most are small, so it asks about many at once.
class OmittedMembers {
 public:
  OmittedMembers(Context& context, const Client& client)
      : context_(context), redis_(client, {.bucket = context.flags().bucket, .timeout = context.flags().timeout}) {}

  // The first of `items`, which are the rest of the page.
  absl::Status Export(std::span<const ScanItem> items, ExportWriter& writer, WalkResult* result) {
    if (ahead_.empty()) ReadAhead(items);
    CollectionRead read = std::move(ahead_.front());
    ahead_.pop_front();
    const PartSink write = [&](const CollectionPart& part) {
      writer.Add(items[0], part);
      result->bytes += part.Bytes() + (part.more ? 0 : items[0].key.size());
      result->within_key = part.more;
      return absl::OkStatus();
    };
    HENGE_ASSIGN_OR_RETURN(const CollectionReadEnd end, ReadCollection(std::move(read), CallerOf(redis_), write));
    if (end.found) ++result->records;
    if (end.shifted) context_.Say(KeyInMessage(items[0].key) + kListShifted);
    return absl::OkStatus();
  }

 private:
  static constexpr size_t kKeysAheadMax = 32;

  void ReadAhead(std::span<const ScanItem> items) {
    RedisBatch batch;
    for (size_t i = 0; i < items.size() && ahead_.size() < kKeysAheadMax; ++i) {
      if (!items[i].members_omitted) continue;
      ahead_.push_back({items[i].key, items[i].type});
      batch.commands.push_back(ahead_.back().FirstCommand());
    }
    // After a failure, each key asks for itself.
    RedisResult first = redis_.ExecuteBatch(std::move(batch));
    for (size_t i = 0; first.ok() && i < ahead_.size(); ++i) ahead_[i].first_reply = std::move(first.values[i]);
  }

  Context& context_;
  const Redis redis_;
  std::deque<CollectionRead> ahead_;
};

}  // namespace

std::string EncodePosition(const WalkPosition& position) {
  std::string token = absl::WebSafeBase64Escape(position.cursor);
  if (position.last_key.has_value()) {
    absl::StrAppend(&token, ".",
                    position.last_key->empty() ? kEmptyKeyToken : absl::WebSafeBase64Escape(*position.last_key));
  }
  // The start of the ring encodes to nothing, but a token must not be empty.
  return token.empty() ? "." : token;
}

absl::StatusOr<WalkPosition> DecodePosition(const std::string& token) {
  WalkPosition position;
  std::vector<std::string> parts = absl::StrSplit(token, absl::MaxSplits('.', 1));
  bool good = absl::WebSafeBase64Unescape(parts[0], &position.cursor);
  if (parts.size() == 2 && !parts[1].empty()) {
    std::string& key = position.last_key.emplace();
    good = good && (parts[1] == kEmptyKeyToken || absl::WebSafeBase64Unescape(parts[1], &key));
  }
  if (good && !token.empty()) return position;
  return absl::InvalidArgumentError(
      absl::StrCat("'", token, "' is not a cursor: pass on what an earlier run printed, or start without one"));
}

void AddWalkOptions(CLI::App& command, WalkFlags& flags) {
  command.add_option("--prefix", flags.prefix, "Only keys with this prefix");
  command.add_option("--limit", flags.limit, "At most this many records")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CheckPositive, "POSITIVE");
  command.add_option("--cursor", flags.cursor, "Continue where an earlier run stopped")->type_name("CURSOR");
  AddSizeOption(command, "--page-bytes", flags.page_bytes, {.bytes_min = 1 << 10, .bytes_max = 4 << 20},
                "Read about this much at once");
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
  WalkResult result;
  result.next = EncodePosition(position);
  const absl::StatusOr<Bucket> bucket = !position.last_key.has_value() ? Bucket() : WalkedBucket(context);
  result.status = bucket.status();
  while (result.status.ok() && !result.done && (flags.limit == 0 || result.records < flags.limit)) {
    auto page = client.Scan(position.cursor, options);
    result.status = page.ok() && flags.to_csv ? CheckFitsCsv(*page) : page.status();
    if (!result.status.ok()) break;
    size_t next = FirstNew(*page, *bucket, position.last_key);
    // Pages may be shorter than they were, so the key may lie on a later one.
    const bool passed = next < page->items.size();
    OmittedMembers omitted(context, client);
    for (; next < page->items.size() && (flags.limit == 0 || result.records < flags.limit); ++next) {
      const ScanItem& item = page->items[next];
      if (item.members_omitted && parts != nullptr) {
        result.status = omitted.Export(std::span(page->items).subspan(next), *parts, &result);
        if (!result.status.ok()) break;
      } else {
        handle(item);
        ++result.records;
        result.bytes += item.key.size() + ValueBytes(item);
      }
      position.last_key = item.key;
    }
    if (next == page->items.size()) {
      position = {page->cursor, passed ? std::nullopt : position.last_key};
      result.done = page->done;
    }
    result.next = EncodePosition(position);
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
                           HumanBytes(result.bytes), ", in ", HumanDuration(seconds)));
}

void ReportExport(Context& context, const std::string& file, const WalkResult& result, double seconds) {
  if (context.output() == Output::kJson) {
    Json json = {{"ok", true}};
    SetBytes(json, "file", file);
    json["records"] = result.records;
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
