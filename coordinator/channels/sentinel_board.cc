#include "coordinator/channels/sentinel_board.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/model/ring/databases.h"

namespace henge {
namespace {

SentinelNote SentinelNoteOrEmpty(const std::string& bytes) {
  return DecodeMessage<SentinelNote>(bytes, "a sentinel's note").value_or(SentinelNote{});
}

// Chooses the master among `serving`, which must not be empty. Prefers the sequencer of database 0, which saves clients
// a network hop.
MemberId BestSentinelMaster(const Ring& ring, const std::map<MemberId, std::string>& serving) {
  HENGE_CHECK(!serving.empty());
  const Bucket* const first = FindDatabase(ring.state(), 0);
  const PartitionId home =
      first != nullptr ? first->tablets.PartitionOfSlot(0) : HomeOfBucket(DatabaseName(ring.state(), 0));
  for (const MemberId owner : ring.Owners(home)) {
    if (serving.contains(owner)) return owner;
  }
  return serving.begin()->first;
}

}  // namespace

SentinelBoard::SentinelBoard(Host host, ChannelHub& hub, Executor& loop, Clock& clock)
    : host_(std::move(host)), hub_(hub), loop_(loop), clock_(clock) {
  hub_.ServeSentinels([this](const std::string& question) { return Answer(question); });
}

SentinelNote SentinelBoard::OwnNote() const {
  const bool follows =
      master_.epoch > 0 && master_.member != host_.self && host_.ring()->state().FindMember(master_.member) != nullptr;
  SentinelNote note{master_, follows && host_.reaches(master_.member), host_.address, host_.serves()};
  if (host_.ring()->state().level >= kLevelOfSentinelPorts) note.sentinel_address = host_.sentinel_address;
  return note;
}

std::string SentinelBoard::Answer(const std::string& question) {
  const SentinelNote theirs = SentinelNoteOrEmpty(question);
  master_ = std::max(master_, theirs.master);
  const SentinelNote own = OwnNote();
  host_.on_question(own.reaches_master, theirs.reader);
  loop_.Post([this] { FetchPreviousNotes(); });
  return EncodeMessage(own);
}

bool SentinelBoard::LacksPreviousNotes(const std::set<MemberId>& members) const {
  return std::ranges::any_of(members, [this](MemberId one) { return !previous_.contains(one) && host_.reaches(one); });
}

// Fetches the state of each reachable member that has never reported it, before any client needs it. A client turns to
// this member only when its usual sentinel hangs, and then it is too late to ask the hanging member.
void SentinelBoard::FetchPreviousNotes() {
  if (fetching_ || !LacksPreviousNotes(hub_.LivingPeers())) return;
  fetching_ = true;
  Exchange("", [this](const Notes&) { fetching_ = false; });
}

// This function and Ask() post their answers to the loop, because the hub's callbacks must not call the hub.
void SentinelBoard::ExchangeAddresses(ChannelHub::Done<Notes> done) {
  hub_.FindAddresses([this, done = std::move(done)](const RespAddresses& addresses) mutable {
    Notes notes;
    for (const auto& [member, endpoint] : addresses) notes[member] = {.address = endpoint.plain, .serves = true};
    notes[host_.self] = OwnNote();
    loop_.Post([notes = std::move(notes), done = std::move(done)]() mutable { done(std::move(notes)); });
  });
}

void SentinelBoard::Exchange(std::string reader, ChannelHub::Done<Notes> done) {
  const RingPtr ring = host_.ring();
  if (ring->state().level < kLevelOfTablets) return ExchangeAddresses(std::move(done));
  std::erase_if(previous_, [&ring](const auto& one) { return ring->state().FindMember(one.first) == nullptr; });
  const auto round = std::make_shared<Round>(Round{.done = std::move(done), .has_reader = !reader.empty()});
  SentinelNote own = OwnNote();
  own.reader = std::move(reader);
  host_.on_question(own.reaches_master, own.reader);
  const std::string note = EncodeMessage(own);
  for (const MemberId member : hub_.LivingPeers()) Ask(round, member, note);
  if (round->missing.empty()) loop_.Post([this, round] { Advance(round); });
}

void SentinelBoard::Ask(const std::shared_ptr<Round>& round, MemberId member, const std::string& note) {
  round->missing.insert(member);
  hub_.AskSentinel(member, note, [this, round, member](absl::StatusOr<std::string> answer) {
    loop_.Post([this, round, member, answer = std::move(answer)] {
      TakeAnswer(*round, member, answer);
      Advance(round);
    });
  });
}

void SentinelBoard::TakeAnswer(Round& round, MemberId member, const absl::StatusOr<std::string>& answer) {
  round.missing.erase(member);
  if (!answer.ok()) {
    // An unreachable member that has never answered gets no entry. FetchPreviousNotes() then asks it as soon as it is
    // reachable.
    if (previous_.contains(member) || host_.reaches(member)) previous_[member].last_call_failed = true;
    return;
  }
  const SentinelNote note = SentinelNoteOrEmpty(*answer);
  master_ = std::max(master_, note.master);
  round.notes.emplace(member, note);
  previous_[member] = {.address = note.address, .serves = note.serves, .sentinel_address = note.sentinel_address};
}

void SentinelBoard::Advance(const std::shared_ptr<Round>& round) {
  using Phase = Round::Phase;
  if (round->phase == Phase::kFinished) return;
  round->notes[host_.self] = OwnNote();
  if (round->missing.empty()) {
    round->phase = Phase::kFinished;
    round->done(round->notes);
  } else if (round->phase == Phase::kAwaitingMajority && IsMajority(round->notes)) {
    round->phase = Phase::kInGracePeriod;
    loop_.RunAt(clock_.Now() + kSentinelGracePeriod, [this, round] {
      if (round->phase == Phase::kInGracePeriod) round->phase = Phase::kOverdue;
      Advance(round);
    });
  } else if (round->phase == Phase::kOverdue) {
    if (LacksPreviousNotes(round->missing)) return;
    Notes notes = WithPreviousNotes(*round);
    if (!Stands(notes) || (round->has_reader && RolesBy(notes).replicas.empty())) return;
    round->phase = Phase::kFinished;
    round->done(std::move(notes));
  }
}

SentinelBoard::Notes SentinelBoard::WithPreviousNotes(const Round& round) const {
  Notes notes = round.notes;
  for (const auto& [member, previous] : previous_) {
    if (!round.missing.contains(member) || !host_.reaches(member)) continue;
    const bool is_master = member == master_.member;
    // Stands() then goes by whether the other members reach the master.
    if (is_master && previous.last_call_failed) continue;
    // A reader is a client that is being sent to the replicas, and it checks their roles. A member that hasn't answered
    // may not have heard of the reader, and would fail that check, so it is not offered as a replica.
    const bool is_fit = !previous.last_call_failed && (is_master || !round.has_reader);
    notes[member] = {.address = previous.address,
                     .serves = previous.serves && is_fit,
                     .sentinel_address = previous.sentinel_address};
  }
  return notes;
}

bool SentinelBoard::IsMajority(const Notes& notes) const {
  return 2 * notes.size() > host_.ring()->state().members.size();
}

bool SentinelBoard::Stands(const Notes& notes) const {
  if (master_.epoch == 0) return false;
  if (const auto its = notes.find(master_.member); its != notes.end()) {
    return its->second.serves && its->second.address == master_.address;
  }
  // This member may be the only one that can't reach the master, for example just after its own restart.
  return std::ranges::any_of(
      notes, [this](const auto& one) { return one.second.master == master_ && one.second.reaches_master; });
}

SentinelRoles SentinelBoard::RolesBy(const Notes& notes) const {
  SentinelRoles roles{.master = master_, .serves = notes.at(host_.self).serves};
  for (const auto& [member, note] : notes) {
    if (note.address.empty()) continue;
    roles.sentinels.emplace(member, note.address);
    if (note.serves) roles.replicas.emplace(member, note.address);
    if (!note.sentinel_address.empty()) roles.sentinel_ports.emplace(member, note.sentinel_address);
  }
  if (!host_.sentinel_address.empty()) roles.sentinel_ports.emplace(host_.self, host_.sentinel_address);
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
    const bool may_appoint = host_.ring()->state().level >= kLevelOfTablets && roles.serves && IsMajority(notes) &&
                             (first || master_.epoch > 0);
    if (may_appoint && !Stands(notes)) master_ = {master_.epoch + 1, roles.master.member, roles.master.address};
    if (master_ == told) return done(std::move(roles));
    // The members must know their roles before the client checks them.
    Exchange("", [this, done = std::move(done)](const Notes& later) mutable { done(RolesBy(later)); });
  };
  Exchange(std::move(question.reader), std::move(conclude));
}

}  // namespace henge
