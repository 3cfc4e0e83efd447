#include "coordinator/channels/sentinel_board.h"

#include <algorithm>
#include <utility>

#include "core/model/ring/databases.h"

namespace henge {
namespace {

SentinelNote SentinelNoteOrEmpty(const std::string& bytes) {
  return DecodeMessage<SentinelNote>(bytes, "a sentinel's note").value_or(SentinelNote{});
}

// The sequencer of database 0 saves its clients a hop. `serving` is not empty.
MemberId BestSentinelMaster(const Ring& ring, const std::map<MemberId, std::string>& serving) {
  const Bucket* const first = FindDatabase(ring.state(), 0);
  const PartitionId home =
      first != nullptr ? first->tablets.PartitionOfSlot(0) : HomeOfBucket(DatabaseName(ring.state(), 0));
  for (const MemberId owner : ring.Owners(home)) {
    if (serving.contains(owner)) return owner;
  }
  return serving.begin()->first;
}

}  // namespace

SentinelBoard::SentinelBoard(Host host, ChannelHub& hub, Executor& loop)
    : host_(std::move(host)), hub_(hub), loop_(loop) {
  hub_.ServeSentinels([this](const std::string& question) { return Answer(question); });
}

SentinelNote SentinelBoard::OwnNote() const {
  const bool follows =
      master_.epoch > 0 && master_.member != host_.self && host_.ring()->state().FindMember(master_.member) != nullptr;
  return {master_, follows && host_.reaches(master_.member), host_.address, host_.serves()};
}

std::string SentinelBoard::Answer(const std::string& question) {
  const SentinelNote theirs = SentinelNoteOrEmpty(question);
  master_ = std::max(master_, theirs.master);
  const SentinelNote own = OwnNote();
  host_.on_question(own.reaches_master, theirs.reader);
  return EncodeMessage(own);
}

void SentinelBoard::Exchange(std::string reader, ChannelHub::Done<Notes> done) {
  // By way of the loop, since the hub's callbacks must not call it.
  auto finish = [this, done = std::move(done)](Notes notes) mutable {
    for (const auto& [member, note] : notes) master_ = std::max(master_, note.master);
    notes[host_.self] = OwnNote();
    loop_.Post([notes = std::move(notes), done = std::move(done)]() mutable { done(std::move(notes)); });
  };
  if (host_.ring()->state().level < kLevelOfTablets) {
    return hub_.FindAddresses([finish = std::move(finish)](const RespAddresses& addresses) mutable {
      Notes notes;
      for (const auto& [member, endpoint] : addresses) notes[member] = {.address = endpoint.plain, .serves = true};
      finish(std::move(notes));
    });
  }
  SentinelNote own = OwnNote();
  own.reader = std::move(reader);
  hub_.AskSentinels(EncodeMessage(own),
                    [finish = std::move(finish)](const std::map<MemberId, std::string>& answers) mutable {
                      Notes notes;
                      for (const auto& [member, answer] : answers) notes[member] = SentinelNoteOrEmpty(answer);
                      finish(std::move(notes));
                    });
}

bool SentinelBoard::Stands(const Notes& notes) const {
  if (master_.epoch == 0) return false;
  if (const auto its = notes.find(master_.member); its != notes.end()) {
    return its->second.serves && its->second.address == master_.address;
  }
  // This member may be the only one that misses it, as just after its own return.
  return std::ranges::any_of(
      notes, [this](const auto& one) { return one.second.master == master_ && one.second.reaches_master; });
}

SentinelRoles SentinelBoard::RolesBy(const Notes& notes) const {
  SentinelRoles roles{.master = master_, .serves = notes.at(host_.self).serves};
  for (const auto& [member, note] : notes) {
    if (note.address.empty()) continue;
    roles.sentinels.emplace(member, note.address);
    if (note.serves) roles.replicas.emplace(member, note.address);
  }
  if (!Stands(notes)) {
    roles.master.member = roles.replicas.empty() ? host_.self : BestSentinelMaster(*host_.ring(), roles.replicas);
    roles.master.address = notes.at(roles.master.member).address;
  }
  roles.replicas.erase(roles.master.member);
  return roles;
}

void SentinelBoard::Find(SentinelQuestion question, ChannelHub::Done<SentinelRoles> done) {
  auto conclude = [this, told = master_, first = question.makes_first_appointment,
                   done = std::move(done)](const Notes& notes) mutable {
    SentinelRoles roles = RolesBy(notes);
    const RingPtr ring = host_.ring();
    const bool may_appoint = ring->state().level >= kLevelOfTablets && roles.serves &&
                             2 * notes.size() > ring->state().members.size() && (first || master_.epoch > 0);
    if (may_appoint && !Stands(notes)) master_ = {master_.epoch + 1, roles.master.member, roles.master.address};
    if (master_ == told) return done(std::move(roles));
    // The members must know their roles before the client checks them.
    Exchange("", [this, done = std::move(done)](const Notes& later) mutable { done(RolesBy(later)); });
  };
  Exchange(std::move(question.reader), std::move(conclude));
}

}  // namespace henge
