#include "node/shards/first_start.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/byte_codec.h"
#include "core/base/status_macros.h"
#include "node/shards/identity.h"

namespace henge {
namespace {

constexpr std::string_view kFirstStartNote = "first-start";
constexpr uint8_t kFirstStartFormat = 1;
constexpr size_t kMemberBytesMin = 8;

std::string EncodeFirstStart(const FirstStart& start) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kFirstStartFormat);
  out.String(start.token);
  out.Varint(start.replicas);
  out.Varint(start.members.size());
  for (const InitialMember& member : start.members) {
    out.String(member.name);
    out.String(member.client_address);
    out.String(member.peer_address);
    out.String(member.zone);
    out.Fixed32(member.weight);
  }
  return bytes;
}

// Nothing for a store without the note, and for a note that this version can't read: the cluster id is checked anyway.
absl::StatusOr<std::optional<FirstStart>> ReadFirstStart(MetaStore& store) {
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, store.ReadMeta(kFirstStartNote));
  if (!bytes.has_value()) return std::nullopt;
  ByteReader in(*bytes);
  if (in.Byte() != kFirstStartFormat) return std::nullopt;
  FirstStart start;
  start.token = std::string(in.String());
  start.replicas = static_cast<uint32_t>(in.Varint());
  start.members.resize(in.Count(kMemberBytesMin));
  for (InitialMember& member : start.members) {
    member.name = std::string(in.String());
    member.client_address = std::string(in.String());
    member.peer_address = std::string(in.String());
    member.zone = std::string(in.String());
    member.weight = in.Fixed32();
  }
  if (!in.AtEnd()) return std::nullopt;
  return start;
}

std::string OrNone(const std::string& text) { return text.empty() ? "not set" : text; }

const InitialMember* FindNamed(const std::vector<InitialMember>& members, const std::string& name) {
  const auto found =
      std::find_if(members.begin(), members.end(), [&name](const InitialMember& m) { return m.name == name; });
  return found == members.end() ? nullptr : &*found;
}

std::string NamesOfMembers(std::vector<InitialMember> members) {
  std::sort(members.begin(), members.end(),
            [](const InitialMember& a, const InitialMember& b) { return a.name < b.name; });
  return absl::StrJoin(members, ", ", [](std::string* out, const InitialMember& m) { out->append(m.name); });
}

void AddMemberDifferences(const InitialMember& known, const InitialMember& configured, std::vector<std::string>* out) {
  const auto compare = [&](const char* what, const std::string& before, const std::string& now) {
    if (before == now) return;
    out->push_back(
        absl::StrCat("the ", what, " of ", known.name, " is ", OrNone(now), ", and ", OrNone(before), " in the data"));
  };
  compare("zone", known.zone, configured.zone);
  compare("weight", absl::StrCat(known.weight), absl::StrCat(configured.weight));
}

// How an operator gets the zones and weights that `configured` asks for; empty if they are those of the first start.
std::string AdviceOnPlacement(const FirstStart& known, const FirstStart& configured) {
  std::vector<std::string> commands;
  for (const InitialMember& member : known.members) {
    const InitialMember* const now = FindNamed(configured.members, member.name);
    if (now == nullptr) return "";
    if (now->zone != member.zone) {
      commands.push_back(
          absl::StrCat("'henge cluster zone ", member.name, " ", now->zone.empty() ? "\"\"" : now->zone, "'"));
    }
    if (now->weight != member.weight) {
      commands.push_back(absl::StrCat("'henge cluster weight ", member.name, " ", now->weight, "'"));
    }
  }
  if (commands.empty()) return "";
  return absl::StrCat(
      ". initial_cluster keeps the zones of the first start for good. To change a running cluster, use ",
      absl::StrJoin(commands, " and "), ", then plan and commit");
}

}  // namespace

std::string DifferenceFrom(const FirstStart& known, const FirstStart& configured) {
  std::vector<std::string> found;
  const std::string members_then = NamesOfMembers(known.members);
  const std::string members_now = NamesOfMembers(configured.members);
  if (members_then != members_now) {
    found.push_back(absl::StrCat("the members are ", members_now, ", and ", members_then, " in the data"));
  }
  for (const InitialMember& member : known.members) {
    const InitialMember* const now = FindNamed(configured.members, member.name);
    // A single node has no addresses here: beside another member list they say nothing.
    if (now != nullptr && members_then == members_now) AddMemberDifferences(member, *now, &found);
  }
  // A token that isn't set is drawn. It explains the difference only if nothing else does.
  if (known.token != configured.token && (!configured.token.empty() || found.empty())) {
    // Never shown: a stranger with the token could pass for a founder of this cluster.
    found.push_back(configured.token.empty() ? "cluster_token is not set, and the data has one"
                                             : "cluster_token is another one than in the data");
  }
  return absl::StrJoin(found, "; ");
}

absl::Status CheckFirstStart(MetaStore& store, Random& random, FirstStart* configured) {
  HENGE_ASSIGN_OR_RETURN(const std::optional<FirstStart> known, ReadFirstStart(store));
  if (configured->token.empty()) {
    HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> drawn, store.ReadMeta(kSingleTokenNote));
    // A store that knows its first start and has no such token was given one.
    if (drawn.has_value() || !known.has_value()) {
      HENGE_ASSIGN_OR_RETURN(configured->token, LoadOrDrawToken(store, random));
    }
  }
  const std::string difference = known.has_value() ? DifferenceFrom(*known, *configured) : "";
  if (difference.empty()) {
    // The cluster id is a hash of the first addresses, and of the first N.
    if (known.has_value()) {
      configured->members = known->members;
      configured->replicas = known->replicas;
    }
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the data directory belongs to the cluster of ", NamesOfMembers(known->members),
      ", nothing was changed. The configuration describes another one: ", difference,
      ". Give the settings of the first start, or another data directory", AdviceOnPlacement(*known, *configured)));
}

absl::Status KeepFirstStart(MetaStore& store, const FirstStart& configured) {
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> kept, store.ReadMeta(kFirstStartNote));
  return kept.has_value() ? absl::OkStatus() : store.WriteMeta(kFirstStartNote, EncodeFirstStart(configured));
}

}  // namespace henge
