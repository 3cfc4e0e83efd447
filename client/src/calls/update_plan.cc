#include "client/src/calls/update_plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::sdk {
namespace {

constexpr SteadyDuration kPauseOfRound = std::chrono::milliseconds(1);
constexpr SteadyDuration kConflictPauseMax = std::chrono::milliseconds(20);
// How long the writer of the newer version waits for that of the older one, and how long a third one waits for both.
constexpr SteadyDuration kRivalWait = std::chrono::milliseconds(250);
constexpr SteadyDuration kBystanderWait = std::chrono::milliseconds(1000);

// Of several values the last one counts: nothing goes before its time.
Expiry ExpiryOf(const ReadResult& read) {
  if (read.expiries.empty()) return std::nullopt;
  Expiry last = read.expiries.front();
  for (const Expiry& expiry : read.expiries) {
    if (!expiry.has_value()) return std::nullopt;
    last = std::max(last, expiry);
  }
  return last;
}

void LeaveOut(ReadResult& read, uint32_t place) {
  const auto index = static_cast<std::ptrdiff_t>(place) - 1;
  read.values.erase(read.values.begin() + index);
  if (!read.expiries.empty()) read.expiries.erase(read.expiries.begin() + index);
}

void KeepFirst(ReadResult& read) {
  read.values.resize(1);
  if (!read.expiries.empty()) read.expiries.resize(1);
}

}  // namespace

UpdatePlan::UpdatePlan(UpdateFunction function, Resolver resolver, bool strict, const CallOptions& options, bool leased)
    : function_(std::move(function)),
      resolver_(std::move(resolver)),
      strict_(strict),
      leased_(leased),
      chosen_{options.ttl, options.expires_at} {}

// None means never, whatever the bucket sets.
UpdatePlan::ExpiryChoice UpdatePlan::At(const Expiry& expiry) {
  if (!expiry.has_value()) return {.ttl = Millis(0)};
  return {.expires_at = expiry};
}

SteadyDuration UpdatePlan::pause_max() const { return std::min(kPauseOfRound * rounds_, kConflictPauseMax); }

UpdatePlan::Next UpdatePlan::End(WriteResult result) {
  result_ = std::move(result);
  return Next::kEnd;
}

UpdatePlan::Next UpdatePlan::Fail(absl::Status status, Outcome outcome) {
  WriteResult result;
  result.status = std::move(status);
  result.outcome = outcome;
  return End(std::move(result));
}

UpdatePlan::Next UpdatePlan::EndWithoutChange(ReadResult read) {
  if (written_.has_value()) return End(*std::move(written_));
  if (!doubtful_op_.IsNone()) {
    return Fail(absl::AbortedError("the function now leaves the key as it is, but no answer came to the write of its "
                                   "earlier change, which may still turn up: read the key"),
                Outcome::kUnknown);
  }
  WriteResult result;
  result.status = change_.failure;
  result.outcome = Outcome::kNotApplied;
  result.siblings = static_cast<uint32_t>(read.values.size());
  result.context = std::move(read.context);
  result.facts = read.facts;
  return End(std::move(result));
}

absl::Status UpdatePlan::Resolve(ReadResult& read) const {
  absl::StatusOr<std::string> value = resolver_(read.values);
  if (!value.ok()) return value.status();
  const Expiry expiry = ExpiryOf(read);
  read.values = {*std::move(value)};
  read.expiries.clear();
  if (expiry.has_value()) read.expiries = {expiry};
  return absl::OkStatus();
}

bool UpdatePlan::Awaits(const ReadResult& read, uint32_t own, SteadyTime now) {
  if (resolver_ != nullptr || !read.has_conflict()) return false;
  if (written_.has_value() && own != 1) return false;
  if (written_.has_value() && !leased_) return now < *settled_by_;
  if (!strict_) return false;
  // The writers of other versions than last time get as much time.
  if (!settled_by_.has_value() || read.context != awaited_) settled_by_ = now + kBystanderWait;
  awaited_ = read.context;
  return now < *settled_by_;
}

void UpdatePlan::NoteWritten(WriteResult result, SteadyTime since, SteadyTime now) {
  written_ = std::move(result);
  settled_by_ = now + kRivalWait;
  awaited_.clear();
  left_out_after_ = IsSloppyLease() ? since : since + kBystanderWait;
}

UpdatePlan::Next UpdatePlan::OnRead(absl::StatusOr<ReadResult> read, uint32_t own, SteadyTime now) {
  ++rounds_;
  const SteadyTime begun_after = std::exchange(ended_at_, now);
  if (!read.ok()) {
    // The next reader merges the versions.
    if (written_.has_value() && resolver_ != nullptr) return End(*std::move(written_));
    return Fail(read.status(), OutcomeSoFar());
  }
  if (own == 0) unseen_at_ = begun_after;
  if (own != 0 && !written_.has_value()) {
    WriteResult surfaced;
    surfaced.outcome = Outcome::kApplied;
    surfaced.facts = read->facts;
    surfaced.context = context_;
    NoteWritten(std::move(surfaced), /*since=*/unseen_at_, now);
  }
  const bool replaced = written_.has_value() && resolver_ == nullptr && own == 0;
  if (replaced && now >= left_out_after_) {
    return Fail(absl::AbortedError("others have replaced the concurrent versions of the key, maybe without the change: "
                                   "read the key"),
                Outcome::kUnknown);
  }
  const bool is_newest = resolver_ == nullptr && own == 1 && IsSloppyLease();
  if (written_.has_value() && (replaced || is_newest || !read->has_conflict())) {
    written_->siblings = static_cast<uint32_t>(read->values.size());
    // The read's context must not cover a value that the function has never seen.
    if (own == 1 && !read->has_conflict()) written_->context = std::move(read->context);
    return End(*std::move(written_));
  }
  if (Awaits(*read, own, now)) return Next::kRead;
  const bool stays = written_.has_value() && resolver_ == nullptr && leased_ && own == 1;
  if (stays) {
    KeepFirst(*read);
  } else if (written_.has_value() && resolver_ == nullptr) {
    if (read->values.size() > 2) {
      return Fail(absl::AbortedError(absl::StrCat("the change is in one of ", read->values.size(),
                                                  " concurrent versions: read the key and write what replaces them, "
                                                  "or pass a resolver")),
                  Outcome::kUnknown);
    }
    LeaveOut(*read, own);
  }
  if (resolver_ != nullptr && read->has_conflict()) {
    absl::Status resolved = Resolve(*read);
    const Outcome outcome = written_.has_value() ? Outcome::kApplied : OutcomeSoFar();
    if (!resolved.ok()) return Fail(std::move(resolved), outcome);
  }
  const bool merges_only = stays || (written_.has_value() && resolver_ != nullptr);
  change_ = merges_only ? Change::Write(read->values.front()) : function_(*read);
  if (change_.kind == Change::Kind::kNothing) return EndWithoutChange(*std::move(read));
  write_begun_ = now;
  context_ = std::move(read->context);
  keeps_expiry_ = !change_.expires_at.has_value() && (merges_only || !chosen_.made());
  if (change_.expires_at.has_value()) {
    expiry_ = At(*change_.expires_at);
  } else if (!keeps_expiry_) {
    expiry_ = chosen_;
  } else {
    expiry_ = read->found() ? At(ExpiryOf(*read)) : ExpiryChoice();
  }
  return Next::kWrite;
}

UpdatePlan::Next UpdatePlan::OnWritten(const OpId& op, WriteResult result, SteadyTime now, bool may_redo) {
  ended_at_ = now;
  const bool is_unwritten = !written_.has_value() && doubtful_op_.IsNone();
  const bool redoes = may_redo && is_unwritten;
  if (absl::IsAborted(result.status) && (result.outcome == Outcome::kNotApplied || redoes)) {
    ++collisions_;
    if (redoes) doubtful_op_ = op;
    // Nodes before release 0.7 call a retry "not applied" although an earlier attempt may have made a version.
    if (redoes || (is_unwritten && result.facts.attempts > 1)) {
      written_op_ = op;
      unseen_at_ = write_begun_;
    }
    return Next::kRead;
  }
  // The value that was read has expired since, and the new one was to expire with it.
  if (absl::IsOutOfRange(result.status) && result.outcome == Outcome::kNotApplied && keeps_expiry_) return Next::kRead;
  if (!result.ok()) {
    if (written_.has_value() && resolver_ != nullptr) return End(*std::move(written_));
    if (OutcomeSoFar() == Outcome::kUnknown) result.outcome = Outcome::kUnknown;
    if (absl::IsAborted(result.status)) {
      result.status = absl::AbortedError(
          "no answer came to the first attempt, and others have written since: the change may have been made before "
          "that, read the key");
    }
    return End(std::move(result));
  }
  if (!strict_) leased_ = result.facts.leased;
  const uint32_t versions_wanted = change_.kind == Change::Kind::kDelete ? 0 : 1;
  if (result.siblings <= versions_wanted) return End(std::move(result));
  ++collisions_;
  written_op_ = op;
  NoteWritten(std::move(result), write_begun_, now);
  return Next::kRead;
}

void UpdatePlan::OnTimeout() {
  if (written_.has_value() && resolver_ != nullptr) {
    End(*std::move(written_));
    return;
  }
  std::string why = "the time was over before the key was written: give the update more time";
  if (collisions_ > 0) absl::StrAppend(&why, "; other writers came between ", collisions_, " times");
  Fail(absl::DeadlineExceededError(why), OutcomeSoFar());
}

}  // namespace henge::sdk
