#include "tests/sim/sites/sim_links.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"

namespace henge::sim {
namespace {

SitePlace PlaceOfAddress(const std::string& address) {
  const std::vector<std::string> parts = absl::StrSplit(address, absl::ByAnyChar("-:"));
  SitePlace place{.site = -1};
  if (parts.size() != 4 || !absl::SimpleAtoi(parts[1], &place.site) || !absl::SimpleAtoi(parts[2], &place.node)) {
    return {.site = -1};
  }
  return place;
}

}  // namespace

std::string LinkAddressOf(SitePlace place) { return absl::StrCat("site-", place.site, "-", place.node, ":7403"); }

// The sender's state of one call. Only the deadline timer owns it, so it is destroyed with the sender's process.
struct SimLinks::Caller {
  static void Answer(const std::weak_ptr<Caller>& weak, absl::StatusOr<std::string> answer) {
    const std::shared_ptr<Caller> caller = weak.lock();
    if (caller == nullptr) return;
    caller->loop.Post([caller, answer = std::move(answer)]() mutable {
      if (caller->done == nullptr) return;
      caller->loop.Cancel(caller->timer);
      std::exchange(caller->done, nullptr)(std::move(answer));
    });
  }

  Executor& loop;
  SiteLinks::Callback done;
  TimerId timer = {};
};

class SimLinks::End final : public SiteLinks {
 public:
  End(SimLinks& links, SitePlace place) : links_(links), place_(place) {}

  void Call(const LinkTarget& to, std::string request, MonotonicTime deadline, Executor& loop, Callback done) override {
    const auto caller = std::make_shared<Caller>(Caller{loop, std::move(done)});
    caller->timer = loop.RunAt(deadline, [caller] {
      if (caller->done != nullptr)
        std::exchange(caller->done, nullptr)(absl::DeadlineExceededError("it does not answer"));
    });
    links_.Send(place_, to, request, caller);
  }

 private:
  SimLinks& links_;
  const SitePlace place_;
};

SimLinks::SimLinks(SimScheduler& scheduler, SimRandom random, WanOptions options, Directory directory)
    : scheduler_(scheduler), random_(std::move(random)), options_(options), directory_(std::move(directory)) {}

SimLinks::~SimLinks() = default;

SiteLinks& SimLinks::EndAt(SitePlace place) {
  std::unique_ptr<End>& end = ends_[place];
  if (end == nullptr) end = std::make_unique<End>(*this, place);
  return *end;
}

void SimLinks::Heal() {
  cuts_.clear();
  stalls_.clear();
  options_ = {.delay = options_.delay, .bytes_per_second = options_.bytes_per_second};
}

Duration SimLinks::DrawDelay() {
  const Duration detour =
      random_.Chance(options_.reorder) ? random_.Between(Duration(0), Duration(std::chrono::seconds(1))) : Duration(0);
  return options_.delay + random_.Exponential(options_.delay / 50) + detour;
}

Duration SimLinks::Occupy(int from, int to, size_t bytes) {
  if (options_.bytes_per_second == 0) return Duration{0};
  SimTime& until = busy_until_[{from, to}];
  until = std::max(until, scheduler_.now()) + std::chrono::microseconds(bytes * 1'000'000 / options_.bytes_per_second);
  return until - scheduler_.now();
}

void SimLinks::Count(const LinkMessage& message, size_t bytes) {
  figures_.bytes += bytes;
  ++(std::holds_alternative<Heartbeat>(message.call) ? figures_.heartbeats : figures_.other_calls);
  if (const auto* const cuts = std::get_if<CutShipment>(&message.call); cuts != nullptr) {
    for (const CutPart& part : cuts->parts)
      figures_.shipped_records += part.is_outline ? 0 : part.parcel.records.size();
  }
  const auto* const shipment = std::get_if<Shipment>(&message.call);
  if (shipment == nullptr) return;
  for (const Parcel& parcel : shipment->parcels) {
    (shipment->is_offer ? figures_.offered_records : figures_.shipped_records) += parcel.records.size();
  }
}

void SimLinks::Send(SitePlace from, const LinkTarget& to, const std::string& request,
                    const std::weak_ptr<Caller>& caller) {
  std::optional<LinkMessage> message = DecodeFields<LinkMessage>(request);
  HENGE_CHECK(message.has_value());
  Count(*message, request.size());
  const auto trip = std::make_shared<LinkTrip>(LinkTrip{from, PlaceOfAddress(to.address), *std::move(message)});
  if (directory_.node(trip->to) == nullptr || directory_.name(trip->to.site) != to.site) {
    return Caller::Answer(caller, absl::UnavailableError("nobody with its certificate listens there"));
  }
  if (const std::optional<std::string> reply = tap_->OnSend(trip.get()); reply.has_value()) {
    return void(scheduler_.After(DrawDelay(), [caller, reply] { Caller::Answer(caller, EncodeLinkAnswer(*reply)); }));
  }
  const auto& call = trip->message.call;
  const bool ships = std::holds_alternative<Shipment>(call) || std::holds_alternative<CutShipment>(call) ||
                     std::holds_alternative<CallPiece>(call);
  const bool is_stalled = ships && stalls_.contains({from.site, trip->to.site});
  if (is_stalled || !Passes(from.site, trip->to.site)) return;
  if (random_.Chance(options_.late_copy)) Inject(*trip, random_.Between(options_.delay, options_.late_max));
  scheduler_.After(DrawDelay() + Occupy(from.site, trip->to.site, request.size()),
                   [this, trip, caller] { Arrive(trip, caller); });
}

void SimLinks::Inject(LinkTrip trip, Duration delay) {
  Count(trip.message, 0);
  trip.is_late = true;
  scheduler_.After(delay, [this, copy = std::make_shared<LinkTrip>(std::move(trip))] { Arrive(copy, {}); });
}

void SimLinks::Arrive(const TripPtr& trip, const std::weak_ptr<Caller>& caller) {
  if (IsCut(trip->from.site, trip->to.site)) return;
  tap_->OnArrival(trip.get());
  SimNode& node = *directory_.node(trip->to);
  if (!node.running()) return Return(trip, absl::UnavailableError("the connection is refused"), caller);
  node.node().ServeLink(directory_.name(trip->from.site), EncodeFields(trip->message),
                        [this, trip, caller](absl::StatusOr<std::string> answer) {
                          HENGE_CHECK(answer.ok());
                          Return(trip, std::move(answer), caller);
                        });
}

void SimLinks::Return(const TripPtr& trip, absl::StatusOr<std::string> answer, const std::weak_ptr<Caller>& caller) {
  if (!Passes(trip->to.site, trip->from.site)) return;
  const Duration delay = DrawDelay() + Occupy(trip->to.site, trip->from.site, answer.ok() ? answer->size() : 0);
  scheduler_.After(delay, [this, trip, caller, answer = std::move(answer)] {
    if (caller.expired() || IsCut(trip->to.site, trip->from.site)) return;
    if (!answer.ok()) return Caller::Answer(caller, answer);
    absl::StatusOr<std::string> reply = DecodeLinkAnswer(*answer);
    tap_->OnReply(*trip, &reply);
    Caller::Answer(caller, EncodeLinkAnswer(reply));
  });
}

}  // namespace henge::sim
