// The caller's calls that keep no state.
#include <algorithm>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "henge/admin.h"
#include "henge/cache.h"
#include "henge/range.h"
#include "henge/redis.h"
#include "henge/typed.h"
#include "tests/integration/sdks/cpp/caller.h"

namespace henge::caller {
namespace {

struct Items {
  std::set<int> items;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Items, items)

Ending Of(const WriteResult& write) { return {write.status, write.outcome, nullptr, write.context}; }

template <class T, class Show>
Ending Of(const absl::StatusOr<T>& result, Show show) {
  return result.ok() ? Ending{.status = {}, .result = show(*result)} : Ending{result.status()};
}

Ending Of(const RedisResult& result) {
  size_t bytes = 0;
  for (std::vector<const RedisValue*> open = {&result.value()}; !open.empty();) {
    const RedisValue* const value = open.back();
    open.pop_back();
    bytes += value->text.size();
    for (const RedisValue& element : value->elements) open.push_back(&element);
  }
  return {result.status, result.outcome, bytes};
}

Json ValuesOf(const ReadResult& read) { return read.values; }

template <class Range>
Json KeysOf(Range& items) {
  Json keys = Json::array();
  for (const ScanItem& item : items) keys.push_back(item.key);
  return keys;
}

template <class Page>
Json ShowPage(const Page& page) {
  return {{"keys", KeysOf(page.items)}, {"cursor", absl::BytesToHexString(page.cursor)}, {"done", page.done}};
}

template <class Range>
Ending Iterate(Range range) {
  Json keys = KeysOf(range);
  return {.status = range.status(), .result = std::move(keys)};
}

Redis RedisOf(Client& client, const Line& line) {
  return Redis(client, {.bucket = line.options.bucket, .timeout = line.options.timeout});
}

std::vector<std::string> WordsOf(const Line& line) {
  std::vector<std::string> words = line.Parts();
  for (std::string& word : words) {
    if (word.starts_with('*')) word.assign(std::stoul(word.substr(1)), 'x');
  }
  return words;
}

Change AppendPlus(const ReadResult& now) { return Change::Write((now.found() ? now.values.front() : "") + "+"); }

std::string UnionOf(const std::vector<std::string>& carts) {
  const std::set<std::string> items = absl::StrSplit(absl::StrJoin(carts, ","), ',');
  return absl::StrJoin(items, ",");
}

std::optional<WriteResult> Write(Client& client, const Line& line) {
  const std::string& call = line.call;
  const std::string key = line.Part(0);
  CallOptions options = line.options;
  if (call == "put") return client.Put(key, "2", {}, options);
  if (call == "delete") return client.Delete(key, {}, options);
  if (call == "increment") return client.Increment(key, 1, options);
  if (call == "persist") return client.Persist(key, options);
  if (call == "write") return client.Put(key, line.Part(1), {}, options);
  if (call == "put-if-absent") return client.PutIf(key, "2", WriteCondition::Absent(), options);
  if (call == "write-absent") return client.PutIf(key, line.Part(1), WriteCondition::Absent(), options);
  if (call == "touch") {
    options.ttl = std::chrono::hours(1);
    return client.Touch(key, options);
  }
  if (call == "blind-put" || call == "put-twice") {
    options.blind = true;
    const WriteResult first = client.Put(key, "2", {}, options);
    return call == "blind-put" ? first : client.Put(key, "3", first.context, line.options);
  }
  if (call == "put-if-unchanged") {
    const std::string context = client.Get(key, options).value_or(ReadResult()).context;
    return client.PutIf(key, "2", WriteCondition::Unchanged(context), options);
  }
  if (call == "write-over" || call == "write-if" || call == "delete-over") {
    const std::string context = BytesOfHex(line.Part(2));
    if (call == "write-if") return client.PutIf(key, line.Part(1), WriteCondition::Unchanged(context), options);
    return call == "write-over" ? client.Put(key, line.Part(1), context, options)
                                : client.Delete(key, context, options);
  }
  if (call == "append") return client.Update(key, AppendPlus, nullptr, options);
  if (call == "append-to-1") {
    const auto append = [](const ReadResult& now) {
      return now.values.at(0) == "1" ? Change::Write("1+") : Change::Nothing();
    };
    return client.Update(key, append, nullptr, options);
  }
  if (call != "add") return std::nullopt;
  const auto add = [&line](ReadResult now) {
    now.values.push_back(line.Part(1));
    return Change::Write(UnionOf(now.values));
  };
  return client.Update(key, add, UnionOf, options);
}

Ending CallWithJson(Client& client, const Line& line) {
  const auto merge = [](std::vector<Items> all) {
    for (Items& one : all) all.front().items.merge(one.items);
    return all.front();
  };
  Typed<Items> typed(client, JsonCodec<Items, Json>(), line.options, merge);
  if (line.call == "get-json") {
    return Of(typed.Get(line.Part(0)), [](const auto& read) { return read.value ? Json(*read.value) : Json(); });
  }
  const int item = std::stoi(line.Part(1));
  if (line.call == "put-json") return Of(typed.Put(line.Part(0), {{item}}));
  return Of(typed.Update(line.Part(0), [item](const std::optional<Items>& now) {
    Items next = now.value_or(Items());
    next.items.insert(item);
    return next;
  }));
}

Ending CallWithMany(Client& client, const Line& line) {
  Ending ending{.status = {}, .result = Json::array()};
  if (line.call == "get-many") {
    for (const absl::StatusOr<ReadResult>& read : client.BatchGet(line.Parts(), line.options)) {
      if (!read.ok()) return {read.status()};
      ending.result.push_back(read->values);
    }
    return ending;
  }
  std::vector<PutItem> items;
  std::vector<WriteResult> writes;
  for (const std::string& key : line.Parts()) items.push_back({key, "2", {}});
  if (line.call == "put-many") {
    writes = client.BatchPut(items, line.options);
  } else {
    for (const PutItem& item : items) writes.push_back(client.DeleteFuture(item.key, {}, line.options).get());
  }
  const auto failed = std::ranges::find(writes, false, &WriteResult::ok);
  return failed == writes.end() ? ending : Of(*failed);
}

}  // namespace

std::optional<Ending> CallOnKeys(Client& client, const Line& line) {
  const std::string& call = line.call;
  const std::string key = line.Part(0);
  const CallOptions& options = line.options;
  if (const std::optional<WriteResult> write = Write(client, line)) return Of(*write);
  if (call == "get") return Of(client.Get(key, options), ValuesOf);
  if (call.ends_with("-json")) return CallWithJson(client, line);
  if (call.ends_with("-many")) return CallWithMany(client, line);
  const ScanOptions scan{.bucket = options.bucket, .prefix = key, .timeout = options.timeout};
  RangeOptions range{.bucket = options.bucket, .timeout = options.timeout};
  if (call == "scan") return Iterate(client.ScanAll(scan));
  if (call == "range") return Iterate(OrderedRange(client, key, range));
  if (call == "scan-page") return Of(client.Scan(BytesOfHex(line.Part(1)), scan), ShowPage<ScanPage>);
  if (call == "range-page") {
    range.cursor = BytesOfHex(line.Part(1));
    range.limit = std::stoul(line.Part(2));
    return Of(ReadRange(client, key, range), ShowPage<RangePage>);
  }
  if (call == "create-bucket") {
    BucketOptions bucket;
    bucket.name = options.bucket;
    bucket.kind = key;
    return Ending{CreateBucketOn(client, bucket).status()};
  }
  if (call == "leader") {
    LockOptions election;
    election.bucket = options.bucket;
    return Of(Election(client, key, election).CurrentLeader(),
              [](const std::optional<Leader>& leader) { return leader ? Json(leader->value) : Json(); });
  }
  if (call == "live-map") {
    return Of(LiveMap::Open(client, {options.bucket, key, true}), [](const LiveMap& map) { return Json(map.All()); });
  }
  if (call == "compute") {
    return Of(Cache(client, {.bucket = options.bucket}).GetOrCompute(key, [] { return "2"; }),
              [](const std::string& value) { return Json(value); });
  }
  const Redis redis = RedisOf(client, line);
  if (call == "command") return Of(redis.Execute(WordsOf(line)));
  if (call == "blocking-pop") return Of(redis.Execute({"BLPOP", key, "0"}));
  if (call == "transaction") return Of(redis.ExecuteBatch({{{"INCR", key}, {"INCR", key}}, /*transaction=*/true}));
  if (std::ranges::all_of(call, [](char c) { return c >= 'A' && c <= 'Z'; })) return Of(redis.Execute({call, key}));
  return std::nullopt;
}

void Begin(Client& client, const Line& line, const std::function<void(Ending)>& done) {
  const auto end = [done](const auto& result) { done(Of(result)); };
  const auto end_read = [done](const auto& read) { done({read.status()}); };
  if (line.call == "put") return client.PutAsync(line.word, "2", {}, line.options, end);
  if (line.call == "get") return client.GetAsync(line.word, line.options, end_read);
  if (line.call == "append") return client.UpdateAsync(line.word, AppendPlus, nullptr, line.options, end);
  if (line.call == "transact") return BeginTransaction(client, line, done);
  if (line.call == "command") return RedisOf(client, line).ExecuteBatchAsync({{WordsOf(line)}}, end);
  ReadRangeAsync(client, line.word, {.bucket = line.options.bucket, .timeout = line.options.timeout}, end_read);
}

}  // namespace henge::caller
