#include "membership/state/state_keeper.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/backoff.h"
#include "core/model/ring/fence.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kFetchTime = seconds(2);
constexpr Duration kPauseFirst = milliseconds(100);
// The pauses between two contacts with the peers: while something is open, and while nothing is.
constexpr Duration kPauseOpen = seconds(2);
constexpr Duration kPauseSettled = seconds(15);
// Each member waits this long for every member before it to propose the binding.
constexpr Duration kBindingHeadStart = seconds(1);
constexpr Duration kBindingTime = seconds(10);

// A callback that encodes an answer and passes the bytes to `reply`.
template <class Answer, class Reply>
auto Encoding(Reply reply) {
  return [reply = std::move(reply)](absl::StatusOr<Answer> answer) mutable {
    if (answer.ok()) {
      reply(answer->Encode());
    } else {
      reply(std::move(answer).status());
    }
  };
}

// Empty if the state doesn't list the member.
std::string_view PeerAddressOf(MemberId id, const Ring& ring) {
  const Member* member = ring.state().FindMember(id);
  if (member == nullptr) return {};
  return member->peer_address;
}

}  // namespace

StateKeeper::StateKeeper(MemberId self, const ShardEnvironment& home, MetaStore& engine, StoredState start,
                         StateKeeperHooks hooks)
    : self_(self),
      home_(home),
      hooks_(std::move(hooks)),
      holder_(self, engine, home.executor, home.tracer, std::make_shared<const Ring>(std::move(start.state)),
              start.levels, [this](const RingPtr& before, const RingPtr& now) { OnAdopted(before, now); }),
      peers_(holder_, home.clock, home.transport),
      voter_(holder_, engine, home.executor, std::move(start.acceptor), hooks_.only_process),
      proposer_(self, holder_, peers_, voter_, home.clock, home.executor, home.random),
      own_entry_(self, holder_, peers_, proposer_, home, hooks_.own_entry),
      recovery_voter_(self, holder_, voter_, engine, home, std::move(start.recovery), hooks_.recovery),
      recovery_(self, holder_, recovery_voter_, home),
      address_since_(holder_.ring()->version()) {}

void StateKeeper::Begin() {
  begun_ = true;
  if (keeping_up_ || ring()->state().members.size() < 2) return;
  keeping_up_ = true;
  tasks_.Spawn(KeepUp());
}

absl::StatusOr<StateCall> StateKeeper::Open(MemberId from, std::string_view body) {
  absl::StatusOr<StateCall> call = StateCall::Decode(body);
  if (!call.ok()) return call;
  if (absl::Status known = CheckPeerCluster(ring()->state(), call->sender.cluster, from, call->sender.version);
      !known.ok()) {
    if (SaysNotKnownYet(known)) return call->ask == StateAsk::kLearn ? std::move(call) : known;
    if (IsFormerMember(ring()->state(), call->sender.cluster, from)) return known;
    // A member that was given up goes on asking for as long as its process runs.
    const std::string who = absl::StrCat(from.value(), "/", call->sender.cluster.value());
    if (foreign_said_.MaySay(who, home_.clock.Now())) {
      home_.tracer.Event(Severity::kWarning, "ForeignStateRefused",
                         {{"member", uint64_t{from.value()}}, {"cluster", call->sender.cluster.value()}});
    }
    OnForeignCluster(call->sender.cluster);
    return known;
  }
  return call;
}

void StateKeeper::RecoveryService::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  absl::StatusOr<StateCall> call = keeper_.Open(from, body);
  if (!call.ok()) return reply(call.status());
  const StateSender sender = call->sender;
  const ClusterState& state = keeper_.ring()->state();
  if (state.FindMember(from) == nullptr) return reply(CheckPeerCluster(state, sender.cluster, from, sender.version));
  keeper_.recovery_voter_.Vote(from, *std::move(call), Encoding<SurvivorAnswer>(std::move(reply)));
  keeper_.FetchIfNewer(from, sender.version, sender.digest);
}

void StateKeeper::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  absl::StatusOr<StateCall> call = Open(from, body);
  if (!call.ok()) return reply(call.status());
  const StateSender sender = call->sender;
  if (const Member* caller = ring()->state().FindMember(from); caller != nullptr) {
    own_entry_.OnCall(from);
    // A newcomer waits to be reached.
    if (caller->status == MemberStatus::kJoining) Fetch(from);
  }
  auto encoded = Encoding<StateAnswer>(std::move(reply));
  if (call->ask == StateAsk::kPrepare || call->ask == StateAsk::kAccept) {
    voter_.Vote(from, *std::move(call), std::move(encoded));
  } else if (call->ask == StateAsk::kLearn) {
    holder_.Learn(std::move(call->value), [this, encoded = std::move(encoded)](absl::Status status) mutable {
      if (!status.ok()) return encoded(std::move(status));
      encoded(StateAnswer{.verdict = StateVerdict::kNothing, .sender = holder_.Sender()});
    });
  } else {
    StateAnswer answer{.verdict = StateVerdict::kNothing, .sender = holder_.Sender()};
    if (answer.sender.version > sender.version) {
      answer.verdict = StateVerdict::kNewer;
      answer.value = holder_.encoded();
    }
    encoded(std::move(answer));
  }
  FetchIfNewer(from, sender.version, sender.digest);
}

void StateKeeper::OnPeerState(MemberId peer, StateVersion version, uint64_t digest) {
  if (version < address_since_ && ring()->state().FindMember(peer) != nullptr) Introduce(peer);
  FetchIfNewer(peer, version, digest);
}

void StateKeeper::FetchIfNewer(MemberId peer, StateVersion version, uint64_t digest) {
  if (holder_.Contradicts(peer, version, digest)) return;
  if (version > ring()->version() && ring()->state().FindMember(peer) != nullptr) Fetch(peer);
}

void StateKeeper::OnAdopted(const RingPtr& before, const RingPtr& now) {
  if (PeerAddressOf(self_, *before) != PeerAddressOf(self_, *now)) address_since_ = now->version();
  recovery_voter_.OnAdopted();
  if (hooks_.adopted) hooks_.adopted(before, now);
  const bool others = before->state().MemberIds() != now->state().MemberIds();
  home_.executor.Post([this, others] {
    own_entry_.Look();
    if (!others || !begun_) return;
    Begin();  // a single node is no longer alone
    Completion<bool> woken = wake_;
    woken.Set(true);
  });
}

// Contacts the peers: often, until all have answered and nothing is open. Then seldom, and only one of them, because
// each node announces new states by itself.
Task<void> StateKeeper::KeepUp() {
  Duration pause = kPauseFirst;
  while (!draining_) {
    std::vector<MemberId> others = ring()->state().MemberIds();
    std::erase(others, self_);
    if (others.empty()) break;
    const bool settled = Settled();
    const bool joining = ring()->state().FindMember(self_)->status == MemberStatus::kJoining;
    for (MemberId other : others) {
      if (peers_.StoreOf(other) == StoreId() || voter_.undecided() || joining) Fetch(other);
    }
    if (HasMetAll()) Fetch(others[home_.random.Below(others.size())]);
    BindIfDue();
    own_entry_.Look();
    pause = settled ? kPauseSettled : NextBackoff(pause, kPauseOpen);
    const auto jitter = Duration(static_cast<int64_t>(home_.random.Below(static_cast<uint64_t>(pause.count() / 4))));
    wake_ = Completion<bool>();
    const Completion<bool> woken = wake_;
    CompleteAt later(home_.executor, woken, home_.clock.Now() + pause - jitter, false);
    if (co_await woken) pause = kPauseFirst;
  }
  keeping_up_ = false;
}

void StateKeeper::Fetch(MemberId from) {
  if (draining_ || from == self_ || !fetching_.insert(from).second) return;
  peers_.Ask(from, {.ask = StateAsk::kFetch}, kFetchTime, [this, from](const absl::StatusOr<StateAnswer>& answer) {
    fetching_.erase(from);
    if (ShutsOut(answer.status()) && hooks_.on_shut_out) hooks_.on_shut_out(from, answer.status());
    if (SaysNotKnownYet(answer.status())) Introduce(from);
    if (answer.ok() && answer->sender.version < address_since_) Introduce(from);
    if (!HasMetAll()) return;
    if (met_all_at_ == MonotonicTime()) met_all_at_ = home_.clock.Now();
    BindIfDue();
  });
}

void StateKeeper::Introduce(MemberId peer) {
  if (draining_ || !introducing_.insert(peer).second) return;
  peers_.Ask(peer, {.ask = StateAsk::kLearn, .value = holder_.encoded()}, kFetchTime,
             [this, peer](const absl::StatusOr<StateAnswer>&) { introducing_.erase(peer); });
}

bool StateKeeper::HasMetAll() const {
  const std::vector<Member>& members = ring()->state().members;
  return std::all_of(members.begin(), members.end(),
                     [this](const Member& m) { return m.id == self_ || peers_.StoreOf(m.id) != StoreId(); });
}

bool StateKeeper::Settled() const {
  return HasMetAll() && ring()->version() > StateVersion(1) && !voter_.undecided() && own_entry_.IsTrue();
}

// Version 2 binds every member to its store, so all of them must be present (P31).
void StateKeeper::BindIfDue() {
  if (ring()->version() != StateVersion(1) || binding_ || !HasMetAll()) return;
  const std::vector<Member>& members = ring()->state().members;
  const auto rank =
      std::count_if(members.begin(), members.end(), [this](const Member& member) { return member.id < self_; });
  if (home_.clock.Now() < met_all_at_ + rank * kBindingHeadStart) return;
  if (hooks_.founding_level && !hooks_.founding_level().has_value()) return;
  Bind({}, kBindingTime, [](const absl::StatusOr<StateVersion>&) {});
}

void StateKeeper::Bind(std::set<MemberId> without, Duration budget, StateProposer::Done done) {
  std::vector<std::pair<MemberId, StoreId>> stores;
  for (const Member& member : ring()->state().members) {
    if (without.contains(member.id)) continue;
    stores.emplace_back(member.id, member.id == self_ ? holder_.store() : peers_.StoreOf(member.id));
  }
  binding_ = true;
  const ReleaseLevel level = hooks_.founding_level ? hooks_.founding_level().value_or(kLevelFirst) : kLevelFirst;
  proposer_.ProposeBinding(BindAll(std::move(stores), without, level), without, budget,
                           [this, done = std::move(done)](absl::StatusOr<StateVersion> version) mutable {
                             binding_ = false;
                             if (version.ok()) home_.tracer.Event(Severity::kInfo, "MembersBound", {});
                             done(std::move(version));
                           });
}

absl::StatusOr<std::set<MemberId>> StateKeeper::CheckWithout(const std::vector<std::string>& names) const {
  const ClusterState& state = ring()->state();
  std::set<MemberId> without;
  for (const std::string& name : names) {
    const Member* member = state.FindMemberByName(name);
    if (member == nullptr) return absl::InvalidArgumentError(absl::StrCat("no member is named ", name));
    if (member->id == self_) {
      return absl::InvalidArgumentError(absl::StrCat("this node is ", name, " itself, and has started"));
    }
    if (peers_.StoreOf(member->id) != StoreId()) {
      return absl::FailedPreconditionError(absl::StrCat(
          name, " has started: it answered this node, so the members are bound once all run at the same time"));
    }
    without.insert(member->id);
  }
  if (without.empty()) return absl::InvalidArgumentError("name the members that never start");
  if (state.version > StateVersion(1)) {
    return absl::FailedPreconditionError(absl::StrCat("the members are bound to their stores already, by version 2; ",
                                                      "this node knows version ", state.version.value()));
  }
  if (2 * (state.members.size() - without.size()) <= state.members.size()) {
    return absl::FailedPreconditionError(
        absl::StrCat("without ", absl::StrJoin(names, ", "), " the rest is no majority of the ", state.members.size(),
                     " listed members: another such group could decide differently. Start a new cluster of the members "
                     "that exist"));
  }
  for (const Member& member : state.members) {
    if (member.id == self_ || without.contains(member.id) || peers_.StoreOf(member.id) != StoreId()) continue;
    return absl::UnavailableError(
        absl::StrCat(member.name, " has not answered this node yet: start it, or say that it ", "never starts, too"));
  }
  if (binding_) return absl::UnavailableError("the members are being bound right now: try again later");
  return without;
}

void StateKeeper::BindWithout(const std::vector<std::string>& names, Duration budget, StateProposer::Done done) {
  absl::StatusOr<std::set<MemberId>> without = CheckWithout(names);
  if (!without.ok()) return done(std::move(without).status());
  home_.tracer.Event(Severity::kWarning, "BindingWithout", {{"names", absl::StrJoin(names, ", ")}});
  Bind(*std::move(without), budget, std::move(done));
}

void StateKeeper::Admit(JoinOrder order, Duration budget, AdmitDone done) {
  const StoreId store = order.store;
  const auto admission = [this, store]() -> std::optional<Newcomer> {
    const Member* member = store == StoreId() ? nullptr : ring()->state().FindMemberByStore(store);
    if (member == nullptr) return std::nullopt;
    return Newcomer{.member = member->id, .state = holder_.encoded(), .token = {}};
  };
  // The newcomer asks again if it has lost the answer.
  if (std::optional<Newcomer> known = admission(); known.has_value()) return done(*std::move(known));
  proposer_.Propose(AdmitMember(std::move(order)), budget,
                    [admission, done = std::move(done)](const absl::StatusOr<StateVersion>& version) mutable {
                      if (std::optional<Newcomer> made = admission(); made.has_value()) return done(*std::move(made));
                      done(version.status());
                    });
}

}  // namespace henge
