#include "sites/agent/member_service.h"

#include <algorithm>
#include <utility>

namespace henge {

void MemberService::Serve(MemberId from, const std::string& body, ControlService::ReplyFn reply) {
  if (core_.ring()->state().FindMember(from) == nullptr) return reply(absl::PermissionDeniedError("it is no member"));
  std::optional<MemberMessage> message = DecodeFields<MemberMessage>(body);
  if (!message.has_value())
    return reply(absl::InvalidArgumentError("a message about sites that is truncated or corrupt"));
  // A member that doesn't yet know that its cluster is a site can't answer a StampCall, since the stamp depends on the
  // site map.
  if (std::holds_alternative<StampCall>(*message) && !core_.ring()->state().sites.is_site()) {
    return reply(absl::UnavailableError("it has another cluster state"));
  }
  tasks_.Spawn(Reply(from, *std::move(message), std::move(reply)));
}

Task<void> MemberService::Reply(MemberId from, MemberMessage message, ControlService::ReplyFn reply) {
  Task<std::string> answering = std::visit([&](auto& call) { return Answer(from, std::move(call)); }, message);
  std::string answer = co_await answering;
  reply(std::move(answer));
}

Task<std::string> MemberService::Answer(MemberId /*from*/, Delivery delivery) {
  std::map<int, std::pair<Delivery, std::vector<size_t>>> of_shards;
  for (size_t i = 0; i < delivery.parcels.size(); ++i) {
    auto& [part, places] = of_shards[core_.ShardOf(delivery.parcels[i].parcel.partition)];
    part.from = delivery.from;
    part.is_offer = delivery.is_offer;
    part.parcels.push_back(std::move(delivery.parcels[i]));
    places.push_back(i);
  }
  std::vector<Completion<Shipment::Reply>> asked;
  asked.reserve(of_shards.size());
  for (auto& [shard, work] : of_shards) {
    asked.push_back(
        core_.AskShard<Shipment::Reply>(shard, [part = std::move(work.first)](SiteShard& there, auto done) mutable {
          there.Take(std::move(part), std::move(done));
        }));
  }
  std::vector<Shipment::Reply> parts = co_await AgentCore::AwaitAll(std::move(asked));
  Shipment::Reply reply{std::vector<ParcelEnd>(delivery.parcels.size())};
  auto part = parts.begin();
  for (const auto& [shard, work] : of_shards) {
    for (size_t i = 0; i < work.second.size(); ++i) reply.ends[work.second[i]] = std::move(part->ends[i]);
    if (reply.why.empty()) reply.why = std::move(part->why);
    ++part;
  }
  co_return EncodeFields(reply);
}

Task<std::string> MemberService::Answer(MemberId /*from*/, MissedParcels missed) {
  std::map<int, MissedParcels> of_shards;
  for (const PartitionId partition : missed.partitions)
    of_shards[core_.ShardOf(partition)].partitions.push_back(partition);
  for (auto& [shard, part] : of_shards)
    core_.on_shard(shard, [its = std::move(part)](SiteShard& there) { there.Take(its); });
  co_return EncodeFields(NoFields());
}

Task<std::string> MemberService::Answer(MemberId from, Receipt receipt) {
  std::vector<Receipt> of_shards(static_cast<size_t>(core_.shards),
                                 Receipt{receipt.site, receipt.lag_ms, receipt.walks});
  for (const Receipt::Record& record : receipt.records)
    of_shards[core_.ShardOf(record.partition)].records.push_back(record);
  for (int i = 0; i < core_.shards; ++i) {
    core_.on_shard(i, [from, its = std::move(of_shards[i])](SiteShard& there) { there.Take(from, its); });
  }
  co_return EncodeFields(NoFields());
}

Task<std::string> MemberService::Answer(MemberId from, StagingNews news) {
  core_.on_shard(core_.ShardOf(news.partition), [from, news](SiteShard& there) { there.Take(from, news); });
  co_return EncodeFields(NoFields());
}

Task<std::string> MemberService::Answer(MemberId /*from*/, BarrierOpening /*opening*/) {
  BarrierOpening::Reply reply{core_.settled(), {}};
  std::vector<Completion<std::vector<MemberId>>> asked;
  asked.reserve(static_cast<size_t>(core_.shards));
  for (int i = 0; i < core_.shards; ++i) {
    asked.push_back(
        core_.AskShard<std::vector<MemberId>>(i, [](SiteShard& there, auto done) { done(there.HintTargets()); }));
  }
  const std::vector<std::vector<MemberId>> parts = co_await AgentCore::AwaitAll(std::move(asked));
  for (const std::vector<MemberId>& part : parts)
    reply.hint_targets.insert(reply.hint_targets.end(), part.begin(), part.end());
  co_return EncodeFields(reply);
}

Task<std::string> MemberService::Answer(MemberId /*from*/, BarrierCall call) {
  // This member may have restarted with another number of shards since it issued the tickets, one for each shard. The
  // restart has made them invalid anyway.
  call.tickets.resize(static_cast<size_t>(core_.shards));
  std::vector<Completion<BarrierCall::Reply>> asked;
  asked.reserve(call.tickets.size());
  for (int i = 0; i < core_.shards; ++i) {
    const BarrierCall its{call.site, call.marks, std::vector(1, call.tickets[i])};
    asked.push_back(core_.AskShard<BarrierCall::Reply>(
        i, [its](SiteShard& there, auto done) { there.Take(its, std::move(done)); }));
  }
  const std::vector<BarrierCall::Reply> parts = co_await AgentCore::AwaitAll(std::move(asked));
  BarrierCall::Reply reply{.done = std::ranges::all_of(parts, &BarrierCall::Reply::done)};
  for (const BarrierCall::Reply& part : parts) reply.tickets.push_back(part.tickets.front());
  co_return EncodeFields(reply);
}

Task<std::string> MemberService::Answer(MemberId /*from*/, PointNews news) {
  if (const auto link = core_.links_to.find(news.point.site); link != core_.links_to.end())
    link->second.NoteBarrier(news.point, core_.WallMs());
  co_return EncodeFields(NoFields());
}

Task<std::string> MemberService::Answer(MemberId /*from*/, ReportCall /*call*/) {
  const MemberBacklog report = co_await core_.Report();
  co_return EncodeFields(report);
}

// The reply doesn't wait until the shards have marked their records for the check. A later request for a report still
// sees those marks, because it reaches the shards through the same queues.
Task<std::string> MemberService::Answer(MemberId /*from*/, CheckCall call) {
  for (int i = 0; i < core_.shards; ++i) core_.on_shard(i, [call](SiteShard& there) { there.Take(call); });
  co_return EncodeFields(NoFields());
}

Task<std::string> MemberService::Answer(MemberId /*from*/, StampCall call) {
  co_return EncodeFields(ShipmentStamp(core_.eras(call.partition), core_.ring()->state().sites.own().generation));
}

Task<std::string> MemberService::Answer(MemberId /*from*/, StartCall /*call*/) {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  co_return EncodeFields(StartCall::Reply{core_.is_start_checked, sites.is_site() ? sites.own().cold_start_ms : 0});
}

Task<std::string> MemberService::Answer(MemberId /*from*/, RootCall call) {
  std::map<int, RootCall> of_shards;
  for (const PartitionId partition : call.partitions)
    of_shards[core_.ShardOf(partition)].partitions.push_back(partition);
  std::vector<Completion<RootCall::Reply>> asked;
  asked.reserve(of_shards.size());
  for (auto& [shard, part] : of_shards) {
    asked.push_back(core_.AskShard<RootCall::Reply>(
        shard, [its = std::move(part)](SiteShard& there, auto done) { done(there.Take(its)); }));
  }
  const std::vector<RootCall::Reply> parts = co_await AgentCore::AwaitAll(std::move(asked));
  RootCall::Reply roots;
  for (const RootCall::Reply& part : parts) roots.insert(roots.end(), part.begin(), part.end());
  co_return EncodeFields(roots);
}

Task<std::string> MemberService::Answer(MemberId /*from*/, JointCall call) {
  const int shard = core_.ShardOf(call.partition);
  const Completion<JointCall::Reply> asking = core_.AskShard<JointCall::Reply>(
      shard,
      [its = std::move(call)](SiteShard& there, auto done) mutable { there.Take(std::move(its), std::move(done)); });
  const JointCall::Reply reply = co_await asking;
  co_return EncodeFields(reply);
}

}  // namespace henge
