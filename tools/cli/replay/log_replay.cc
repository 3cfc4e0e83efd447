#include "tools/cli/replay/log_replay.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/ring/slot.h"
#include "redis/keys/value_rows.h"
#include "redis/lua/function_library.h"
#include "redis/lua/script_engine.h"
#include "redis/lua/script_text.h"
#include "redis/model/rdb/function_payload.h"
#include "tools/cli/replay/logged_commands.h"
#include "tools/cli/replay/replay_keyspace.h"

namespace henge::cli {
namespace {

// The clock time at which most commands are replayed. It precedes every logged expiry. With the real time, a command
// that sets an expiry that has since passed would delete its key, although a later command may renew the key.
constexpr int64_t kBeforeAllExpiriesMs = 0;
constexpr size_t kShownBytesMax = 100;

std::string ShownName(const CommandWords& words) { return absl::AsciiStrToUpper(words[0].substr(0, kShownBytesMax)); }

absl::Status CantReplay(const CommandWords& words, const std::string& why) {
  return absl::FailedPreconditionError(absl::StrCat("Henge can't replay ", ShownName(words), " (",
                                                    why.substr(0, kShownBytesMax),
                                                    "): let Redis run BGREWRITEAOF, and import again"));
}

bool IsOnDatabases(std::string_view name) {
  return name == "select" || name == "swapdb" || name == "flushdb" || name == "flushall";
}

WorkBudget BudgetOfReplay(const Keyspace& keys) {
  return {keys.length(), [] { return true; }, keys.command_bytes_max()};
}

// Parses words[at] as a non-negative number, such as a database, a slot or a count.
absl::StatusOr<int> NumberAt(const CommandWords& words, size_t at) {
  int number = 0;
  if (at < words.size() && absl::SimpleAtoi(words[at], &number) && number >= 0) return number;
  return CantReplay(words, "it lacks a number");
}

// Returns the index of the word that names the target database of MOVE or COPY, or 0. If COPY has several DB options,
// the last one counts.
size_t PlaceOfTarget(const CommandWords& words) {
  if (words[0] == "move") return 2;
  for (size_t at = words.size() - 1; words[0] == "copy" && at >= 3; --at) {
    if (IsWord(words[at], "db")) return at + 1;
  }
  return 0;
}

// Sorts the reply of a command whose order is unspecified, such as SMEMBERS. Redis sorts such replies too when it logs
// a script's text instead of its effects, so the replayed script must see the same order.
void SortIfUnordered(std::string_view name, std::string* reply) {
  constexpr std::string_view kUnordered[] = {"smembers", "sinter", "sunion", "sdiff", "hkeys", "hvals", "keys"};
  if (std::ranges::count(kUnordered, name) == 0) return;
  absl::StatusOr<RespValue> value = ParseRespValue(*reply);
  if (!value.ok() || value->kind != RespValue::Kind::kArray) return;
  std::ranges::sort(value->elements, {}, &RespValue::text);
  reply->clear();
  ReplyWriter writer(RespVersion::kTwo, reply);
  writer.Array(value->elements.size());
  for (const RespValue& element : value->elements) writer.Bulk(element.text);
}

}  // namespace

// Runs the commands that one logged script calls. If a command can't be replayed exactly, the whole script fails,
// because a wrong reply could make the script write wrong values to any key.
class LogReplay::Script final : public ScriptHost {
 public:
  Script(LogReplay& replay, WorkBudget& budget) : replay_(replay), budget_(budget) {}

  bool Call(const CommandWords& words, RespVersion protocol, std::string* reply) override {
    std::string own;
    status_.Update(Run(words, protocol, &own));
    reply->append(own);
    return status_.ok();
  }
  std::optional<bool> Permits(std::string_view /*command*/) override { return true; }
  // Redis calls math.randomseed(0) before each script whose text it logs, which gives its generator this state.
  uint64_t Random() override { return 0x330E; }

  const absl::Status& status() const { return status_; }

 private:
  absl::Status Run(CommandWords words, RespVersion protocol, std::string* reply) {
    absl::AsciiStrToLower(words.data());
    ReplyWriter writer(protocol, reply);
    if (IsOnDatabases(words[0])) {
      writer.Ok();
      return replay_.RunOnDatabases(words);
    }
    const CommandRow* const row = FindCommandRow(words[0]);
    if (row == nullptr || row->spec.flags.find("noscript") != std::string_view::npos || CheckWords(&row->spec, words)) {
      return CantReplay(words, "a script calls it");
    }
    ReplayKeyspace& keys = *replay_.keys_;
    std::vector<std::string_view> names;
    AppendKeys(row->spec, words, &names);
    const ReplayKeyspace::Database& database = keys.databases()[replay_.selected_];
    for (const std::string_view name : names) {
      const auto key = database.find(name);
      if (key != database.end() && key->second.loss != nullptr) return CantReplay(words, *key->second.loss);
    }
    HENGE_RETURN_IF_ERROR(replay_.Begin(words).status());
    CommandCall call{row->spec, words, keys, writer, /*reply_begin=*/0, budget_, *replay_.scripts_};
    call.in_script = true;
    row->Run(call);
    SortIfUnordered(words[0], reply);
    return keys.aborted() ? CantReplay(words, keys.error()) : absl::OkStatus();
  }

  LogReplay& replay_;
  WorkBudget& budget_;
  absl::Status status_;
};

LogReplay::LogReplay(int64_t now_ms)
    : now_ms_(now_ms), keys_(std::make_unique<ReplayKeyspace>()), scripts_(std::make_unique<ScriptEngine>(nullptr)) {}

LogReplay::~LogReplay() = default;

std::string LogReplay::Call(const CommandSpec& spec, const CommandWords& words,
                            absl::FunctionRef<void(CommandCall&)> work) {
  std::string reply;
  ReplyWriter writer(RespVersion::kTwo, &reply);
  WorkBudget budget = BudgetOfReplay(*keys_);
  CommandCall call{spec, words, *keys_, writer, /*reply_begin=*/0, budget, *scripts_};
  work(call);
  return reply.starts_with('-') ? reply.substr(1, reply.find('\r') - 1) : keys_->error();
}

void LogReplay::Load(const DumpedKey& key, RowSource rows) {
  const CommandWords words = {"restore", key.name};
  const CommandSpec& spec = *FindKeyCommand(words[0]);
  keys_->BeginCommand(key.database, key.database, kBeforeAllExpiriesMs);
  keys_->Delete(key.name);
  const absl::Status status = rows([&](RdbSection section, RdbRow row) {
    // Each member of the collection is restored in its own call, because a command handler may do only a bounded amount
    // of work.
    Call(spec, words, [&](CommandCall& call) { RestoreRow(call, section, std::move(row)); });
  });
  if (!status.ok()) keys_->Lose(key.name, std::string(status.message()));
  if (keys_->aborted()) keys_->Lose(key.name, keys_->error());
  keys_->SetExpiry(key.name, key.expires_at_ms);
}

absl::Status LogReplay::LoadLibrary(const std::string& text) {
  const absl::StatusOr<LibraryText> library = ReadLibraryText(text);
  if (!library.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat("a library of functions is refused: ", library.status().message()));
  }
  libraries_[std::string(library->name)] = text;
  return absl::OkStatus();
}

absl::Status LogReplay::Run(CommandWords words) {
  HENGE_CHECK(!words.empty());
  std::string& name = words[0];
  absl::AsciiStrToLower(&name);
  if (HasNoKeptEffect(name)) return absl::OkStatus();
  if (IsOnDatabases(name)) return RunOnDatabases(words);
  if (words.size() < 2) return CantReplay(words, "it names no key");
  if (name == "trimslots" || name == "cluster") return RunOnSlots(words);
  if (name == "function") return RunOnLibraries(words);
  if (name == "script" || name == "eval" || name == "evalsha") return RunScript(words);
  if (name.starts_with("fcall")) return CantReplay(words, "a log has only the effects of a function");
  SimplifyLoggedCommand(words);
  return RunOnKeys(std::move(words));
}

absl::Status LogReplay::RunOnDatabases(const CommandWords& words) {
  auto& databases = keys_->databases();
  if (words[0] == "flushall") {
    databases.clear();
    unknown_.clear();
  } else if (words[0] == "flushdb") {
    databases.erase(selected_);
    unknown_.erase(selected_);
  } else if (words[0] == "select") {
    HENGE_ASSIGN_OR_RETURN(selected_, NumberAt(words, 1));
  } else {
    HENGE_ASSIGN_OR_RETURN(const int one, NumberAt(words, 1));
    HENGE_ASSIGN_OR_RETURN(const int other, NumberAt(words, 2));
    databases[one].swap(databases[other]);
    auto of_one = unknown_.extract(one);
    auto of_other = unknown_.extract(other);
    if (of_one) unknown_[other] = std::move(of_one.mapped());
    if (of_other) unknown_[one] = std::move(of_other.mapped());
  }
  return absl::OkStatus();
}

// Deletes the keys of slots that a Redis Cluster node gave away. The command is TRIMSLOTS RANGES count first last ...,
// or CLUSTER FLUSHSLOT slot.
absl::Status LogReplay::RunOnSlots(const CommandWords& words) {
  std::vector<std::pair<int, int>> ranges;
  if (IsWord(words[1], "flushslot")) {
    HENGE_ASSIGN_OR_RETURN(const int slot, NumberAt(words, 2));
    ranges.emplace_back(slot, slot);
  }
  for (size_t at = 3; IsWord(words[1], "ranges") && at < words.size(); at += 2) {
    HENGE_ASSIGN_OR_RETURN(const int first, NumberAt(words, at));
    HENGE_ASSIGN_OR_RETURN(const int last, NumberAt(words, at + 1));
    ranges.emplace_back(first, last);
  }
  if (ranges.empty()) return CantReplay(words, "its subcommand is unknown");
  for (const auto& [first, last] : ranges) keys_->FlushSlots(first, last);
  return absl::OkStatus();
}

absl::Status LogReplay::RunOnLibraries(const CommandWords& words) {
  if (IsWord(words[1], "load")) return LoadLibrary(words.back());
  if (IsWord(words[1], "delete")) {
    libraries_.erase(words.back());
  } else if (IsWord(words[1], "flush")) {
    libraries_.clear();
  } else if (IsWord(words[1], "restore") && words.size() > 2) {
    if (IsWord(words.back(), "flush")) libraries_.clear();
    const auto texts = ReadFunctionPayload(words[2], keys_->command_bytes_max());
    if (!texts.ok()) return CantReplay(words, std::string(texts.status().message()));
    for (const std::string& text : *texts) HENGE_RETURN_IF_ERROR(LoadLibrary(text));
  } else {
    return CantReplay(words, "its subcommand is unknown");
  }
  return absl::OkStatus();
}

// Runs SCRIPT, EVAL or EVALSHA. Redis 5 and 6 log scripts instead of their effects if lua-replicate-commands is off.
absl::Status LogReplay::RunScript(const CommandWords& words) {
  if (words[0] == "script") {
    if (IsWord(words[1], "load")) bodies_.try_emplace(ScriptSha1(words.back()), words.back());
    return absl::OkStatus();
  }
  const auto body = words[0] == "eval" ? bodies_.try_emplace(ScriptSha1(words[1]), words[1]).first
                                       : bodies_.find(absl::AsciiStrToLower(words[1]));
  if (body == bodies_.end()) return CantReplay(words, "the log lacks its script");
  HENGE_ASSIGN_OR_RETURN(const int key_count, NumberAt(words, 2));
  const auto rest = std::span(words).subspan(3);
  if (key_count > std::ssize(rest)) return CantReplay(words, "it lacks keys");

  const int selected = selected_;
  WorkBudget budget = BudgetOfReplay(*keys_);
  Script host(*this, budget);
  const absl::StatusOr<RespValue> result =
      scripts_->Run({body->second, body->second, rest.first(key_count), rest.subspan(key_count)}, host, budget);
  selected_ = selected;
  HENGE_RETURN_IF_ERROR(host.status());
  if (!result.ok()) return CantReplay(words, std::string(result.status().message()));
  // An error stops the replay, because the log doesn't say whether the script failed in Redis too.
  return result->kind == RespValue::Kind::kError ? CantReplay(words, result->text) : absl::OkStatus();
}

absl::StatusOr<int> LogReplay::Begin(CommandWords& words) {
  int target = selected_;
  if (const size_t at = PlaceOfTarget(words); at != 0) {
    HENGE_ASSIGN_OR_RETURN(target, NumberAt(words, at));
    words[at] = absl::StrCat(target == selected_ ? ReplayKeyspace::kOwnDatabase : ReplayKeyspace::kTargetDatabase);
  }
  keys_->BeginCommand(selected_, target, NeedsPresentTime(words) ? now_ms_ : kBeforeAllExpiriesMs);
  return target;
}

absl::Status LogReplay::RunOnKeys(CommandWords words) {
  HENGE_ASSIGN_OR_RETURN(const int target, Begin(words));
  const CommandRow* const row = FindLoggedRow(words);
  if (row == nullptr) {
    RunUnknown(words);
    return absl::OkStatus();
  }
  if (const std::optional<std::string> wrong = CheckWords(&row->spec, words)) return CantReplay(words, *wrong);
  const std::string error = Call(row->spec, words, [row](CommandCall& call) { row->Run(call); });
  if (error.empty()) return absl::OkStatus();

  // The replay has failed, but the command succeeded in Redis, or it wouldn't be in the log. So the values of the keys
  // that it writes are unknown, and these keys are marked as lost.
  std::vector<std::string_view> written;
  AppendKeys(row->spec, words, &written);
  if (written.empty() || target != selected_) return CantReplay(words, error);
  if (words[0].ends_with("store") || words[0] == "bitop") written.resize(1);
  for (const std::string_view key : written) keys_->Lose(key, std::string(CantReplay(words, error).message()));
  return absl::OkStatus();
}

void LogReplay::RunUnknown(const CommandWords& words) {
  const std::string name = ShownName(words);
  keys_->Lose(words[1], absl::StrCat("it was written by ", name, ", and Henge has no such command"));
  if (words.size() == 2 || WritesOnlyFirstKey(words[0])) return;
  for (const std::string& word : std::span(words).subspan(2)) {
    if (!keys_->databases()[selected_].contains(word)) continue;
    keys_->Lose(word, absl::StrCat("it may have been written by ", name, ", and Henge has no such command"));
  }
  unknown_[selected_].try_emplace(name, words[1]);
}

std::vector<int> LogReplay::Databases() const {
  std::vector<int> numbers;
  for (const auto& [number, keys] : keys_->databases()) {
    if (!keys.empty() || unknown_.contains(number)) numbers.push_back(number);
  }
  return numbers;
}

std::vector<std::string> LogReplay::Libraries() const {
  std::vector<std::string> texts;
  texts.reserve(libraries_.size());
  for (const auto& [name, text] : libraries_) texts.push_back(text);
  return texts;
}

absl::Status LogReplay::WalkKeys(DumpedKeySink sink) {
  const CommandSpec& spec = *FindKeyCommand("dump");
  for (const auto& [number, keys] : keys_->databases()) {
    for (const auto& [name, value] : keys) {
      const DumpedKey key{number, name, std::min(value.expires_at_ms, kExpiresAtMsMax)};
      const auto rows = [&, loss = value.loss](RdbRowSink to) {
        if (loss != nullptr) return absl::InvalidArgumentError(*loss);
        keys_->BeginCommand(key.database, key.database, kBeforeAllExpiriesMs);
        const std::string error = Call(spec, {"dump", key.name}, [to](CommandCall& call) {
          VisitRowsOfKey(call, call.keys.TypeOf(call.key()), [to](RdbSection section, const RdbRow& row) {
            to(section, row);
            return true;
          });
        });
        return error.empty() ? absl::OkStatus() : absl::InvalidArgumentError(error);
      };
      HENGE_RETURN_IF_ERROR(sink(key, rows));
    }
    if (!unknown_.contains(number)) continue;
    for (const auto& [command, first_key] : unknown_.at(number)) {
      absl::Status doubt = absl::InvalidArgumentError(
          absl::StrCat("Henge has no command ", command, ", which may have made further keys beside this one. ",
                       "These would be missing: import a dump (BGSAVE) instead"));
      HENGE_RETURN_IF_ERROR(sink({number, first_key}, [&doubt](RdbRowSink /*to*/) { return doubt; }));
    }
  }
  return absl::OkStatus();
}

}  // namespace henge::cli
