#include "sites/agent/link_service.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "sites/agent/site_checks.h"

namespace henge {
namespace {

// Maximum total size of the calls, from all sites, that this node works on at once.
constexpr size_t kLinkBytesInProgressMax = size_t{64} << 20;
constexpr size_t kLinkCallOverheadBytes = 4096;

}  // namespace

void LinkService::Serve(const std::optional<std::string>& caller, const std::string& request, ReplyFn reply,
                        bool was_in_pieces) {
  std::optional<LinkMessage> message = DecodeFields<LinkMessage>(request);
  if (!message.has_value())
    return reply(absl::InvalidArgumentError("the bytes are no message of a link between sites"));
  absl::Status may = CheckCaller(caller, *message);
  const bool is_heartbeat = std::holds_alternative<Heartbeat>(message->call);
  // The pieces of a large call don't count against kLinkBytesInProgressMax, because they have their own limit. Nor does
  // a call that was reassembled from pieces, because refusing it would waste bytes that have already crossed the link.
  const bool counts = !is_heartbeat && !std::holds_alternative<CallPiece>(message->call) && !was_in_pieces;
  if (may.ok() && bytes_in_progress_ > kLinkBytesInProgressMax && counts) {
    may = absl::UnavailableError("the node there has too many shipments to store");
  }
  if (!may.ok()) return reply(EncodeLinkAnswer(may));
  if (is_heartbeat) pieces_.DropAbandoned();
  if (!std::holds_alternative<Probe>(message->call)) tasks_.Spawn(NoteLevel(message->header));
  Caller from{message->header.from, caller};
  tasks_.Spawn(Reply(std::move(from), *std::move(message), request.size() + kLinkCallOverheadBytes, std::move(reply)));
}

Task<void> LinkService::NoteLevel(LinkHeader header) {
  const auto is_news = [header](const ClusterState& state) {
    return std::min(header.level, state.level) > state.sites.level && state.sites.self == header.to &&
           std::ranges::count(state.sites.upgraded, header.from) == 0;
  };
  if (!is_news(core_.ring()->state()) || std::exchange(notes_level_, true)) co_return;
  const Completion<absl::Status> noting = core_.Edit([is_news, header](ClusterState* state) {
    if (is_news(*state)) state->sites.upgraded.push_back(header.from);
    return absl::OkStatus();
  });
  [[maybe_unused]] const absl::Status noted = co_await noting;  // The site's next call retries a failure.
  notes_level_ = false;
}

absl::Status LinkService::CheckCaller(const std::optional<std::string>& caller, const LinkMessage& message) const {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  const LinkHeader& header = message.header;
  if (core_.stopped) return absl::UnavailableError("the node there is shutting down");
  HENGE_RETURN_IF_ERROR(
      CheckFeature("a link between sites", kLevelOfSites, std::min(header.level, ring->state().level)));
  const Member* const self = ring->state().FindMember(core_.self);
  if (self == nullptr || self->status == MemberStatus::kRemoved) return LeftClusterError();
  if (std::holds_alternative<Probe>(message.call)) {
    if (!sites.is_site() || header.level >= sites.level) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat("the sites have records of release ", ReleaseOf(sites.level),
                                                      ": upgrade the new cluster, finalize that, and add it then"));
  }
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
  const bool needs_cuts =
      std::holds_alternative<CutShipment>(message.call) || std::holds_alternative<CallPiece>(message.call);
  if (needs_cuts) HENGE_RETURN_IF_ERROR(CheckFeature("a cut", kLevelOfSiteCuts, ring->state().level));
  if (!needs_cuts && !std::holds_alternative<Shipment>(message.call) &&
      !std::holds_alternative<JointCall>(message.call) && !std::holds_alternative<ReverseCheck>(message.call))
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
  // PERMISSION_DENIED is replaced, because on a link it tells the caller that its site was removed.
  reply(EncodeLinkAnswer(
      absl::IsPermissionDenied(answered.status()) ? absl::UnavailableError(answered.status().message()) : answered));
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* from, Probe /*probe*/) {
  const RingPtr ring = core_.ring();
  co_return EncodeFields(
      Probe::Reply{ClusterIdentity(ring->state()), ring->state().sites.self, from->certificate.value_or("")});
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

Task<LinkService::Bytes> LinkService::Answer(const Caller* from, CutShipment shipment) {
  std::vector<Completion<CutPart::End>> asked;
  asked.reserve(shipment.parts.size());
  for (CutPart& part : shipment.parts) asked.push_back(distributor_.Take(from->site, std::move(part)));
  std::vector<CutPart::End> ends = co_await AgentCore::AwaitAll(std::move(asked));
  co_return EncodeFields(CutShipment::Reply{std::move(ends)});
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* from, CallPiece piece) {
  Task<AnswerTo<CallPiece>> taking =
      pieces_.Take(from->site, std::move(piece), [this, from](const std::string& request, ReplyFn reply) {
        Serve(from->certificate, request, std::move(reply), /*was_in_pieces=*/true);
      });
  const AnswerTo<CallPiece> reply = co_await taking;
  if (!reply.ok()) co_return reply.status();
  co_return EncodeFields(*reply);
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* /*from*/, JointCall call) {
  const auto asking = core_.AskMember(core_.ring()->Owners(call.partition).front(), call);
  const AnswerTo<JointCall> reply = co_await asking;
  if (!reply.ok()) co_return absl::UnavailableError("a member is down or does not answer");
  co_return EncodeFields(*reply);
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* from, ReverseCheck check) {
  const AnswerTo<ReverseCheck> reply = co_await ServeReverseCheck(&core_, from->site, check);
  if (!reply.ok()) co_return reply.status();
  co_return EncodeFields(*reply);
}

Task<LinkService::Bytes> LinkService::Answer(const Caller* /*from*/, ShareCheck check) {
  const absl::Status capacity = co_await core_.CheckCapacityFor(std::move(check.map));
  if (!capacity.ok()) co_return capacity;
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
