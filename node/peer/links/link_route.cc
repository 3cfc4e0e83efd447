#include "node/peer/links/link_route.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "node/rpc/shown_chain.h"

namespace henge {
namespace {

// A dial that fails within this time counts as refused, and the waiting calls fail with it. A dial that fails later
// counts as unanswered, whatever gRPC reports, and the calls wait for the next dial.
constexpr Duration kRefusalTimeMax = std::chrono::milliseconds(1500);
// A route checks this often whether the name of its address has been looked up.
constexpr Duration kLookupLookInterval = std::chrono::milliseconds(10);

// Returns a deadline on the monotonic clock, because the wall clock may jump.
gpr_timespec GrpcDeadlineIn(Duration time) {
  const int64_t micros = std::chrono::ceil<std::chrono::microseconds>(time).count();
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_micros(micros, GPR_TIMESPAN));
}

}  // namespace

LinkRoute::LinkRoute(LinkTarget to, const LinkSecurity& security, LinkThread& thread, Closure on_idle)
    : to_(std::move(to)), security_(security), thread_(thread), on_idle_(std::move(on_idle)), used_at_(thread.Now()) {}

LinkRoute::~LinkRoute() {
  if (timer_.has_value()) thread_.loop().Cancel(*timer_);
}

std::string LinkRoute::AboutPort(const std::string& what) const {
  return absl::StrCat("the link port of site ", to_.site, " at ", to_.address, " ", what);
}

absl::Status LinkRoute::NoAnswer() const {
  return absl::DeadlineExceededError(
      AboutPort("has not answered in time: check that its node runs, and the network between the sites"));
}

void LinkRoute::Call(std::string request, MonotonicTime deadline, SiteLinks::Callback done) {
  used_at_ = thread_.Now();
  absl::StatusOr<v1::LinkMessage> packed = thread_.codec().Pack(std::move(request));
  if (!packed.ok()) return done(absl::UnavailableError(packed.status().message()));
  Exchange& call = waiting_.emplace_back();
  call.request = *std::move(packed);
  call.deadline = deadline;
  call.done = std::move(done);
  // Drop a broken connection, because gRPC would redial it with certificates that may be out of date.
  if (connection_ != nullptr && !connection_->IsUp()) connection_ = nullptr;
  Advance();
}

void LinkRoute::Close(const absl::Status& why) {
  closed_ = true;
  FailWaiting(why);
  GiveUpSent(why);
  EndDials();
}

// ---- Calls ----

void LinkRoute::SendWaiting() {
  HENGE_CHECK(connection_ != nullptr);
  const MonotonicTime now = thread_.Now();
  while (!waiting_.empty()) {
    sent_.splice(sent_.end(), waiting_, waiting_.begin());
    const auto call = std::prev(sent_.end());
    if (!silent_since_.has_value()) silent_since_ = now;
    call->connection = connection_;
    call->context.set_deadline(GrpcDeadlineIn(call->deadline - now));
    // The callback owns nothing, because a channel must not be destroyed on one of gRPC's threads.
    connection_->stub().async()->Exchange(&call->context, &call->request, &call->reply, [this, call](grpc::Status end) {
      thread_.Post([this, call, end = std::move(end)] { OnAnswer(call, end); });
    });
  }
}

void LinkRoute::FailWaiting(const absl::Status& why) {
  for (Exchange& call : std::exchange(waiting_, std::list<Exchange>())) call.done(why);
}

void LinkRoute::GiveUpSent(const absl::Status& why) {
  for (Exchange& call : sent_) {
    call.given_up = why;
    call.context.TryCancel();
  }
}

void LinkRoute::OnAnswer(std::list<Exchange>::iterator call, const grpc::Status& status) {
  if (call->connection == connection_) {
    if (status.ok()) {
      silent_since_.reset();
      EndDials();
    } else if (status.error_code() != grpc::StatusCode::DEADLINE_EXCEEDED && !connection_->IsUp()) {
      connection_ = nullptr;
    }
  }
  call->done(ResultOf(*call, status));
  sent_.erase(call);
  Advance();
}

absl::StatusOr<std::string> LinkRoute::ResultOf(Exchange& call, const grpc::Status& status) {
  if (status.ok()) {
    absl::StatusOr<std::string> reply = thread_.codec().Unpack(std::move(call.reply));
    if (reply.ok()) return reply;
    return absl::UnavailableError(AboutPort(absl::StrCat("gives broken answers: ", reply.status().message())));
  }
  if (!call.given_up.ok()) return call.given_up;
  if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) return NoAnswer();
  return absl::UnavailableError(AboutPort(absl::StrCat("has ended a call: ", status.error_message())));
}

// ---- Dials ----

void LinkRoute::BeginDial() {
  if (!lookup_.has_value()) lookup_.emplace(to_.address);
  const absl::StatusOr<std::string> target = lookup_->target();
  if (absl::IsDeadlineExceeded(target.status())) {
    dials_from_ = thread_.Now() + kLookupLookInterval;
    return;
  }
  lookup_.reset();
  dials_from_ = thread_.Now() + kLinkDialInterval;
  if (!target.ok()) {
    const absl::string_view why = target.status().message();
    return FailWaiting(
        absl::UnavailableError(AboutPort(absl::StrCat("can't be found, because ", why, ": check the address"))));
  }
  const auto dial = dials_.emplace(dials_.end());
  dial->begun = thread_.Now();
  if (!dialling_since_.has_value()) dialling_since_ = dial->begun;
  dial->connection = std::make_shared<LinkConnection>(
      to_.site, *target, security_.texts ? std::optional(security_.texts()) : std::nullopt);
  dial->context.set_deadline(GrpcDeadlineIn(kLinkDialTimeMax));
  dial->connection->stub().async()->Probe(&dial->context, &dial->request, &dial->reply, [this, dial](grpc::Status end) {
    thread_.Post([this, dial, end = std::move(end)] { OnDialled(dial, end); });
  });
}

void LinkRoute::EndDials() {
  dialling_since_.reset();
  for (Dial& dial : dials_) {
    if (!std::exchange(dial.given_up, true)) dial.context.TryCancel();
  }
}

void LinkRoute::OnDialled(std::list<Dial>::iterator dial, const grpc::Status& status) {
  if (!dial->given_up) {
    if (status.ok()) {
      TakeOver(*dial);
    } else if (thread_.Now() - dial->begun < kRefusalTimeMax) {
      FailWaiting(absl::UnavailableError(AboutPort(dial->connection->WhyNotConnected(status))));
    }
  }
  dials_.erase(dial);
  Advance();
}

void LinkRoute::TakeOver(Dial& dial) {
  if (security_.check) {
    const absl::Status counts = security_.check(dial.context.peer(), ChainOf(dial.context.auth_context().get()));
    if (!counts.ok())
      return FailWaiting(absl::UnavailableError(AboutPort(absl::StrCat("is shut out: ", counts.message()))));
  }
  // The earlier dials got no answer, so the network was partitioned and the old connection is not just slow. TCP may
  // back off for minutes on that connection, so fail its calls now.
  if (dial.begun - dialling_since_.value_or(dial.begun) >= kLinkSilenceMax) {
    GiveUpSent(absl::UnavailableError(AboutPort("was cut off, and the call was lost")));
  }
  dial.given_up = true;
  EndDials();
  connection_ = dial.connection;
  silent_since_.reset();
}

// ---- Time ----

std::optional<MonotonicTime> LinkRoute::NextDial() const {
  if (closed_) return std::nullopt;
  if (connection_ == nullptr) return waiting_.empty() ? std::nullopt : std::optional(dials_from_);
  if (sent_.empty() || !silent_since_.has_value()) return std::nullopt;
  return std::max(dials_from_, *silent_since_ + kLinkSilenceMax);
}

void LinkRoute::Advance() {
  const MonotonicTime now = thread_.Now();
  for (auto call = waiting_.begin(); call != waiting_.end();) {
    if (call->deadline > now) {
      ++call;
    } else {
      call->done(NoAnswer());
      call = waiting_.erase(call);
    }
  }
  if (connection_ != nullptr) SendWaiting();
  if (NextDial().value_or(MonotonicTime::max()) <= now) BeginDial();

  MonotonicTime due = NextDial().value_or(MonotonicTime::max());
  for (const Exchange& call : waiting_) due = std::min(due, call.deadline);
  if (due != MonotonicTime::max() && (!timer_.has_value() || due < timer_at_)) {
    if (timer_.has_value()) thread_.loop().Cancel(*timer_);
    timer_at_ = due;
    timer_ = thread_.loop().RunAt(due, [this] {
      timer_.reset();
      Advance();
    });
  }
  if (idle()) on_idle_();
}

}  // namespace henge
