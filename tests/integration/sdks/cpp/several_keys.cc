// The caller's transactions, batches of gets and ranges.
#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "henge/range.h"
#include "henge/transact.h"
#include "tests/integration/sdks/cpp/caller.h"

namespace henge::caller {
namespace {

TransactItem ItemOf(const std::string& text) {
  std::vector<std::string> parts = absl::StrSplit(text, ',');
  parts.resize(5);
  const std::string& kind = parts[0];
  const std::string& value = parts[2];
  TransactItem item = TransactItem::Check(parts[1]);
  if (kind == "delete") item = TransactItem::Delete(parts[1]);
  if (kind == "increment") item = TransactItem::Increment(parts[1], std::stoll(value));
  if (kind == "put") {
    item = TransactItem::Put(parts[1], value.starts_with('*') ? std::string(std::stoul(value.substr(1)), 'x') : value);
  }
  if (!parts[3].empty()) item = item.WithTtl(Millis(std::stoll(parts[3])));
  if (parts[4].empty()) return item;
  return parts[4] == "absent" ? item.IfAbsent() : item.IfUnchanged(BytesOfHex(parts[4]));
}

std::vector<TransactItem> ItemsOf(const Line& line) {
  std::vector<TransactItem> items;
  if (line.word == "-") return items;
  for (const std::string& text : line.Parts()) items.push_back(ItemOf(text));
  return items;
}

Ending EndingOf(const TransactResult& result) {
  if (!result.ok()) {
    return {result.status, result.outcome, {{"item", result.failed_item ? Json(*result.failed_item) : Json()}}};
  }
  Json shown = {{"contexts", Json::array()}, {"numbers", Json::array()}};
  for (const TransactResult::Item& item : result.items) {
    shown["contexts"].push_back(absl::BytesToHexString(item.context));
    shown["numbers"].push_back(item.number);
  }
  return {result.status, result.outcome, std::move(shown)};
}

Ending ReadMany(Client& client, const Line& line) {
  Json shown = Json::array();
  for (const absl::StatusOr<ReadResult>& read : client.BatchGet(line.Parts(), line.options)) {
    shown.push_back(read.ok() ? Json{{"values", read->values},
                                     {"context", absl::BytesToHexString(read->context)},
                                     {"snapshot", read->facts.snapshot}}
                              : Json{{"error", absl::StatusCodeToString(read.status().code())}});
  }
  return {.status = {}, .result = std::move(shown)};
}

Ending ListItems(Client& client, const Line& line) {
  const absl::StatusOr<RangePage> page =
      ReadRange(client, line.Part(0),
                {.bucket = line.options.bucket, .timeout = line.options.timeout, .keys_only = line.Part(1) == "1"});
  if (!page.ok()) return {page.status()};
  Json items = Json::array();
  for (const ScanItem& item : page->items) {
    items.push_back({{"key", item.key},
                     {"values", item.key_only ? Json() : Json(item.values)},
                     {"context", absl::BytesToHexString(item.context)}});
  }
  return {.status = {},
          .result = {{"items", items}, {"snapshot", page->facts.snapshot}, {"partial", page->facts.partial}}};
}

Ending LoopOverRange(Client& client, const Line& line) {
  const RangeLoopOptions options{.bucket = line.options.bucket,
                                 .start = line.Part(1),
                                 .end = line.Part(2),
                                 .cursor = BytesOfHex(line.Part(3)),
                                 .timeout = line.options.timeout};
  const RangeCount result = line.call == "count-range" ? CountRange(client, line.Part(0), options)
                                                       : DeleteRange(client, line.Part(0), options);
  return {result.status, result.outcome, {{"count", result.count}, {"cursor", absl::BytesToHexString(result.cursor)}}};
}

}  // namespace

std::optional<Ending> CallOnSeveralKeys(Client& client, const Line& line) {
  if (line.call == "transact") return EndingOf(Transact(client, ItemsOf(line), line.options));
  if (line.call == "read-many") return ReadMany(client, line);
  if (line.call == "range-items") return ListItems(client, line);
  if (line.call == "count-range" || line.call == "delete-range") return LoopOverRange(client, line);
  return std::nullopt;
}

void BeginTransaction(Client& client, const Line& line, const std::function<void(Ending)>& done) {
  TransactAsync(client, ItemsOf(line), line.options, [done](const TransactResult& result) { done(EndingOf(result)); });
}

}  // namespace henge::caller
