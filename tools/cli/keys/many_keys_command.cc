// mget, mdelete: many keys with one command.
#include <CLI/App.hpp>
#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <iterator>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/model/ring/slot.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/formats/text_lines.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"
#include "tools/cli/transfer/run_health.h"

namespace henge::cli {
namespace {

constexpr size_t kKeyColumnWidthMax = 60;
constexpr size_t kValueShownMax = 60;
// So many keys are held in memory at once, with their values.
constexpr size_t kKeysMax = 100'000;
// Keys that share one timeout. The first batch shows how large the values are, and each later one brings about as many
// bytes as a batch may. More would take the nodes longer than the timeout.
constexpr size_t kFirstBatchKeys = 32;
constexpr size_t kBatchKeysMax = 500;
constexpr size_t kBatchBytes = size_t{16} << 20;
constexpr std::chrono::milliseconds kQuickBatch(100);  // of deletes: the next one may be larger
// An escaped byte takes four.
constexpr uint64_t kKeyLineBytesMax = uint64_t{4} * kKeyBytesMax;

// The arguments, or for '-' the lines of standard input as `scan` prints keys.
class KeyList {
 public:
  KeyList(Context& context, std::vector<std::string> arguments)
      : from_input_(arguments == std::vector<std::string>{"-"}),
        arguments_(std::move(arguments)),
        input_(context.terminal().in),
        lines_(input_, kKeyLineBytesMax) {}

  // The next kKeysMax keys, or the rest.
  absl::StatusOr<std::vector<std::string>> Next() {
    if (!from_input_) return std::exchange(arguments_, {});
    std::vector<std::string> keys;
    std::string line;
    for (bool too_long = false; keys.size() < kKeysMax && lines_.Next(&line, &too_long);) {
      if (too_long) return absl::InvalidArgumentError(absl::StrCat("key ", count_ + 1, " is too long"));
      if (line.empty()) continue;
      HENGE_ASSIGN_OR_RETURN(keys.emplace_back(), Unescape(line));
      ++count_;
    }
    HENGE_RETURN_IF_ERROR(lines_.status());
    return keys;
  }

 private:
  const bool from_input_;
  std::vector<std::string> arguments_;
  TextInput input_;
  TextLines lines_;
  uint64_t count_ = 0;
};

// Prints one list, an entry at a time.
class JsonList {
 public:
  explicit JsonList(Context& context) : context_(context) {}

  void Add(Json entry) {
    context_.out() << (std::exchange(begun_, true) ? ",\n  " : "[\n  ")
                   << absl::StrReplaceAll(PrettyJson(std::move(entry)), {{"\n", "\n  "}});
  }
  void End() { context_.out() << (begun_ ? "\n]\n" : "[]\n"); }

 private:
  Context& context_;
  bool begun_ = false;
};

// How many keys the next batch has, after one that brought `results`.
size_t NextBatchKeys(const std::vector<absl::StatusOr<ReadResult>>& results, std::chrono::steady_clock::duration) {
  size_t read_keys = 1, bytes = 1;
  for (const absl::StatusOr<ReadResult>& read : results) {
    if (!read.ok()) continue;
    ++read_keys;
    for (const std::string& value : read->values) bytes += value.size();
  }
  return std::clamp<size_t>(kBatchBytes * read_keys / bytes, 1, kBatchKeysMax);
}
// A delete reads its key, too, and doesn't tell how large the value was. So the time of a batch decides.
size_t NextBatchKeys(const std::vector<WriteResult>& results, std::chrono::steady_clock::duration took) {
  const size_t next = took < kQuickBatch       ? results.size() * 2
                      : took > 4 * kQuickBatch ? results.size() / 2
                                               : results.size();
  return std::clamp<size_t>(next, 1, kBatchKeysMax);
}

absl::Status StatusOf(const absl::StatusOr<ReadResult>& read) { return read.status(); }
absl::Status StatusOf(const WriteResult& write) { return write.status; }

void SetNotAsked(const absl::Status& why, absl::StatusOr<ReadResult>* read) { *read = why; }
void SetNotAsked(const absl::Status& why, WriteResult* write) {
  write->status = why;
  write->outcome = Outcome::kNotApplied;
}

// Whether all requests failed, and because of the cluster.
template <class Result>
bool NothingWorks(const std::vector<Result>& results) {
  return !results.empty() && std::all_of(results.begin(), results.end(),
                                         [](const Result& result) { return IsOfCluster(StatusOf(result)); });
}

template <class Result>
struct Batch {
  std::vector<Result> results;
  // Until the last answer. Keys without a quorum don't count: they take the whole timeout, however few they are.
  std::chrono::steady_clock::duration took{};
};
template <class Result>
using AskBatch = std::function<Batch<Result>(std::span<const std::string>)>;

// The results of all keys. `ask` gets one batch after the other. Once nothing has worked for as many keys as the first
// batch has, the other keys fail with the same status, and nobody is asked for them.
template <class Result>
std::vector<Result> AskInBatches(const std::vector<std::string>& keys, const AskBatch<Result>& ask) {
  std::vector<Result> results;
  results.reserve(keys.size());
  size_t batch_keys = kFirstBatchKeys, in_vain = 0;
  while (results.size() < keys.size()) {
    const size_t begin = results.size();
    Batch<Result> some = ask(std::span(keys).subspan(begin, std::min(batch_keys, keys.size() - begin)));
    in_vain = NothingWorks(some.results) ? in_vain + some.results.size() : 0;
    batch_keys = in_vain > 0 ? kFirstBatchKeys : NextBatchKeys(some.results, some.took);
    std::move(some.results.begin(), some.results.end(), std::back_inserter(results));
    if (in_vain < kFirstBatchKeys) continue;
    Result rest;
    SetNotAsked(StatusOf(results.back()), &rest);
    results.resize(keys.size(), rest);
  }
  return results;
}

// As AskInBatches. A key that was given several times is asked for once: two deletes of it would only compete.
template <class Result>
std::vector<Result> AskOnceEach(const std::vector<std::string>& keys, const AskBatch<Result>& ask) {
  std::vector<std::string> distinct;
  std::vector<size_t> places;  // of each key in `distinct`
  places.reserve(keys.size());
  std::unordered_map<std::string_view, size_t> known;
  for (const std::string& key : keys) {
    const auto [found, is_new] = known.try_emplace(key, distinct.size());
    if (is_new) distinct.push_back(key);
    places.push_back(found->second);
  }
  const std::vector<Result> results = AskInBatches<Result>(distinct, ask);
  std::vector<Result> all;
  all.reserve(keys.size());
  for (size_t place : places) all.push_back(results[place]);
  return all;
}

// The failure that decides about the exit status, with the number of keys that failed.
struct Failures {
  absl::Status first;
  size_t count = 0;

  void Add(const absl::Status& status) {
    if (count++ == 0) first = status;
  }
};

ExitCode EndMany(Context& context, const Failures& failures, size_t keys) {
  if (failures.count == 0) return ExitCode::kOk;
  context.Say(absl::StrCat(failures.count, " of ", keys, " keys failed; the first with ",
                           absl::StatusCodeToString(failures.first.code()), ": ", failures.first.message()));
  return ExitCodeOf(failures.first);
}

// Prints one result, except in JSON.
void ShowRead(Context& context, Output output, const std::string& key, const ReadResult& read, Table& table,
              Failures& failures) {
  if (!read.found()) failures.Add(absl::NotFoundError(absl::StrCat("'", Escape(key), "' isn't there")));
  if (output == Output::kRaw && read.has_conflict()) {
    return failures.Add(absl::AbortedError(
        absl::StrCat("'", Escape(key), "' has ", read.values.size(), " concurrent versions: see them with -o json")));
  }
  for (const std::string& value : read.values) {
    if (output == Output::kTable) table.AddRow({Escape(key), OneLine(value, kValueShownMax)});
    if (output == Output::kRaw) context.out() << TsvLine(key, value) << '\n';
  }
}

// Whether the SDK reads `keys` at one instant if it gets them in one batch.
bool MayBeOfOneInstant(Context& context, const std::vector<std::string>& keys) {
  if (keys.size() > kGetManyKeysMax) return false;
  const absl::StatusOr<Ring> ring = FetchRing(context);
  const Bucket* bucket = ring.ok() ? ring->state().FindBucket(context.flags().bucket) : nullptr;
  if (bucket == nullptr || !bucket->typed || bucket->cache.has_value()) return false;
  return bucket->tablets.is_together() ||
         std::ranges::all_of(keys, [&](const std::string& key) { return HashTag(key) == HashTag(keys.front()); });
}

std::vector<absl::StatusOr<ReadResult>> ReadKeyList(Context& context, Client& client,
                                                    const std::vector<std::string>& keys, const CallOptions& options) {
  using Read = absl::StatusOr<ReadResult>;
  // Fewer keys make one batch in any case.
  if (keys.size() > kFirstBatchKeys && MayBeOfOneInstant(context, keys)) {
    std::vector<Read> reads = client.BatchGet(keys, options);
    // Values that are too large for one instant are read one by one, and may need more time than one batch has.
    const auto is_of_cluster = [](const Read& read) { return IsOfCluster(read.status()); };
    if (NothingWorks(reads) || std::ranges::none_of(reads, is_of_cluster)) return reads;
  }
  return AskOnceEach<Read>(keys, [&](std::span<const std::string> batch) {
    return Batch<Read>{client.BatchGet(std::vector<std::string>(batch.begin(), batch.end()), options)};
  });
}

ExitCode GetMany(Context& context, const std::vector<std::string>& arguments) {
  KeyList list(context, arguments);
  auto keys = list.Next();
  if (!keys.ok()) return context.Fail(keys.status());
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  const CallOptions options = context.CallOptionsFor(*client);
  const Output output = context.output(Output::kTable, Output::kRaw);
  JsonList json(context);
  Table table({{.title = "KEY", .width_max = kKeyColumnWidthMax}, {"VALUE"}});
  Failures failures;
  size_t count = 0;
  for (; keys.ok() && !keys->empty() && context.terminal().out; keys = list.Next()) {
    const auto reads = ReadKeyList(context, *client, *keys, options);
    for (size_t i = 0; i < keys->size(); ++i, ++count) {
      const std::string& key = (*keys)[i];
      if (reads[i].ok()) ShowRead(context, output, key, *reads[i], table, failures);
      if (!reads[i].ok()) failures.Add(reads[i].status());
      if (output != Output::kJson) continue;
      Json entry = reads[i].ok() ? ReadJson(context.flags().bucket, key, *reads[i]) : FailureJson(reads[i].status());
      if (!reads[i].ok()) SetBytes(entry, "key", key);
      json.Add(std::move(entry));
    }
    if (!NothingWorks(reads)) continue;
    keys = StatusOf(reads.front());
    break;
  }
  if (output == Output::kTable && (keys.ok() || failures.count < count)) table.Print(context.out());
  if (output == Output::kJson) json.End();
  return keys.ok() ? EndMany(context, failures, count) : context.Fail(keys.status());
}

// As after a single delete.
void SayUnknown(Context& context, size_t unknown) {
  if (unknown == 0) return;
  context.Say(absl::StrCat(unknown, unknown == 1 ? " delete" : " deletes",
                           " may still take effect: read a key before you write it again"));
}

Batch<WriteResult> DeleteBatch(Client& client, std::span<const std::string> keys, const CallOptions& options) {
  using Ended = std::pair<WriteResult, std::chrono::steady_clock::time_point>;
  const auto began = std::chrono::steady_clock::now();
  std::vector<std::future<Ended>> pending;
  pending.reserve(keys.size());
  for (const std::string& key : keys) {
    auto promise = std::make_shared<std::promise<Ended>>();
    pending.push_back(promise->get_future());
    client.DeleteAsync(key, {}, options, [promise](WriteResult result) {
      promise->set_value({std::move(result), std::chrono::steady_clock::now()});
    });
  }
  Batch<WriteResult> batch;
  for (std::future<Ended>& one : pending) {
    auto [result, at] = one.get();
    if (!absl::IsUnavailable(result.status)) batch.took = std::max(batch.took, at - began);
    batch.results.push_back(std::move(result));
  }
  return batch;
}

ExitCode DeleteMany(Context& context, const std::vector<std::string>& arguments) {
  KeyList list(context, arguments);
  auto keys = list.Next();
  if (!keys.ok()) return context.Fail(keys.status());
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  const CallOptions options = context.CallOptionsFor(*client);
  JsonList json(context);
  Failures failures;
  size_t count = 0, unknown = 0;
  for (; keys.ok() && !keys->empty(); keys = list.Next()) {
    const auto results = AskOnceEach<WriteResult>(
        *keys, [&](std::span<const std::string> batch) { return DeleteBatch(*client, batch, options); });
    for (size_t i = 0; i < keys->size(); ++i, ++count) {
      if (!results[i].ok()) failures.Add(results[i].status);
      if (results[i].outcome == Outcome::kUnknown) ++unknown;
      if (context.output() == Output::kJson) json.Add(WriteJson(context.flags().bucket, (*keys)[i], results[i]));
    }
    if (!NothingWorks(results)) continue;
    keys = StatusOf(results.front());
    break;
  }
  if (context.output() == Output::kJson) {
    json.End();
  } else if (keys.ok() || failures.count < count) {
    context.out() << "deleted " << count - failures.count << " of " << count << " keys\n";
  }
  const ExitCode code = keys.ok() ? EndMany(context, failures, count) : context.Fail(keys.status());
  SayUnknown(context, unknown);
  return code;
}

// Where further arguments are only allowed, the parser takes a key '[a,b]' for two others. So they are expected.
void AddKeys(CLI::App& command, std::vector<std::string>& keys) {
  command.add_option("KEY", keys, "The keys; '-' alone: the lines of standard input, as 'scan' prints keys")
      ->required()
      ->take_all()
      ->allow_extra_args(false)
      ->expected(static_cast<int>(kKeysMax), CLI::detail::expected_max_vector_size);
}

}  // namespace

void DeclareManyKeysCommands(CLI::App& app, Action& chosen) {
  auto wanted = std::make_shared<std::vector<std::string>>();
  CLI::App* get = app.add_subcommand("mget", "Read several keys; prints lines for 'import --format tsv' to a pipe");
  AddKeys(*get, *wanted);
  get->footer(
      "In a typed bucket, up to 1,000 keys are read at one instant if they have one hash tag, or if the bucket is a\n"
      "together one. With -o json, facts.snapshot says whether they were.");
  get->callback([&chosen, wanted] { chosen = [wanted](Context& context) { return GetMany(context, *wanted); }; });

  auto unwanted = std::make_shared<std::vector<std::string>>();
  CLI::App* erase = app.add_subcommand("mdelete", "Delete what several keys hold");
  AddKeys(*erase, *unwanted);
  erase->callback(
      [&chosen, unwanted] { chosen = [unwanted](Context& context) { return DeleteMany(context, *unwanted); }; });
}

}  // namespace henge::cli
