#include "membership/topology/move_report.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "core/base/byte_codec.h"
#include "core/base/fields.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

constexpr size_t kSetBytes = kPartitionCount / 8;

void WriteSet(const PartitionSet& set, ByteWriter* out) {
  for (size_t byte = 0; byte < kSetBytes; ++byte) {
    uint8_t bits = 0;
    for (size_t bit = 0; bit < 8; ++bit) bits |= static_cast<uint8_t>(set[byte * 8 + bit] ? 1u << bit : 0u);
    out->Byte(bits);
  }
}

PartitionSet ReadSet(ByteReader* in) {
  PartitionSet set;
  const std::string_view bytes = in->Raw(kSetBytes);
  for (size_t p = 0; in->ok() && p < kPartitionCount; ++p) {
    set[p] = (static_cast<uint8_t>(bytes[p / 8]) >> p % 8 & 1) != 0;
  }
  return set;
}

ReportFn ReportsOn(const MoveReports& reports, PartitionId partition) {
  return [&reports, partition](MemberId member) -> std::optional<HolderReport> {
    const auto found = reports.find(member);
    if (found == reports.end()) return std::nullopt;
    return found->second.Of(partition);
  };
}

// As LayoutOf(), which would have to look for the move.
PartitionLayout LayoutWith(const ClusterState& state, PartitionId partition, const PartitionMove& move) {
  return {.owners = state.owners[partition.value()], .epoch = state.epochs[partition.value()], .move = move};
}

// The members that get a copy by the move.
PreferenceList NewMembers(const ClusterState& state, PartitionId partition, const PartitionMove& move) {
  const PreferenceList& owners = state.owners[partition.value()];
  const bool switched = move.step >= MoveStep::kSwitched;
  const PreferenceList& former = switched ? move.others : owners;
  PreferenceList members = switched ? owners : move.others;
  EraseIf(&members, [&former](MemberId member) { return IsListed(former, member); });
  return members;
}

// The owners that stay report such a partition as partial although they have lost nothing (P58).
bool IsGathered(const ClusterState& state, PartitionId partition) {
  const auto move = state.moves.find(partition);
  return move != state.moves.end() && move->second.Gathers(state.ReplicasOf(partition));
}

std::vector<MemberId> WithoutRoom(const MoveReports& reports) {
  std::vector<MemberId> members;
  for (const auto& [member, report] : reports) {
    if (report.full) members.push_back(member);
  }
  return members;
}

// Of `full`, the members to which the move still has to copy.
PreferenceList AwaitedRoom(const ClusterState& state, PartitionId partition, const PartitionMove& move,
                           const MoveReports& reports, const std::vector<MemberId>& full) {
  if (full.empty() || move.step >= MoveStep::kSwitched) return {};
  PreferenceList members = NewMembers(state, partition, move);
  EraseIf(&members, [&](MemberId member) {
    const bool whole =
        move.step == MoveStep::kCopying && reports.contains(member) && !reports.at(member).partial[partition.value()];
    return whole || !IsListed(full, member);
  });
  return members;
}

// Whether a member of `full` may hold the move up. In the last step the former members send their records to the
// owners. A disk that is full, not only nearly so, doesn't take those that it lacks.
bool MayWaitForRoom(const ClusterState& state, PartitionId partition, const PartitionMove& move,
                    const MoveReports& reports, const std::vector<MemberId>& full) {
  if (move.step != MoveStep::kClosing) return !AwaitedRoom(state, partition, move, reports, full).empty();
  const PreferenceList& owners = state.owners[partition.value()];
  return std::any_of(owners.begin(), owners.end(), [&full](MemberId owner) { return IsListed(full, owner); });
}

// The owners that can't take the last records of the former members, if these still have any.
PreferenceList AwaitedForLastRecords(const PreferenceList& owners, const std::vector<MoveWaitFor>& waits,
                                     const MoveReports& reports) {
  const bool any_left =
      std::any_of(waits.begin(), waits.end(), [](const MoveWaitFor& wait) { return wait.what == MoveWait::kGivingUp; });
  if (!any_left) return {};
  PreferenceList members = owners;
  EraseIf(&members, [&reports](MemberId owner) {
    const auto report = reports.find(owner);
    return report == reports.end() || !report->second.takes_nothing;
  });
  return members;
}

// MoveProgress::copies_left.
uint32_t CountCopiesLeft(const ClusterState& state, const MoveReports& reports) {
  struct Copies {
    uint32_t begun = 0;
    uint32_t whole = 0;
  };
  uint32_t left = 0;
  std::map<MemberId, Copies> of_members;
  for (const auto& [partition, move] : state.moves) {
    if (move.step >= MoveStep::kSwitched) continue;
    for (MemberId member : NewMembers(state, partition, move)) {
      if (move.step == MoveStep::kPlanned) {
        ++left;
        continue;
      }
      const auto report = reports.find(member);
      const bool whole = move.step == MoveStep::kCopying && report != reports.end() &&
                         report->second.settled.value() >= state.epochs[partition.value()].value() &&
                         !report->second.partial[partition.value()];
      Copies& copies = of_members[member];
      ++copies.begun;
      copies.whole += whole ? 1 : 0;
    }
  }
  for (const auto& [member, copies] : of_members) {
    // The report may be older or newer than `state`.
    const auto report = reports.find(member);
    const uint32_t copied = report == reports.end() ? 0 : report->second.copied;
    left += copies.begun - std::min(copies.begun, std::max(copies.whole, copied));
  }
  return left;
}

bool TellsOfCopies(const MoveReport& report) {
  return report.copied > 0 || report.takes_nothing || !report.space.together.empty();
}

}  // namespace

std::string MoveAsk::Encode() const { return EncodeMessage(kMoveMessageVersion, *this); }

absl::StatusOr<MoveAsk> MoveAsk::Decode(std::string_view bytes) {
  return DecodeMessage<MoveAsk>(bytes, kMoveMessageVersion, "a message about moves");
}

HolderReport MoveReport::Of(PartitionId partition) const {
  return {.settled = settled, .whole = !partial[partition.value()], .empty = !left[partition.value()]};
}

std::string MoveReport::Encode() const {
  const bool of_copies = TellsOfCopies(*this);
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(of_copies ? kCopyReportVersion : kMoveMessageVersion);
  out.Varint(settled.value());
  WriteSet(partial, &out);
  WriteSet(left, &out);
  out.Byte(keeps ? 1 : 0);
  out.Byte(full ? 1 : 0);
  out.Fixed64(space.data_bytes);
  out.Fixed64(space.room_bytes);
  if (of_copies) {
    out.Varint(copied);
    out.Byte(takes_nothing ? 1 : 0);
  }
  for (const auto& [partition, of_partition] : space.together) {
    out.Varint(partition.value());
    out.Varint(of_partition);
  }
  return bytes;
}

absl::StatusOr<MoveReport> MoveReport::Decode(std::string_view bytes) {
  const bool of_copies = !bytes.starts_with(static_cast<char>(kMoveMessageVersion));
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(
      ReadMessageVersion(in, of_copies ? kCopyReportVersion : kMoveMessageVersion, "a message about moves"));
  MoveReport report;
  report.settled = StateVersion(in.Varint());
  report.partial = ReadSet(&in);
  report.left = ReadSet(&in);
  const uint8_t keeps = in.Byte();
  report.keeps = keeps != 0;
  const uint8_t full = in.Byte();
  report.full = full != 0;
  report.space.data_bytes = in.Fixed64();
  report.space.room_bytes = in.Fixed64();
  if (of_copies) report.copied = static_cast<uint32_t>(in.VarintUpTo(kPartitionCount));
  const uint8_t takes_nothing = of_copies ? in.Byte() : 0;
  report.takes_nothing = takes_nothing != 0;
  std::map<PartitionId, uint64_t>& together = report.space.together;
  while (in.ok() && in.remaining() > 0) {
    const PartitionId partition(static_cast<uint16_t>(in.VarintUpTo(kPartitionCount - 1)));
    if (!together.empty() && partition <= together.rbegin()->first) in.Fail();
    together[partition] = in.Varint();
  }
  const bool canonical = keeps <= 1 && full <= 1 && takes_nothing <= 1 && of_copies == TellsOfCopies(report);
  if (in.AtEnd() && canonical) return report;
  return absl::InvalidArgumentError("a report about moves that is truncated or corrupt");
}

NextSteps NextStepsOf(const ClusterState& state, const MoveReports& reports, size_t under_way_max) {
  NextSteps next;
  size_t under_way = 0;
  const std::vector<MemberId> full = WithoutRoom(reports);
  for (const auto& [partition, move] : state.moves) {
    if (move.paused || move.step == MoveStep::kPlanned) continue;
    const std::vector<MoveWaitFor> waits = WaitsOf(LayoutWith(state, partition, move), ReportsOn(reports, partition));
    if (waits.empty()) next.ready.push_back({partition, state.epochs[partition.value()], move.step});
    const bool held_up =
        std::any_of(waits.begin(), waits.end(), [](const MoveWaitFor& wait) { return wait.what == MoveWait::kSilent; });
    if (held_up || MayWaitForRoom(state, partition, move, reports, full)) continue;
    ++under_way;
    next.waiting += waits.empty() ? 0 : 1;
  }
  for (const auto& [partition, move] : state.moves) {
    if (under_way >= under_way_max) break;
    if (move.paused || move.step != MoveStep::kPlanned) continue;
    if (!WaitsOf(LayoutWith(state, partition, move), ReportsOn(reports, partition)).empty()) continue;
    if (MayWaitForRoom(state, partition, move, reports, full)) continue;
    next.ready.push_back({partition, state.epochs[partition.value()], move.step});
    ++under_way;
  }
  return next;
}

Spaces SpacesOf(const ClusterState& state, const MoveReports& reports) {
  Spaces spaces;
  for (const auto& [member, report] : reports) {
    MemberSpace& space = spaces[member] = report.space;
    for (size_t p = 0; p < state.owners.size() && !space.rebuilds; ++p) {
      const PartitionId partition(static_cast<uint16_t>(p));
      space.rebuilds = report.partial[p] && IsListed(state.owners[p], member) && !IsGathered(state, partition);
    }
  }
  return spaces;
}

Departures DeparturesOf(const ClusterState& state, const MoveReports& reports, const std::set<MemberId>& stopped) {
  Departures departures;
  const auto stored = [&](const Member& member) {
    const auto report = reports.find(member.id);
    return member.status == MemberStatus::kRemoved ||
           (report != reports.end() && report->second.settled >= state.version);
  };
  const bool all_know = std::all_of(state.members.begin(), state.members.end(), stored);
  for (const Member& member : state.members) {
    const auto report = reports.find(member.id);
    if (report == reports.end()) {
      const bool forget = member.status == MemberStatus::kRemoved && all_know && stopped.contains(member.id);
      if (forget) departures.to_forget.push_back(member.id);
      continue;
    }
    if (report->second.keeps) continue;
    // It has to know the state, too. Then it takes no more hints, and nobody has to tell it anything any more.
    if (report->second.settled < state.version) continue;
    if (member.status == MemberStatus::kRemoved && all_know) departures.to_forget.push_back(member.id);
    if (member.status == MemberStatus::kLeaving && OwnsNothing(state, member.id)) {
      departures.to_remove.push_back(member.id);
    }
  }
  return departures;
}

bool GoesOn(const ClusterState& state) {
  return !state.moves.empty() || std::any_of(state.members.begin(), state.members.end(), [&state](const Member& m) {
    return m.status == MemberStatus::kRemoved || (m.status == MemberStatus::kLeaving && OwnsNothing(state, m.id));
  });
}

uint32_t CountCopies(const ClusterState& state) {
  size_t copies = 0;
  for (const auto& [partition, move] : state.moves) copies += NewMembers(state, partition, move).size();
  return static_cast<uint32_t>(copies);
}

MoveProgress ProgressOf(const ClusterState& state, const MoveReports& reports) {
  MoveProgress progress;
  progress.spaces = SpacesOf(state, reports);
  progress.copy_bytes = CopyBytes(state, progress.spaces);
  progress.copies_left = CountCopiesLeft(state, reports);
  std::map<std::pair<MemberId, MoveWait>, uint32_t> waits;
  const std::vector<MemberId> full = WithoutRoom(reports);
  const bool all_answer = std::all_of(state.members.begin(), state.members.end(),
                                      [&reports](const Member& member) { return reports.contains(member.id); });
  for (const Member& member : state.members) {
    if (reports.contains(member.id)) continue;
    if (member.status == MemberStatus::kRemoved) waits[{member.id, MoveWait::kStopped}];
    // It may still have hints for others, so it stays a member until it answers.
    if (member.status == MemberStatus::kLeaving && OwnsNothing(state, member.id)) {
      waits[{member.id, MoveWait::kSilent}];
    }
  }
  for (const auto& [partition, move] : state.moves) {
    uint32_t& count = move.step == MoveStep::kPlanned   ? progress.planned
                      : move.step < MoveStep::kSwitched ? progress.copying
                                                        : progress.ending;
    ++count;
    progress.paused += move.paused ? 1 : 0;
    if (move.paused) continue;
    const PreferenceList no_room = AwaitedRoom(state, partition, move, reports, full);
    for (MemberId member : no_room) ++waits[{member, MoveWait::kNoRoom}];
    // Besides room, a planned move waits for silent members only.
    if (all_answer && move.step == MoveStep::kPlanned) continue;
    const std::vector<MoveWaitFor> of_step = WaitsOf(LayoutWith(state, partition, move), ReportsOn(reports, partition));
    const PreferenceList too_full = AwaitedForLastRecords(state.owners[partition.value()], of_step, reports);
    for (MemberId owner : too_full) ++waits[{owner, MoveWait::kNoRoom}];
    for (const MoveWaitFor& wait : of_step) {
      const bool for_room = wait.what == MoveWait::kGivingUp ? !too_full.empty() : IsListed(no_room, wait.member);
      if (!for_room) ++waits[{wait.member, wait.what}];
    }
  }
  for (const auto& [wait, partitions] : waits) progress.waits.push_back({wait.first, wait.second, partitions});
  return progress;
}

}  // namespace henge
