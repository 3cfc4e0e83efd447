#include "coordinator/channels/roster_keeper.h"

#include <utility>

namespace henge {

RosterKeeper::RosterKeeper(Host host, ChannelHub& hub, Executor& loop)
    : host_(std::move(host)), hub_(hub), loop_(loop) {
  hub_.ServeRosters([this](const std::string& question) { return Answer(question); });
}

void RosterKeeper::Restore(const std::string& saved) {
  const RosterNote note = RosterNote::Decode(saved).value_or(RosterNote{});
  if (!note.roster.has_value()) return;
  roster_ = *note.roster;
  stamp_ = note.stamp;
}

void RosterKeeper::Read(const std::set<MemberId>& members, ChannelHub::Done<Census> done) {
  Exchange(Note(/*with_roster=*/false), members, std::move(done));
}

void RosterKeeper::Write(SlotRoster roster, const std::set<MemberId>& members, ChannelHub::Done<Census> done) {
  // The version rises by the number of reachable members. This change therefore beats a concurrent change by a member
  // that is cut off and reaches fewer members.
  Adopt({.stamp = {stamp_.version + members.size(), host_.run}, .roster = std::move(roster)});
  Exchange(Note(/*with_roster=*/true), members, std::move(done));
}

std::string RosterKeeper::Note(bool with_roster) const {
  RosterNote note{.run = host_.run, .has_clients = host_.has_clients(), .stamp = stamp_};
  if (with_roster) note.roster = roster_;
  return note.Encode();
}

std::string RosterKeeper::Answer(const std::string& question) {
  const absl::StatusOr<RosterNote> theirs = RosterNote::Decode(question);
  if (!theirs.ok()) return "";
  Adopt(*theirs);
  return Note(/*with_roster=*/theirs->stamp < stamp_);
}

void RosterKeeper::Adopt(const RosterNote& note) {
  if (!note.roster.has_value() || note.stamp <= stamp_) return;
  roster_ = *note.roster;
  stamp_ = note.stamp;
  host_.on_change();
}

void RosterKeeper::Exchange(std::string note, const std::set<MemberId>& members, ChannelHub::Done<Census> done) {
  auto conclude = [this, members, done = std::move(done)](const std::map<MemberId, std::string>& answers) mutable {
    Census census;
    for (const auto& [member, answer] : answers) {
      const absl::StatusOr<RosterNote> theirs = RosterNote::Decode(answer);
      if (!theirs.ok() || !members.contains(member)) continue;
      Adopt(*theirs);
      census.runs.emplace(member, theirs->run);
      if (member != host_.self && theirs->has_clients) census.others_have_clients = true;
    }
    // `done` is posted to the loop because it may call the hub, which the hub's callbacks must not do.
    loop_.Post([census = std::move(census), done = std::move(done)]() mutable { done(std::move(census)); });
  };
  hub_.AskRosters(std::move(note), members, std::move(conclude));
}

}  // namespace henge
