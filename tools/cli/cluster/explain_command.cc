// explain: shows where a key lies, and what each of its owners holds.
#include <CLI/App.hpp>
#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/model/messages/ballots.h"
#include "henge/admin.h"
#include "tools/cli/cluster/tablet_list.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr int kHlcLogicalBits = 16;

std::string ShortHex(uint64_t value) { return Hex(value).substr(0, 8); }

// store/lifetime/epoch, shortened: enough to tell the actors of one key apart.
std::string ActorText(uint64_t store, uint64_t lifetime, uint64_t epoch) {
  return absl::StrCat(ShortHex(store), "/", ShortHex(lifetime), "/", epoch);
}

std::string Ago(int64_t then_ms, int64_t now_ms) {
  if (then_ms <= 0) return "unknown";
  double seconds = static_cast<double>(now_ms - then_ms) / 1e3;
  return seconds >= 0 ? absl::StrCat(HumanDuration(seconds), " ago") : absl::StrCat("in ", HumanDuration(-seconds));
}

std::string Names(const ClusterState& state, const std::vector<uint32_t>& ids) {
  return absl::StrJoin(ids, ", ", [&](std::string* out, uint32_t id) { out->append(state.NameOf(MemberId(id))); });
}

void PrintVersion(std::ostream& out, const VersionView& version, int64_t now_ms, bool linearizable = false) {
  if (linearizable) {
    out << "    term " << TermOf(version.dot_counter).value();
    if (version.version != 0) out << (version.lock ? ", lock with token " : ", version ") << version.version;
    if (version.waiters != 0) out << ", " << version.waiters << " waiting";
  } else {
    out << "    dot " << ActorText(version.dot_store, version.dot_lifetime, version.dot_epoch) << ":"
        << version.dot_counter;
  }
  if (!version.coordinator.empty()) out << " by " << version.coordinator;
  if (version.tombstone)
    out << ", deleted";
  else
    out << ", value of " << version.value_bytes << " bytes, hash " << Hex(version.value_hash);
  out << ", written " << Ago(static_cast<int64_t>(version.hlc >> kHlcLogicalBits), now_ms);
  if (version.expires_at_ms != 0) {
    out << (version.expires_at_ms <= now_ms ? ", expired " : ", expires ") << Ago(version.expires_at_ms, now_ms);
  }
  out << '\n';
}

// The versions of a typed key mean nothing one by one.
void PrintTypedValue(std::ostream& out, const ReplicaView& replica, int64_t now_ms) {
  const std::string pages = absl::StrCat(replica.pages, replica.pages == 1 ? " page" : " pages");
  if (replica.type == "none") {
    out << "    deleted" << (replica.pages > 0 ? ", and kept until the sequencer has given up its " + pages : "")
        << '\n';
    return;
  }
  const bool is_string = replica.type == "string";
  const char* const member = replica.type == "hash" ? " field" : " member";
  out << "    " << replica.type;
  // The members of a stream are also its groups and their pending entries.
  if (replica.type != "stream") {
    out << " of " << replica.length << (is_string ? " byte" : member) << (replica.length == 1 ? "" : "s");
    if (replica.pages > 0 && !is_string) out << " in its head";
  }
  if (replica.pages > 0) out << ", with " << pages << (is_string ? " of a former collection" : "");
  if (replica.expires_at_ms != 0) {
    out << (replica.expires_at_ms <= now_ms ? ", expired " : ", expires ") << Ago(replica.expires_at_ms, now_ms);
  }
  out << '\n';
}

void PrintReplica(std::ostream& out, const ReplicaView& replica, int64_t now_ms, bool linearizable) {
  out << "replica " << replica.name << ": ";
  if (!replica.status.ok()) {
    out << "no answer: " << replica.status.message() << "\n";
    return;
  }
  if (!replica.found) {
    out << "no record\n";
    return;
  }
  out << replica.siblings.size() << (replica.siblings.size() == 1 ? " version" : " versions") << ", digest "
      << Hex(replica.digest) << ", " << replica.object_bytes << " bytes, changed "
      << Ago(static_cast<int64_t>(replica.written_at_ms), now_ms) << '\n';
  if (!replica.type.empty()) return PrintTypedValue(out, replica, now_ms);
  for (const VersionView& version : replica.siblings) PrintVersion(out, version, now_ms, linearizable);
  if (linearizable) return;
  out << "    context {";
  out << absl::StrJoin(replica.context, ", ", [](std::string* text, const ContextEntry& entry) {
    absl::StrAppend(text, ActorText(entry.store, entry.lifetime, entry.epoch), ":", entry.counter);
  });
  out << "}\n";
}

std::vector<const ReplicaView*> Answered(const Explanation& found) {
  std::vector<const ReplicaView*> answered;
  for (const ReplicaView& replica : found.replicas) {
    if (replica.status.ok()) answered.push_back(&replica);
  }
  return answered;
}

bool Differ(const std::vector<const ReplicaView*>& replicas) {
  return std::any_of(replicas.begin(), replicas.end(), [&](const ReplicaView* replica) {
    return replica->found != replicas[0]->found || replica->digest != replicas[0]->digest;
  });
}

// A replica without an answer is no difference.
std::string VerdictOf(const Explanation& found) {
  const std::vector<const ReplicaView*> answered = Answered(found);
  const size_t silent = found.replicas.size() - answered.size();
  if (answered.empty()) return "no replica answered";
  if (Differ(answered) && (found.linearizable || found.typed))
    return "the replicas differ: anti-entropy repairs those that are behind";
  if (Differ(answered)) return "the replicas differ: a read repairs those that are behind";
  if (silent == 0) return "the replicas are equal";
  return absl::StrCat(answered.size() == 1 ? "one replica answered" : "the replicas that answered are equal", "; ",
                      silent, " did not answer");
}

// Says why the record of a deleted or expired key is still there.
std::string ReapingText(const ReapingWaitView& wait) {
  if (wait.why != "next-round") return absl::StrCat("the key has no value, and its record stays for now: ", wait.text);
  const std::string when = HumanDuration(static_cast<double>(wait.next_round_ms) / 1e3);
  return absl::StrCat("the key has no value, and the next round of reaping erases its record: it begins in ", when);
}

void PrintForPeople(Context& context, const std::string& key, const Explanation& found, const ClusterState& state) {
  int64_t now_ms = absl::ToUnixMillis(absl::Now());
  std::ostream& out = context.out();
  out << "key              " << Escape(key) << '\n' << "bucket           " << context.flags().bucket << '\n';
  const TabletMap tablets = TabletsOfChosenBucket(context, state);
  if (tablets.is_ranged()) {
    out << "tablet           " << TabletOfKeyInWords(tablets, key) << TabletSizeInWords(context, state, found.partition)
        << '\n';
  }
  out << "partition        " << found.partition << ", segment " << found.segment << ", layout epoch "
      << found.layout_epoch << '\n'
      << "preference list  " << Names(state, found.owners) << '\n';
  if (found.term != 0)
    out << "sequencer        " << state.NameOf(MemberId(found.sequencer)) << ", term " << found.term << '\n';
  if (!found.fallbacks.empty() && !found.linearizable)
    out << "fallbacks        " << Names(state, found.fallbacks) << '\n';
  out << "answered by      " << state.NameOf(MemberId(found.answered_by)) << ", state version " << found.state_version
      << "\n\n";
  for (const ReplicaView& replica : found.replicas) PrintReplica(out, replica, now_ms, found.linearizable);
  for (const ReplicaView& hint : found.hints) {
    out << "hint at " << hint.name << ": " << hint.siblings.size()
        << (hint.siblings.size() == 1 ? " version" : " versions") << ", " << hint.object_bytes << " bytes, kept since "
        << Ago(static_cast<int64_t>(hint.written_at_ms), now_ms) << '\n';
    if (found.typed) {
      PrintTypedValue(out, hint, now_ms);
    } else {
      for (const VersionView& version : hint.siblings) PrintVersion(out, version, now_ms);
    }
  }
  out << '\n' << VerdictOf(found) << '\n';
  if (found.reaping.has_value()) out << ReapingText(*found.reaping) << '\n';
}

Json ReplicaJson(const ReplicaView& replica, bool linearizable = false) {
  Json json = {{"member", replica.member}, {"name", replica.name}, {"reachable", replica.status.ok()}};
  if (!replica.status.ok()) {
    json["error"] = std::string(replica.status.message());
    return json;
  }
  json["found"] = replica.found;
  if (!replica.type.empty()) {
    json.update({{"type", replica.type}, {"length", replica.length}, {"expires_at_ms", replica.expires_at_ms}});
    json["pages"] = replica.pages;
  }
  json["siblings"] = Json::array();
  for (const VersionView& version : replica.siblings) {
    json["siblings"].push_back({{"dot",
                                 {{"store", Hex(version.dot_store)},
                                  {"lifetime", Hex(version.dot_lifetime)},
                                  {"epoch", version.dot_epoch},
                                  {"counter", version.dot_counter}}},
                                {"coordinator", version.coordinator},
                                {"tombstone", version.tombstone},
                                {"value_bytes", version.value_bytes},
                                {"value_hash", Hex(version.value_hash)},
                                {"expires_at_ms", version.expires_at_ms},
                                {"written_at_ms", version.hlc >> kHlcLogicalBits},
                                {"hlc", version.hlc},
                                {"op_id", Hex(version.op_id_high) + Hex(version.op_id_low)}});
    if (linearizable)
      json["siblings"].back().update(
          {{"version", version.version}, {"lock", version.lock}, {"waiters", version.waiters}});
  }
  json["context"] = Json::array();
  for (const ContextEntry& entry : replica.context) {
    json["context"].push_back({{"store", Hex(entry.store)},
                               {"lifetime", Hex(entry.lifetime)},
                               {"epoch", entry.epoch},
                               {"counter", entry.counter}});
  }
  json["changed_at_ms"] = replica.written_at_ms;
  json["digest"] = Hex(replica.digest);
  json["object_bytes"] = replica.object_bytes;
  return json;
}

void PrintJson(Context& context, const std::string& key, const Explanation& found, const ClusterState& state) {
  Json json;
  SetBytes(json, "key", key);
  json["bucket"] = context.flags().bucket;
  AddTabletOfKeyToJson(TabletsOfChosenBucket(context, state), key, json);
  json["partition"] = found.partition;
  json["segment"] = found.segment;
  json["layout_epoch"] = found.layout_epoch;
  json["state_version"] = found.state_version;
  json["owners"] = Json::array();
  for (uint32_t id : found.owners) json["owners"].push_back(state.NameOf(MemberId(id)));
  json["fallbacks"] = Json::array();
  for (uint32_t id : found.fallbacks) json["fallbacks"].push_back(state.NameOf(MemberId(id)));
  if (found.term != 0) json["sequencer"] = state.NameOf(MemberId(found.sequencer));
  if (found.linearizable || found.typed) json["term"] = found.term;
  json["answered_by"] = state.NameOf(MemberId(found.answered_by));
  // null: those that answered are equal, the others are unknown
  const std::vector<const ReplicaView*> answered = Answered(found);
  const bool all_answered = answered.size() == found.replicas.size();
  json["replicas_equal"] = Differ(answered) ? Json(false) : all_answered ? Json(true) : Json(nullptr);
  json["replicas_answered"] = answered.size();
  json["replicas"] = Json::array();
  for (const ReplicaView& replica : found.replicas)
    json["replicas"].push_back(ReplicaJson(replica, found.linearizable));
  json["hints"] = Json::array();
  for (const ReplicaView& hint : found.hints) json["hints"].push_back(ReplicaJson(hint));
  json["reaping"] = Json(nullptr);  // the key has a value, or no record is left
  if (found.reaping.has_value()) {
    json["reaping"] = ReapingWaitJson(*found.reaping);
    json["reaping"].erase("partitions");
    json["reaping"]["next_round_ms"] = found.reaping->next_round_ms;
  }
  context.out() << PrettyJson(json) << '\n';
}

ExitCode Explain(Context& context, const std::string& key) {
  auto ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  auto found = ExplainKey(context.flags().endpoints, context.flags().bucket, key, context.ForAdmin());
  if (!found.ok()) return context.Fail(found.status());
  if (context.output() == Output::kJson)
    PrintJson(context, key, *found, ring->state());
  else
    PrintForPeople(context, key, *found, ring->state());
  return ExitCode::kOk;
}

}  // namespace

void DeclareExplainCommand(CLI::App& app, Action& chosen) {
  auto key = std::make_shared<std::string>();
  CLI::App* command = app.add_subcommand("explain", "Show a key's placement, and each replica's record of it");
  command->add_option("KEY", *key, "The key")->required();
  command->callback([&chosen, key] { chosen = [key](Context& context) { return Explain(context, *key); }; });
}

}  // namespace henge::cli
