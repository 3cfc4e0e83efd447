// The book of attempts against every short sequence of events, driven as a read of R = 2 drives it.
#include "core/model/quorum/attempt_book.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/quorum/tally.h"

namespace henge {
namespace attempt_book_test {

using State = Attempt::State;
using std::chrono::milliseconds;

constexpr MonotonicTime kStart{std::chrono::hours(1)};
constexpr Duration kDelay = milliseconds(20);
constexpr Duration kPatience = milliseconds(30);
constexpr Duration kPause = milliseconds(50);  // before an attempt is sent again
constexpr int kNeeded = 2;

struct Event {
  enum Kind : uint8_t { kAnswer, kFail, kTimeWithBudget, kTimeWithoutBudget, kSilence } kind;
  size_t index = 0;
};

// Three owners, and one fallback that is known once every owner was asked. Obeys the book, and checks what it says.
class Request {
 public:
  Request() {
    for (uint32_t owner : {1, 2, 3}) book_.Add(MemberId(owner), MemberId(owner));
    Fill();
  }

  Verdict verdict() const { return tally_.verdict(); }
  const AttemptBook& book() const { return book_; }

  // False if the event can't happen now.
  bool Apply(Event event) {
    const bool of_attempt = event.kind == Event::kAnswer || event.kind == Event::kFail;
    if (of_attempt && (event.index >= book_.size() || !book_[event.index].IsOpen())) return false;
    if (event.kind == Event::kSilence && silence_) return false;
    switch (event.kind) {
      case Event::kAnswer:
        book_.Answer(event.index);
        tally_.AddAnswer(book_[event.index].member, book_[event.index].IsOwner(), /*found=*/true);
        break;
      case Event::kFail:
        book_.Fail(event.index, absl::UnavailableError("refused"));
        tally_.AddFailure(book_[event.index].member);
        break;
      case Event::kSilence:
        silence_ = true;
        break;
      case Event::kTimeWithBudget:
      case Event::kTimeWithoutBudget:
        now_ = Wake();
        JoinLate(event.kind == Event::kTimeWithBudget);
        break;
    }
    if (verdict() == Verdict::kPending) Fill();
    Leave();
    return true;
  }

  // The broken invariant; empty if all hold.
  std::string Fault() const {
    if (!fault_.empty()) return fault_;
    int places = 0, open = 0, idle = 0, left = 0;
    for (const Attempt& attempt : book_) {
      places += attempt.HoldsPlace() ? 1 : 0;
      idle += attempt.state == State::kIdle ? 1 : 0;
      left += attempt.state == State::kLeft ? 1 : 0;
      open += attempt.IsOpen() && attempt.state != State::kLeft ? 1 : 0;
    }
    if (left > 0 && (idle > 0 || book_.size() < 4)) return "somebody was given up before everybody was asked";
    if (verdict() != Verdict::kPending) return "";
    if (open == 0) return "it waits for nobody";
    if (places < kNeeded && idle > 0) return "a place is free and somebody is idle";
    if (Wake() <= now_) return "it wakes without time passing";
    if (Wake() > now_ + AttemptBook::kReviewInterval) return "it waits without an end";
    return "";
  }

 private:
  void Blame(bool good, std::string_view fault) {
    if (!good && fault_.empty()) fault_ = fault;
  }
  std::optional<Duration> Patience() const { return silence_ ? std::optional(kPatience) : std::nullopt; }
  MonotonicTime Wake() const {
    return book_.NextWake(now_, [this](const Attempt&) { return Patience(); });
  }
  std::optional<size_t> Next() {
    if (!book_.FirstIdle().has_value() && book_.size() == 3) {
      book_.Add(MemberId(4), MemberId{});
      tally_.AddCandidates(1);
    }
    return book_.FirstIdle();
  }
  void Fill() {
    const auto places = [this] {
      return std::count_if(book_.begin(), book_.end(), [](const Attempt& a) { return a.HoldsPlace(); });
    };
    while (places() < kNeeded) {
      const std::optional<size_t> next = Next();
      if (!next.has_value()) return;
      book_.Ask(*next, now_, now_ + kDelay);
      if (silence_) book_.SetAside(*next);
    }
  }
  void JoinLate(bool budget) {
    while (const std::optional<AttemptBook::Late> late = book_.NextLate(now_)) {
      Blame(book_[late->index].IsOpen(), "an attempt that has ended is late");
      Blame(late->strike || struck_[late->index], "an attempt was overdue before its strike");
      Blame(!late->strike || !struck_[late->index], "one attempt is two strikes");
      struck_[late->index] = true;
      if (!late->join) continue;
      if (budget || !Next().has_value()) {
        book_.Join(late->index);
      } else {
        book_.PutOff(late->index, now_ + kDelay);
      }
    }
  }
  void Leave() {
    while (book_.size() == 4 && verdict() == Verdict::kPending) {
      const std::optional<size_t> left = book_.NextToLeave(now_, [this](const Attempt&) { return Patience(); });
      if (!left.has_value()) return;
      Blame(silence_, "an attempt in reach was given up");
      Blame(now_ >= book_[*left].sent_at + kPatience, "an attempt was given up before its time");
      tally_.AddFailure(book_[*left].member);
    }
  }

  AttemptBook book_;
  ReadTally tally_{kNeeded, 3};
  MonotonicTime now_ = kStart;
  bool silence_ = false;  // of those who are open and those who are asked from now on
  std::array<bool, 4> struck_{};
  std::string fault_;
};

std::string Text(const std::vector<Event>& events) {
  constexpr std::array kNames = {"answer ", "fail ", "time, budget ", "time, no budget ", "silence "};
  std::string text;
  for (const Event& event : events) absl::StrAppend(&text, kNames[event.kind], event.index, "; ");
  return text;
}

// Answers and failures are for good, but for a failure that an answer takes back. What was met stays met.
std::string FaultOfStep(const Request& before, Event event, const Request& after) {
  for (size_t i = 0; i < before.book().size(); ++i) {
    const State was = before.book()[i].state, is = after.book()[i].state;
    const bool concerned = event.index == i && (event.kind == Event::kAnswer || event.kind == Event::kFail);
    if (concerned && is != (event.kind == Event::kAnswer ? State::kAnswered : State::kFailed))
      return "an event is lost";
    if (!concerned && is < was) return "an attempt went back";
    if (!concerned && is != was && is >= State::kAnswered) return "an attempt ended by itself";
  }
  if (before.verdict() == Verdict::kMet && after.verdict() != Verdict::kMet) return "a met quorum was lost";
  return after.Fault();
}

// If nobody answers from now on, it ends soon.
bool Ends(Request request) {
  request.Apply({Event::kSilence});
  for (int i = 0; i < 10 && request.verdict() == Verdict::kPending; ++i) request.Apply({Event::kTimeWithBudget});
  return request.verdict() != Verdict::kPending;
}

int Explore(const Request& request, int depth, std::vector<Event>& path) {
  int runs = 1;
  const bool ends = Ends(request);
  EXPECT_TRUE(ends) << "it waits forever after: " << Text(path);
  if (depth == 0 || !ends) return runs;
  std::vector<Event> events = {{Event::kTimeWithBudget}, {Event::kTimeWithoutBudget}, {Event::kSilence}};
  if (request.verdict() == Verdict::kMet) events.clear();
  for (size_t i = 0; i < 4; ++i) events.insert(events.end(), {{Event::kAnswer, i}, {Event::kFail, i}});
  for (Event event : events) {
    Request next = request;
    if (!next.Apply(event)) continue;
    path.push_back(event);
    const std::string fault = FaultOfStep(request, event, next);
    EXPECT_EQ(fault, "") << "after: " << Text(path);
    if (fault.empty()) runs += Explore(next, depth - 1, path);
    path.pop_back();
    if (testing::Test::HasFailure()) break;
  }
  return runs;
}

TEST(AttemptBook, HoldsItsRulesAfterEverySequenceOfEvents) {
  std::vector<Event> path;
  const int runs = Explore(Request(), /*depth=*/6, path);
  EXPECT_GT(runs, 10'000);
}

TEST(AttemptBook, AnAnswerCountsInEveryStateAndNoFailureTakesItBack) {
  AttemptBook book;
  const size_t i = book.Add(MemberId(1), MemberId(1));
  book.Ask(i, kStart, kStart + kDelay);
  book.Fail(i, absl::UnavailableError("refused"));
  book.Answer(i, 7);
  book.Fail(i, absl::UnavailableError("refused"));
  EXPECT_EQ(book[i].state, State::kAnswered);
  EXPECT_EQ(book[i].answer, 7);
}

TEST(AttemptBook, WhoIsPutOffIsNotLateBefore) {
  AttemptBook book;
  const size_t i = book.Add(MemberId(1), MemberId(1));
  book.Ask(i, kStart, kStart + kDelay);
  book.PutOff(i, kStart + 2 * kDelay);
  EXPECT_FALSE(book.NextLate(kStart + kDelay).has_value());
  EXPECT_EQ(book.NextDue(), kStart + 2 * kDelay);
  EXPECT_TRUE(book.NextLate(kStart + 2 * kDelay).has_value());
}

TEST(AttemptBook, WhatCameToNothingIsSentAgainAfterItsPauseOnceEverybodyWasAsked) {
  const auto pause = [](const Attempt& attempt) {
    return absl::IsInvalidArgument(attempt.error) ? std::nullopt : std::optional(kPause);
  };
  AttemptBook book;
  for (uint32_t owner : {1, 2, 3}) book.Add(MemberId(owner), MemberId(owner));
  book.Ask(0, kStart, kStart + kDelay);
  book.Fail(0, absl::UnavailableError("refused"));
  book.Ask(1, kStart, kStart + kDelay);
  book.Fail(1, absl::InvalidArgumentError("wrong for ever"));
  EXPECT_EQ(book.NextRepeat(pause), AttemptBook::kNever) << "somebody is left to ask";
  book.Ask(2, kStart, kStart + kDelay);
  EXPECT_EQ(book.NextRepeat(pause), kStart + kPause);
  EXPECT_FALSE(book.NextToRepeat(kStart + kDelay, pause).has_value());
  EXPECT_EQ(book.NextToRepeat(kStart + kPause, pause), 0u);
  EXPECT_FALSE(book.NextToRepeat(kStart + kPause, pause).has_value()) << "the third still holds its place";
  EXPECT_EQ(book.NextRepeat(pause), kStart + 2 * kPause);
  EXPECT_FALSE(book[0].first) << "its answer tells no latency";
  book.Answer(0);
  EXPECT_EQ(book.NextRepeat(pause), AttemptBook::kNever);
}

}  // namespace attempt_book_test
}  // namespace henge
