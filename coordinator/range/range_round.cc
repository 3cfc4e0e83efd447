#include "coordinator/range/range_round.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/pacing/patience.h"
#include "coordinator/probe.h"
#include "coordinator/replies.h"
#include "core/base/check.h"
#include "core/model/quorum/attempt_book.h"
#include "core/runtime/timer_await.h"

namespace henge {

RangeRound::RangeRound(CorePtr core, PeerHandler& replicas, const CheckedRequest& read, ScanRequest request,
                       ReadBudget::Ticket* room, size_t held_bytes)
    : core_(std::move(core)),
      replicas_(replicas),
      read_(read),
      request_(std::move(request)),
      room_(*room),
      held_bytes_(held_bytes),
      has_fallbacks_(read.strict || core_->hints == nullptr) {}

Task<absl::Status> RangeRound::Run() {
  AddOwners();
  for (;;) {
    for (auto& [index, reply] : std::exchange(inbox_->answers, {})) Note(index, std::move(reply));
    const MonotonicTime wake = Review();
    // No fallback may stand in for an owner whose answer was only dropped.
    if (lacks_room_ && owners_answered() < read_.quorum)
      co_return absl::ResourceExhaustedError("too many large records are being read: try again later");
    if (IsMet()) co_return absl::OkStatus();
    const bool timed_out = core_->env.clock.Now() >= read_.deadline;
    if (!timed_out && (AskMore() || AskAgain())) continue;
    const int owners_in_reach = Count(/*owners=*/true, State::kLate, State::kAnswered);
    const int in_reach = owners_in_reach + Count(/*owners=*/false, State::kLate, State::kAnswered);
    // Even if a quorum has become impossible, the round waits for the owners whose answers are not overdue yet.
    // Otherwise the error would list healthy owners as not answering.
    const bool is_futile =
        (owners_in_reach == 0 || in_reach < read_.quorum) && Count(/*owners=*/true, State::kAsked, State::kAsked) == 0;
    if (timed_out || is_futile) {
      co_return QuorumError(timed_out, owners_answered() == 0 ? 1 : read_.quorum, Describe());
    }
    const Completion<bool> news = inbox_->news = Completion<bool>();
    const CompleteAt timer(core_->env.executor, news, std::min(wake, read_.deadline), false);
    co_await news;
  }
}

int RangeRound::Count(bool owners, State from, State to) const {
  return static_cast<int>(std::ranges::count_if(
      sources_, [&](const Source& one) { return one.is_owner == owners && one.state >= from && one.state <= to; }));
}

// Returns true if the answers form a quorum. Answers of fallbacks count only once no owner is still awaited: a fallback
// has only the writes that an owner has missed, so a slow owner knows more.
bool RangeRound::IsMet() const {
  const int owners = owners_answered();
  if (owners >= read_.quorum) return true;
  const bool awaits_owner = Count(/*owners=*/true, State::kLate, State::kAsked) > 0;
  return owners > 0 && !awaits_owner && owners + fallbacks_answered() >= read_.quorum;
}

void RangeRound::AddOwners() {
  const std::span<const MemberId> listed = core_->ring->Owners(request_.partition);
  std::vector<MemberId> owners(listed.begin(), listed.end());
  core_->health.OrderByPreference(owners, request_.partition.value());
  std::ranges::stable_partition(owners, [this](MemberId m) { return core_->StandingOf(m) < Standing::kSilent; });
  std::ranges::stable_partition(owners, [this](MemberId m) { return m == core_->options.self; });
  for (const MemberId owner : owners) sources_.push_back({.member = owner, .is_owner = true});
}

// Adds the fallbacks, the nodes that keep writes (hints) for unreachable owners. It adds at most as many as there are
// owners: hints are stored at the first reachable fallbacks, so there is no need to search a large cluster.
void RangeRound::AddFallbacks() {
  std::vector<MemberId> fallbacks = core_->ring->Fallbacks(request_.partition);
  // The ring may have changed since the round began, and no member may count twice.
  std::erase_if(fallbacks, [this](MemberId m) { return std::ranges::count(sources_, m, &Source::member) > 0; });
  std::ranges::stable_sort(fallbacks, {}, [this](MemberId m) { return core_->StandingOf(m); });
  fallbacks.resize(std::min(fallbacks.size(), sources_.size()));
  for (const MemberId fallback : fallbacks) sources_.push_back({.member = fallback});
}

bool RangeRound::AskMore() {
  const bool awaits_own = std::ranges::any_of(sources_, [this](const Source& one) {
    return one.is_owner && one.member == core_->options.self && one.state == State::kAsked;
  });
  if (awaits_own && request_.bytes_max <= kRangeRoundBytesMin) return false;
  if (Count(/*owners=*/true, State::kAsked, State::kAnswered) < read_.quorum && AskNext(/*owner=*/true)) return true;
  const int owners_in_reach = Count(/*owners=*/true, State::kLate, State::kAnswered);
  const int relied_on = owners_in_reach + Count(/*owners=*/false, State::kAsked, State::kAnswered);
  if (owners_in_reach == 0 || relied_on >= read_.quorum) return false;
  if (!std::exchange(has_fallbacks_, true)) AddFallbacks();
  return AskNext(/*owner=*/false);
}

bool RangeRound::AskNext(bool owner) {
  const auto next = std::ranges::find_if(
      sources_, [owner](const Source& one) { return one.is_owner == owner && one.state == State::kIdle; });
  if (next == sources_.end()) return false;
  next->state = State::kAsked;
  next->sent_at = core_->env.clock.Now();
  Send(static_cast<size_t>(next - sources_.begin()));
  return true;
}

// A client that isn't patient asks another node instead. The page may also just be slow, so the budget of hedges keeps
// an overloaded owner from reading each page twice.
bool RangeRound::AskAgain() {
  if (!read_.patient || Count(/*owners=*/true, State::kIdle, State::kIdle) > 0) return false;
  const MonotonicTime now = core_->env.clock.Now();
  const auto lost = std::ranges::find_if(sources_, [this, now](const Source& one) {
    const bool is_awaited = one.state == State::kAsked || one.state == State::kLate;
    const bool answers_probes = one.is_probed && core_->StandingOf(one.member) == Standing::kWell;
    return is_awaited && answers_probes && !one.is_repeated && now >= one.sent_at + kPauseMax;
  });
  if (lost == sources_.end() || !core_->hedge_budget.TryTake()) return false;
  lost->is_repeated = true;
  ++core_->figures.repeats;
  Send(static_cast<size_t>(lost - sources_.begin()));
  return true;
}

void RangeRound::Send(size_t index) {
  const MemberId member = sources_[index].member;
  ScanRequest request = request_;
  request.from_hints = !sources_[index].is_owner;
  auto done = [inbox = inbox_, index](absl::StatusOr<PeerReply> reply) {
    inbox->answers.emplace_back(index, std::move(reply));
    Completion<bool>(inbox->news).Set(true);
  };
  ++core_->figures.range_calls;
  if (member == core_->options.self) {
    replicas_.Handle(member, std::move(request), read_.deadline, std::move(done));
  } else {
    core_->env.transport.Call(member, std::move(request), read_.deadline, std::move(done));
  }
}

void RangeRound::Note(size_t index, absl::StatusOr<PeerReply> reply) {
  HENGE_CHECK(index < sources_.size());
  Source& source = sources_[index];
  if (source.member != core_->options.self) core_->OnReply(source.member, reply.status());
  if (source.state == State::kAnswered) return;  // Both calls of a repeated page have been answered.
  ScanReply* const page = reply.ok() ? std::get_if<ScanReply>(&*reply) : nullptr;
  source.state = State::kFailed;
  if (page == nullptr) {
    source.error = reply.ok() ? absl::InternalError("it has answered with another kind of reply") : reply.status();
  } else if (read_.strict && page->awaits != MemberId()) {
    source.error = UnconfirmedError(core_->ring->state(), page->awaits);
  } else if (Cover(*page)) {
    source.state = State::kAnswered;
    source.page = std::move(*page);
  }
}

bool RangeRound::Cover(const ScanReply& page) {
  size_t bytes = 0;
  for (const ScannedRecord& item : page.items) bytes += item.key.key.size() + item.object.size();
  answer_bytes_max_ = std::max(answer_bytes_max_, bytes);
  const bool fits = core_->reading.Cover(&room_, held_bytes_ + bytes);
  if (fits) held_bytes_ += bytes;
  lacks_room_ = lacks_room_ || !fits;
  return fits;
}

MonotonicTime RangeRound::Review() {
  const MonotonicTime now = core_->env.clock.Now();
  MonotonicTime wake = now + AttemptBook::kReviewInterval;
  ProbeAvoided(core_, read_.key, request_.epoch);
  for (Source& source : sources_) {
    if (source.state != State::kAsked && source.state != State::kLate) continue;
    const MemberId member = source.member;
    const Duration p95 = core_->health.HedgeDelay(member);
    const std::optional<Duration> timeout =
        PatienceBeforeLeaving(core_->SeenOf(member), core_->Dead(member), /*at_once=*/false, p95);
    if (timeout.has_value() && now >= source.sent_at + *timeout) {
      source.state = State::kLeft;
      continue;
    }
    if (timeout.has_value()) wake = std::min(wake, source.sent_at + *timeout);
    const MonotonicTime late_at = source.sent_at + PatienceWith(p95);
    if (now < late_at) wake = std::min(wake, late_at);
    if (now >= late_at && source.is_owner && member != core_->options.self && !std::exchange(source.is_probed, true)) {
      SendProbe(core_, member, read_.key, request_.epoch);
    }
    if (source.state == State::kLate) continue;
    const bool is_avoided = core_->StandingOf(member) >= Standing::kDisqualified;
    if (is_avoided || (now >= late_at && core_->hedge_budget.TryTake())) source.state = State::kLate;
  }
  return wake;
}

std::vector<ScanReply> RangeRound::TakePages() {
  std::vector<ScanReply> pages;
  for (Source& source : sources_) {
    if (source.state == State::kAnswered) pages.push_back(std::move(source.page));
  }
  return pages;
}

std::optional<Era> RangeRound::RaisedEra() const {
  Era oldest(UINT32_MAX);
  Era newest;
  for (const Source& source : sources_) {
    if (source.state != State::kAnswered) continue;
    oldest = std::min(oldest, source.page.era);
    newest = std::max(newest, source.page.era);
  }
  return newest > request_.era && oldest < newest ? std::optional(newest) : std::nullopt;
}

std::string RangeRound::Describe() const {
  std::string text = absl::StrCat(owners_answered(), " of ", read_.quorum, " needed owners of partition ",
                                  request_.partition.value(), " answered the range");
  if (fallbacks_answered() > 0) absl::StrAppend(&text, ", and ", fallbacks_answered(), " of their fallbacks");
  const char* separator = " (";
  for (const Source& source : sources_) {
    std::string result = "no answer";
    if (source.state == State::kIdle) result = "not asked";
    if (source.state == State::kAnswered) result = "answered";
    if (source.state == State::kFailed) result = source.error.ToString();
    absl::StrAppend(&text, separator, core_->NameOf(source.member), source.is_owner ? ": " : " (hints): ", result);
    separator = "; ";
  }
  return absl::StrCat(text, ")");
}

}  // namespace henge
