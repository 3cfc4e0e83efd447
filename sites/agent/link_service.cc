#include "sites/agent/link_service.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

// Of the calls of all sites that this node works on.
constexpr size_t kLinkBytesInProgressMax = size_t{64} << 20;
constexpr size_t kLinkCallOverheadBytes = 4096;

}  // namespace

void LinkService::Serve(const std::optional<std::string>& caller, const std::string& request, ReplyFn reply) {
  std::optional<LinkMessage> message = DecodeFields<LinkMessage>(request);
  if (!message.has_value())
    return reply(absl::InvalidArgumentError("the bytes are no message of a link between sites"));
  absl::Status may = CheckCaller(caller, *message);
  if (may.ok() && bytes_in_progress_ > kLinkBytesInProgressMax && !std::holds_alternative<Heartbeat>(message->call)) {
    may = absl::UnavailableError("the node there has too many shipments to store");
  }
  if (!may.ok()) return reply(EncodeLinkAnswer(may));
  Caller from{message->header.from, caller.value_or("")};
  tasks_.Spawn(Reply(std::move(from), *std::move(message), request.size() + kLinkCallOverheadBytes, std::move(reply)));
}

absl::Status LinkService::CheckCaller(const std::optional<std::string>& caller, const LinkMessage& message) const {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  const LinkHeader& header = message.header;
  if (core_.stopped) return absl::UnavailableError("the node there is shutting down");
  HENGE_RETURN_IF_ERROR(
      CheckFeature("a link between sites", kLevelOfSites, std::min(header.level, ring->state().level)));
  if (std::holds_alternative<Probe>(message.call)) return absl::OkStatus();
  if (sites.self != header.to || !sites.is_site()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the cluster at this address is ",
                     sites.is_site() ? absl::StrCat("another site, ", sites.own().name) : "no site",
                     ": finish 'henge site add', or correct the address; if the site is lost, remove it by force"));
  }
  const Site* const site = sites.map.Find(header.from);
  if (site == nullptr || site->id == sites.self) return absl::UnavailableError("it has not heard of this site yet");
  if (caller.has_value() && *caller != site->name) {
    return absl::UnauthenticatedError(absl::StrCat("this node's certificate names \"", *caller, "\", not the site ",
                                                   site->name, ": issue one by 'henge pki issue --site ", site->name,
                                                   "'"));
  }
  if (site->is_removed()) return absl::PermissionDeniedError(absl::StrCat("the site ", site->name, " was removed"));
  if (!std::holds_alternative<Shipment>(message.call) && !std::holds_alternative<JointCall>(message.call))
    return absl::OkStatus();
  if (sites.IsPaused(site->id)) {
    return absl::UnavailableError(
        absl::StrCat("the link is paused there: run 'henge site resume ", site->name, "' at ", sites.own().name));
  }
  return core_.IsLinked(site->id) ? absl::OkStatus()
                                  : absl::UnavailableError("one of the two sites is joining or behind");
}

Task<void> LinkService::Reply(Caller from, LinkMessage message, size_t bytes, ReplyFn reply) {
  bytes_in_progress_ += bytes;
  Task<Bytes> answering = std::visit([&](auto& call) { return Answer(&from, std::move(call)); }, message.call);
  const Bytes answered = co_await answering;
  bytes_in_progress_ -= bytes;
  // That code would tell the caller that its site was removed.
  reply(EncodeLinkAnswer(
      absl::IsPermissionDenied(answered.status()) ? absl::UnavailableError(answered.status().message()) : answered));
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* from, Probe /*probe*/) {
  const RingPtr ring = core_.ring();
  co_return EncodeFields(Probe::Reply{ClusterIdentity(ring->state()), ring->state().sites.self, from->certificate});
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* from, Heartbeat /*heartbeat*/) {
  co_return EncodeFields(watch_.Answer(from->site));
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* /*from*/, MapExchange exchange) {
  const Completion<absl::Status> joining = core_.JoinMap(std::move(exchange.map));
  const absl::Status joined = co_await joining;
  if (!joined.ok()) co_return joined;
  co_return EncodeFields(MapExchange{core_.ring()->state().sites.map});
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* from, Shipment shipment) {
  Completion<Shipment::Reply> stored;
  distributor_.Take(from->site, std::move(shipment),
                    [stored](Shipment::Reply reply) mutable { stored.Set(std::move(reply)); });
  const Shipment::Reply reply = co_await stored;
  co_return EncodeFields(reply);
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* /*from*/, JointCall call) {
  const auto asking = core_.AskMember(core_.ring()->Owners(call.partition).front(), call);
  const AnswerTo<JointCall> reply = co_await asking;
  if (!reply.ok()) co_return absl::UnavailableError("a member is down or does not answer");
  co_return EncodeFields(*reply);
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* /*from*/, ShareCheck check) {
  const absl::Status room = co_await core_.CheckRoomFor(std::move(check.map));
  if (!room.ok()) co_return room;
  co_return EncodeFields(NoFields());
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* /*from*/, HomeChange change) {
  if (absl::Status may = core_.CheckMayHandOver(change.home); !may.ok()) co_return may;
  const Completion<absl::Status> changing = core_.Edit([change](ClusterState* state) {
    return ChangeHome(change.share, change.home, change.only_writer, /*force=*/false, state);
  });
  const absl::Status changed = co_await changing;
  if (!changed.ok()) co_return changed;
  co_return EncodeFields(MapExchange{core_.ring()->state().sites.map});
}

}  // namespace henge
