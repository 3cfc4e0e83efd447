#include "sites/shard/cut_calls.h"

#include "core/runtime/timer_await.h"
#include "sites/shard/shipper.h"

namespace henge {
namespace {

// How long requests are collected before they are sent in one call. Transfers that began together finish their disk
// reads within this time.
constexpr Duration kCutGatherTime = std::chrono::milliseconds(1);

}  // namespace

Completion<ParcelEnd> CutCalls::Offer(const Parcel& parcel) {
  Parcel& offer = offers_.emplace_back(Parcel{parcel.partition, parcel.stamp});
  for (const SharedRecord& record : parcel.records) {
    offer.records.push_back({record.share, record.is_page, record.key, {}, ObjectDigest(record.object)});
  }
  Completion<ParcelEnd> end = offer_ends_.emplace_back();
  SendSoon(offer.bytes() + offer.records.size() * kRecordOverheadBytes);
  return end;
}

Completion<CutPart::End> CutCalls::Send(CutPart part) {
  const size_t bytes = part.parcel.bytes();
  feed_.metrics.shipped_records += part.parcel.records.size();
  feed_.metrics.shipped_bytes += bytes;
  parts_.push_back(std::move(part));
  Completion<CutPart::End> end = part_ends_.emplace_back();
  SendSoon(bytes + kRecordOverheadBytes);
  return end;
}

// The question overtakes the parts that are queued for the link. The answer is then back, and the patches for `part`
// are ready, by the time those parts have left.
Task<CutPart::End> CutCalls::AskAboutOutline(CutPart part) {
  const std::string address = feed_.link.target.address;
  CutShipment shipment;
  shipment.parts.emplace_back(std::move(part)).is_outline = true;
  Task<absl::StatusOr<std::string>> asking = feed_.pipe.ExchangeAhead(EncodeLinkCall(core_.HeaderFor(feed_), shipment));
  const absl::StatusOr<std::string> answer = co_await asking;
  AnswerTo<CutShipment> reply = ParseAnswer<CutShipment>(answer);
  CutPart::End end{.why = std::string(reply.status().message())};
  if (reply.ok() && !reply->ends.empty()) end = std::move(reply->ends.front());
  if (!end.why.empty()) core_.NoteEnd(feed_, address, end.why);
  co_return end;
}

void CutCalls::SendSoon(size_t bytes) {
  bytes_ += bytes;
  if (bytes_ >= std::min(kShipmentBytesMax, feed_.pipe.window_bytes() / 2)) {
    tasks_.Spawn(SendOffers());
    tasks_.Spawn(SendParts());
  } else if (!std::exchange(gathers_, true)) {
    tasks_.Spawn(SendAfterPause());
  }
}

Task<void> CutCalls::SendAfterPause() {
  co_await SleepUntil(core_.env.executor, core_.now() + kCutGatherTime);
  gathers_ = false;
  tasks_.Spawn(SendOffers());
  tasks_.Spawn(SendParts());
}

Task<void> CutCalls::SendOffers() {
  std::vector<Completion<ParcelEnd>> ends = std::exchange(offer_ends_, {});
  if (ends.empty()) co_return;
  const std::string address = feed_.link.target.address;
  Task<absl::StatusOr<std::string>> asking = feed_.pipe.Exchange(
      EncodeLinkCall(core_.HeaderFor(feed_), Shipment{.is_offer = true, .parcels = std::exchange(offers_, {})}));
  const absl::StatusOr<std::string> answer = co_await asking;
  AnswerTo<Shipment> reply = ParseAnswer<Shipment>(answer);
  if (!reply.ok()) reply = Shipment::Reply{{}, std::string(reply.status().message())};
  reply->ends.resize(ends.size());
  if (!std::ranges::all_of(reply->ends, &ParcelEnd::done)) core_.NoteEnd(feed_, address, reply->why);
  for (size_t i = 0; i < ends.size(); ++i) ends[i].Set(std::move(reply->ends[i]));
}

Task<void> CutCalls::SendParts() {
  bytes_ = 0;
  std::vector<Completion<CutPart::End>> ends = std::exchange(part_ends_, {});
  if (ends.empty()) co_return;
  const std::string address = feed_.link.target.address;
  Task<absl::StatusOr<std::string>> asking =
      feed_.pipe.Exchange(EncodeLinkCall(core_.HeaderFor(feed_), CutShipment{std::exchange(parts_, {})}));
  const absl::StatusOr<std::string> answer = co_await asking;
  AnswerTo<CutShipment> reply = ParseAnswer<CutShipment>(answer);
  std::string failure(reply.status().message());
  if (!reply.ok()) reply = CutShipment::Reply();
  reply->ends.resize(ends.size());
  for (const CutPart::End& end : reply->ends) {
    if (failure.empty()) failure = end.why;
  }
  core_.NoteEnd(feed_, address, failure);
  for (size_t i = 0; i < ends.size(); ++i) ends[i].Set(std::move(reply->ends[i]));
}

}  // namespace henge
