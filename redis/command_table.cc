#include "redis/command_table.h"

#include <algorithm>
#include <array>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr size_t kCommandNameBytes = 32;
constexpr size_t kQuotedWordBytes = 128;

struct CommandIndex {
  // The names of the groups are those of COMMAND DOCS.
  CommandIndex() {
    Add("string", StringRows());
    Add("string", MetaRows());
    Add("bitmap", BitmapRows());
    Add("set", SetRows());
    Add("sorted-set", SortedSetRows());
    Add("sorted-set", SortedRangeRows());
    Add("geo", GeoRows());
    Add("hyperloglog", HyperLogLogRows());
    Add("hash", HashRows());
    Add("hash", FieldExpiryRows());
    Add("list", ListEndRows());
    Add("list", ListRows());
    Add("stream", StreamRows());
    Add("stream", StreamReadRows());
    Add("stream", GroupRows());
    Add("stream", PendingRows());
    Add("generic", KeyRows());
    Add("generic", ExpiryRows());
    Add("generic", SortRows());
    Add("generic", DumpRows());
    Add("server", DatabaseRows());
    Add("scripting", ScriptRows());
    Add("transactions", WatchRows());
    Add("pubsub", PublishRows());
    Add("connection", ConnectionRows());
    // The SDKs' commands are in no group, so that COMMAND doesn't show them to clients of the Redis port.
    for (const CommandRow& row : SdkRows()) by_name.emplace(row.spec.name, &row);
    for (const CommandRow& row : SdkItemRows()) by_name.emplace(row.spec.name, &row);
    // FUNCTION is in no group either, because the Redis port has its own rows for the subcommands.
    by_name.emplace(FunctionRow().spec.name, &FunctionRow());
  }

  void Add(std::string_view group, std::span<const CommandRow> rows) {
    if (groups.empty() || groups.back().name != group) groups.push_back({group, {}});
    for (const CommandRow& row : rows) {
      groups.back().commands.push_back(&row.spec);
      by_name.emplace(row.spec.name, &row);
    }
  }

  std::vector<CommandGroup> groups;
  absl::flat_hash_map<std::string_view, const CommandRow*> by_name;
};

const CommandIndex& IndexOfCommands() {
  static const CommandIndex kIndex;
  return kIndex;
}

std::string UnknownCommand(const CommandWords& words) {
  const auto truncated = [](const std::string& word, size_t most) {
    return word.substr(0, std::min(most, word.find('\0')));
  };
  std::string arguments;
  for (size_t at = 1; at < words.size() && arguments.size() < kQuotedWordBytes; ++at) {
    absl::StrAppend(&arguments, "'", truncated(words[at], kQuotedWordBytes - arguments.size()), "' ");
  }
  return absl::StrCat("ERR unknown command '", words.empty() ? "" : truncated(words[0], kQuotedWordBytes),
                      "', with args beginning with: ", arguments);
}

}  // namespace

void CommandRow::Run(CommandCall call) const {
  const size_t before = call.reply.size();
  call.keys.BeginCall(spec);
  if (call.Permitted()) handler(call);
  call.Spend(kStepsOfElement * call.words.size() + StepsToCopy(call.reply.size() - before));
}

const CommandRow* FindCommandRow(std::string_view name) {
  std::array<char, kCommandNameBytes> lower;
  if (name.size() > lower.size()) return nullptr;
  std::transform(name.begin(), name.end(), lower.begin(), [](char c) { return absl::ascii_tolower(c); });
  const auto& by_name = IndexOfCommands().by_name;
  const auto found = by_name.find(std::string_view(lower.data(), name.size()));
  return found == by_name.end() ? nullptr : found->second;
}

std::span<const CommandGroup> KeyCommandGroups() { return IndexOfCommands().groups; }

const CommandSpec* FindKeyCommand(std::string_view name) {
  const CommandRow* row = FindCommandRow(name);
  return row == nullptr ? nullptr : &row->spec;
}

std::optional<std::string> CheckWords(const CommandSpec* spec, const CommandWords& words) {
  if (spec == nullptr) return UnknownCommand(words);
  if (spec->arity < 0 ? std::ssize(words) >= -spec->arity : std::ssize(words) == spec->arity) return std::nullopt;
  return WrongArity(spec->name);
}

void AppendKeys(const CommandSpec& spec, const CommandWords& words, std::vector<std::string_view>* keys) {
  const KeyPlaces& places = spec.keys;
  const int64_t size = std::ssize(words);
  if (places.first != 0) {
    const int64_t last = places.last < 0 ? size + places.last : std::min<int64_t>(places.last, size - 1);
    for (int64_t at = places.first; at <= last; at += places.step) keys->emplace_back(words[at]);
  }
  if (places.find != nullptr) places.find(words, keys);
  if (places.counted_at != 0) {
    // An invalid count yields no keys here. The handler replies with the error.
    const int64_t count = ParseRedisInteger(words[places.counted_at]).value_or(0);
    if (count >= size - places.counted_at) return;
    for (int64_t i = 1; i <= count; ++i) keys->emplace_back(words[places.counted_at + i]);
  }
}

}  // namespace henge
