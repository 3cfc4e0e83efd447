#include "tools/cli/autoscale/autoscale_state.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

using autoscale::Journal;
using Stage = autoscale::Change::Stage;

constexpr int kStateFormat = 1;
constexpr const char* kStages[] = {"chosen", "planned", "moving", "called", "returning"};  // as Stage

MonotonicTime SteadyTime() { return MonotonicTime(std::chrono::steady_clock::now().time_since_epoch()); }

int64_t UnixTime() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

// The steady clock starts anew with the machine, so the file holds the wall clock's time.
int64_t ToUnix(MonotonicTime time) {
  return UnixTime() - std::chrono::duration_cast<std::chrono::milliseconds>(SteadyTime() - time).count();
}
MonotonicTime FromUnix(int64_t unix_ms) {
  return SteadyTime() - std::chrono::milliseconds(std::max<int64_t>(0, UnixTime() - unix_ms));
}

Json JsonOf(const autoscale::Change& change) {
  Json json = {{"action", change.grows ? "add" : "remove"},
               {"stage", kStages[static_cast<size_t>(change.stage)]},
               {"node", change.node},
               {"address", change.address},
               {"store", Hex(change.store)},
               {"others", change.others},
               {"settings", change.settings}};
  if (change.requests) json["requests"] = *change.requests;
  return json;
}

// None for anything that JsonOf doesn't write.
std::optional<autoscale::Change> ChangeOf(const Json& json) {
  const auto text = [&json](const char* name) {
    const auto field = json.find(name);
    return field != json.end() && field->is_string() ? field->get<std::string>() : std::string();
  };
  const auto* const stage = std::find(std::begin(kStages), std::end(kStages), text("stage"));
  const Json others = json.value("others", Json());
  const bool good = stage != std::end(kStages) && !text("node").empty() && others.is_array() &&
                    std::all_of(others.begin(), others.end(), [](const Json& name) { return name.is_string(); });
  if (!good) return std::nullopt;
  const Json requests = json.value("requests", Json());
  return autoscale::Change{.grows = text("action") == "add",
                           .stage = static_cast<Stage>(stage - std::begin(kStages)),
                           .node = text("node"),
                           .address = text("address"),
                           .store = std::strtoull(text("store").c_str(), nullptr, 16),
                           .others = others.get<std::vector<std::string>>(),
                           .requests = requests.is_number() ? std::optional(requests.get<double>()) : std::nullopt,
                           .settings = text("settings")};
}

// None for a file that Write has not written.
std::optional<Journal> JournalOf(const Json& json) {
  const bool good = json.is_object() && json.value("henge_autoscale", Json()) == kStateFormat &&
                    json.value("cluster", Json()).is_string() && json.value("stopped", Json()).is_string() &&
                    json.value("state_version", Json()).is_number_unsigned();
  if (!good) return std::nullopt;
  Journal journal{.stopped = json["stopped"].get<std::string>(), .version = json["state_version"].get<uint64_t>()};
  if (const Json changed = json.value("changed_ms", Json()); changed.is_number_integer()) {
    journal.changed = FromUnix(changed.get<int64_t>());
  }
  if (const Json slow = json.value("slow", Json()); slow.is_object()) {
    if (!slow.value("nodes", Json()).is_number() || !slow.value("requests", Json()).is_number()) return std::nullopt;
    journal.slow = {slow["nodes"].get<uint32_t>(), slow["requests"].get<double>()};
  }
  if (const Json newest = json.value("newest_member", Json()); newest.is_number_unsigned()) {
    journal.newest = newest.get<uint32_t>();
  }
  journal.returned = json.value("returned", Json()) == true;
  if (const Json claim = json.value("claim", Json()); claim.is_string()) journal.claim = claim.get<std::string>();
  const Json settled = json.value("settled", Json::object());
  if (!settled.is_object()) return std::nullopt;
  for (const auto& [name, one] : settled.items()) {
    if (!one.is_object() || !one.value("weight", Json()).is_number() || !one.value("zone", Json()).is_string()) {
      return std::nullopt;
    }
    journal.settled[name] = {one["weight"].get<uint32_t>(), one["zone"].get<std::string>()};
  }
  if (!json.contains("change")) return journal;
  journal.change = json["change"].is_object() ? ChangeOf(json["change"]) : std::nullopt;
  return journal.change ? std::optional(journal) : std::nullopt;
}

}  // namespace

AutoscaleState::~AutoscaleState() {
  if (lock_ >= 0) close(lock_);
}

absl::Status AutoscaleState::Lock() {
  // The state file itself is replaced each time.
  const std::string path = path_ + ".lock";
  lock_ = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (lock_ < 0) return FileError("write", path);
  if (flock(lock_, LOCK_EX | LOCK_NB) == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("another autoscaler runs with the state file ", path_, ": a cluster needs only one"));
}

absl::StatusOr<Journal> AutoscaleState::Read(uint64_t cluster) {
  cluster_ = cluster;
  errno = 0;
  std::ifstream file(path_, std::ios::binary);
  if (!file && errno == ENOENT) return Journal();
  if (!file) return FileError("read the state file", path_);
  std::ostringstream text;  // empty if `path_` is a folder, where an iterator would throw
  text << file.rdbuf();
  const Json json = Json::parse(text.str(), nullptr, /*allow_exceptions=*/false);
  const std::optional<Journal> journal = JournalOf(json);
  if (!journal) {
    return absl::FailedPreconditionError(absl::StrCat(
        path_, " is not a state file of this version: name another, or remove it if no change is under way"));
  }
  const uint64_t theirs = std::strtoull(json["cluster"].get<std::string>().c_str(), nullptr, 16);
  if (cluster != 0 && theirs != cluster) {
    return absl::FailedPreconditionError(absl::StrCat("the state file ", path_, " belongs to cluster ", Hex(theirs),
                                                      ", and this is ", Hex(cluster), ": name another file"));
  }
  cluster_ = theirs;
  return *journal;
}

absl::Status AutoscaleState::Write(const Journal& journal) const {
  Json json = {{"henge_autoscale", kStateFormat},
               {"cluster", Hex(cluster_)},
               {"stopped", journal.stopped},
               {"state_version", journal.version}};
  if (journal.changed) json["changed_ms"] = ToUnix(*journal.changed);
  if (journal.slow) json["slow"] = {{"nodes", journal.slow->nodes}, {"requests", journal.slow->requests}};
  if (journal.newest) json["newest_member"] = *journal.newest;
  if (journal.returned) json["returned"] = true;
  if (!journal.claim.empty()) json["claim"] = journal.claim;
  for (const auto& [name, one] : journal.settled) json["settled"][name] = {{"weight", one.weight}, {"zone", one.zone}};
  if (journal.change) json["change"] = JsonOf(*journal.change);
  struct stat before {};
  const bool replaces = stat(path_.c_str(), &before) == 0;
  HENGE_RETURN_IF_ERROR(WriteWholeFile(path_, PrettyJson(std::move(json)) + '\n'));
  // An operator may clear the stop as root; the autoscaler still has to read the file.
  const bool foreign = replaces && before.st_uid != geteuid();
  if (foreign && chown(path_.c_str(), before.st_uid, before.st_gid) != 0) return FileError("give back", path_);
  return absl::OkStatus();
}

}  // namespace henge::cli
