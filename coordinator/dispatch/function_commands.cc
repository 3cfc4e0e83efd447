#include "coordinator/dispatch/function_commands.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "coordinator/dispatch/function_store.h"
#include "core/base/status_macros.h"
#include "core/model/ring/databases.h"
#include "redis/arguments.h"
#include "redis/glob.h"
#include "redis/lua/script_engine.h"
#include "redis/model/rdb/function_payload.h"
#include "redis/reply_writer.h"

namespace henge {
namespace {

// Edits the libraries in place. If it fails, the message of its status is the text of the error reply.
using LibrariesChange = std::function<absl::Status(Libraries*)>;
using NewLibraries = std::vector<std::shared_ptr<const StoredLibrary>>;

// Maximum number of attempts at a change that keeps losing to concurrent changes.
constexpr int kFunctionChangeTries = 32;

std::string ReplyOfRefusal(const absl::Status& why) { return ErrorReply(std::string(why.message())); }

std::string WrongSubcommand(const CommandWords& words) {
  return ErrorReply(absl::StrCat("ERR unknown subcommand or wrong number of arguments for '", words[1].substr(0, 128),
                                 "'. Try FUNCTION HELP."));
}

Task<std::string> ChangeLibraries(DispatchCall* call, LibrariesChange change, std::string reply) {
  for (int tries = 0; tries < kFunctionChangeTries; ++tries) {
    const absl::StatusOr<FunctionCatalogPtr> before = co_await ReadFunctions(call, Duration{0});
    if (!before.ok()) co_return std::string(before.status().message());
    Libraries after = (*before)->libraries;
    if (const absl::Status changed = change(&after); !changed.ok()) co_return ReplyOfRefusal(changed);
    const absl::StatusOr<bool> written = co_await WriteFunctions(call, before->get(), &after);
    if (!written.ok()) co_return std::string(written.status().message());
    if (*written) co_return reply;
  }
  co_return call->Fail(absl::UnavailableError("other clients keep changing the functions"));
}

Task<absl::StatusOr<NewLibraries>> ReadNewLibraries(DispatchCall* call, std::vector<std::string> texts) {
  NewLibraries libraries;
  LibraryReader reader(call->core().env);
  for (std::string& text : texts) {
    absl::StatusOr<FunctionLibrary> library = co_await reader.Read(text);
    if (!library.ok()) co_return library.status();
    libraries.push_back(std::make_shared<StoredLibrary>(StoredLibrary{std::move(text), *std::move(library)}));
  }
  co_return libraries;
}

// Returns true if the client is connected to the Redis Cluster port. Such a client sends each change of the functions
// to all nodes, so this node may find the change already made.
bool MayRepeat(const DispatchCall& call) { return call.slots() != nullptr; }

absl::Status AddNewLibraries(const NewLibraries& added, bool replaces, bool may_repeat, Libraries* libraries) {
  for (const std::shared_ptr<const StoredLibrary>& one : added) {
    const auto old = libraries->extract(one->library.name);
    if (!old.empty() && !replaces && !(may_repeat && old.mapped()->text == one->text)) {
      return absl::AlreadyExistsError(absl::StrCat("ERR Library '", one->library.name, "' already exists"));
    }
  }
  size_t bytes = 0;
  std::set<std::string> names;
  for (const auto& [name, other] : *libraries) {
    bytes += other->text.size();
    for (const LibraryFunction& function : other->library.functions) names.insert(absl::AsciiStrToLower(function.name));
  }
  for (const std::shared_ptr<const StoredLibrary>& one : added) {
    bytes += one->text.size();
    for (const LibraryFunction& function : one->library.functions) {
      if (names.insert(absl::AsciiStrToLower(function.name)).second) continue;
      return absl::AlreadyExistsError(absl::StrCat("ERR Function ", function.name, " already exists"));
    }
    (*libraries)[one->library.name] = one;
  }
  if (bytes <= kLibrariesBytesMax) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("ERR all libraries together may have ", kLibrariesBytesMax >> 20, " MiB: delete some"));
}

Task<std::string> LoadLibrary(DispatchCall* call, const CommandWords* words) {
  for (size_t at = 2; at + 1 < words->size(); ++at) {
    if (!IsWord((*words)[at], "replace"))
      co_return ErrorReply("ERR Unknown option given: " + (*words)[at].substr(0, 128));
  }
  std::vector<std::string> texts(1, words->back());
  const absl::StatusOr<NewLibraries> added = co_await ReadNewLibraries(call, std::move(texts));
  if (!added.ok()) co_return ReplyOfRefusal(added.status());
  std::string reply;
  ReplyWriter(call->protocol(), &reply).Bulk(added->front()->library.name);
  LibrariesChange change = std::bind_front(&AddNewLibraries, *added, /*replaces=*/words->size() > 3, MayRepeat(*call));
  co_return co_await ChangeLibraries(call, std::move(change), std::move(reply));
}

Task<std::string> RestoreLibraries(DispatchCall* call, const CommandWords* words) {
  if (words->size() > 4) co_return WrongSubcommand(*words);
  const std::string policy = words->size() == 4 ? absl::AsciiStrToLower(words->back()) : "append";
  if (policy != "append" && policy != "replace" && policy != "flush") {
    co_return ErrorReply("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
  }
  absl::StatusOr<std::vector<std::string>> texts = ReadFunctionPayload((*words)[2], kLibrariesBytesMax);
  if (!texts.ok()) co_return ReplyOfRefusal(texts.status());
  const absl::StatusOr<NewLibraries> added = co_await ReadNewLibraries(call, *std::move(texts));
  if (!added.ok()) co_return ReplyOfRefusal(added.status());
  LibrariesChange change = [&](Libraries* libraries) {
    if (policy == "flush") libraries->clear();
    return AddNewLibraries(*added, policy == "replace", MayRepeat(*call), libraries);
  };
  co_return co_await ChangeLibraries(call, std::move(change), "+OK\r\n");
}

Task<std::string> DeleteLibraries(DispatchCall* call, const CommandWords* words) {
  const bool all = IsWord((*words)[1], "flush");
  if (words->size() > 3) co_return WrongSubcommand(*words);
  if (all && words->size() == 3 && !IsWord(words->back(), "sync") && !IsWord(words->back(), "async")) {
    co_return ErrorReply("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  }
  LibrariesChange change = [all, words, may_repeat = MayRepeat(*call)](Libraries* libraries) {
    if (all) libraries->clear();
    if (all || libraries->erase(words->back()) > 0 || may_repeat) return absl::OkStatus();
    return absl::NotFoundError("ERR Library not found");
  };
  co_return co_await ChangeLibraries(call, std::move(change), "+OK\r\n");
}

void WriteLibrary(const StoredLibrary& stored, bool with_code, ReplyWriter& out) {
  out.Map(with_code ? 4 : 3);
  for (const std::string_view word : {"library_name", stored.library.name.c_str(), "engine", "LUA", "functions"})
    out.Bulk(word);
  out.Array(stored.library.functions.size());
  for (const LibraryFunction& function : stored.library.functions) {
    out.Map(3);
    for (const std::string_view word : {"name", function.name.c_str(), "description"}) out.Bulk(word);
    if (function.description.has_value()) {
      out.Bulk(*function.description);
    } else {
      out.Null();
    }
    out.Bulk("flags");
    out.Set(function.flags.size());
    for (const std::string_view flag : function.flags) out.Simple(flag);
  }
  if (!with_code) return;
  out.Bulk("library_code");
  out.Bulk(stored.text);
}

void ListLibraries(const CommandWords& words, const Libraries& libraries, ReplyWriter& out) {
  bool with_code = false;
  std::optional<std::string> pattern;
  for (size_t at = 2; at < words.size(); ++at) {
    if (!with_code && IsWord(words[at], "withcode")) {
      with_code = true;
    } else if (pattern.has_value() || !IsWord(words[at], "libraryname")) {
      return out.Error("ERR Unknown argument " + words[at].substr(0, 128));
    } else if (++at == words.size()) {
      return out.Error("ERR library name argument was not given");
    } else {
      pattern = absl::AsciiStrToLower(words[at]);
    }
  }
  if (!pattern.has_value()) pattern = "*";
  Glob glob(*pattern);
  std::vector<const StoredLibrary*> listed;
  for (const auto& [name, stored] : libraries) {
    if (glob.Matches(absl::AsciiStrToLower(name))) listed.push_back(stored.get());
  }
  out.Array(listed.size());
  for (const StoredLibrary* const stored : listed) WriteLibrary(*stored, with_code, out);
}

void CountLibraries(const Libraries& libraries, ReplyWriter& out) {
  int64_t functions = 0;
  for (const auto& [name, stored] : libraries) functions += std::ssize(stored->library.functions);
  out.Map(2);
  out.Bulk("running_script");
  out.Null();
  out.Bulk("engines");
  out.Map(1);
  out.Bulk("LUA");
  out.Map(2);
  out.Bulk("libraries_count");
  out.Integer(std::ssize(libraries));
  out.Bulk("functions_count");
  out.Integer(functions);
}

Task<std::string> ShowLibraries(DispatchCall* call, const CommandWords* words) {
  const absl::StatusOr<FunctionCatalogPtr> catalog = co_await ReadFunctions(call, Duration{0});
  if (!catalog.ok()) co_return std::string(catalog.status().message());
  const Libraries& libraries = (*catalog)->libraries;
  std::string reply;
  ReplyWriter out(call->protocol(), &reply);
  if (IsWord((*words)[1], "list")) {
    ListLibraries(*words, libraries, out);
  } else if (IsWord((*words)[1], "stats")) {
    CountLibraries(libraries, out);
  } else {
    std::vector<std::string_view> texts;
    for (const auto& [name, stored] : libraries) texts.emplace_back(stored->text);
    out.Bulk(FunctionPayloadOf(texts));
  }
  co_return reply;
}

}  // namespace

Task<std::string> RunFunctionCommand(DispatchCall* call, const CommandWords* words) {
  const std::string what = absl::AsciiStrToLower((*words)[1]);
  const bool has_argument = words->size() > 2;
  if (what == "load" || what == "restore" || what == "flush" || what == "delete") {
    const absl::Status allowed = call->rights().Check({"function", Role::kWrite, kFunctionBucket});
    if (!allowed.ok()) co_return call->Fail(allowed);
  }
  if (what == "load" && has_argument) co_return co_await LoadLibrary(call, words);
  if (what == "restore" && has_argument) co_return co_await RestoreLibraries(call, words);
  if (what == "flush" || (what == "delete" && has_argument)) co_return co_await DeleteLibraries(call, words);
  if (what == "list" || ((what == "stats" || what == "dump") && !has_argument))
    co_return co_await ShowLibraries(call, words);
  co_return WrongSubcommand(*words);
}

bool LacksLibrary(const CommandSpec& spec, const CommandWords& words) {
  return spec.Has(CommandSpec::kNeedsLibraries) && (spec.name == "function" || !IsResolvedFunction(words[1]));
}

Task<std::optional<std::string>> AddLibraries(DispatchCall* call, std::span<CommandWords> commands, size_t bytes_max) {
  FunctionCatalogPtr catalog;
  size_t bytes = 0;
  for (size_t i = 0; i < commands.size() && bytes <= bytes_max; ++i) {
    CommandWords& words = commands[i];
    const CommandSpec* const spec = words.empty() ? nullptr : FindKeyCommand(words[0]);
    if (spec == nullptr || !spec->Has(CommandSpec::kNeedsLibraries) || CheckWords(spec, words).has_value()) continue;
    if (spec->name == "function") break;
    if (!LacksLibrary(*spec, words)) continue;
    if (catalog == nullptr) {
      absl::StatusOr<FunctionCatalogPtr> read = co_await ReadFunctions(call, kFunctionsKeptFor);
      if (!read.ok()) co_return std::string(read.status().message());
      catalog = *std::move(read);
    }
    const auto [stored, function] = catalog->Find(words[1]);
    words[1] = function == nullptr ? ResolvedFunction("", "") : ResolvedFunction(function->name, stored->text);
    if (function != nullptr && function->only_reads()) words[0] = "fcall_ro";
    bytes += words[1].size();
  }
  co_return std::nullopt;
}

}  // namespace henge
