#include "node/frontend/grpc/orders/recovery_calls.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/rpc/status_convert.h"
#include "node/shards/node.h"

namespace henge {
namespace {

// A member that hangs must not take all the time of the caller, who wants to know about the others.
constexpr Duration kAcknowledgeTimeMax = std::chrono::seconds(3);

void AcknowledgementToProto(const LossAcknowledgement& result, v1::AcknowledgeLossReply* reply) {
  for (const LossAcknowledgement::OfMember& member : result.members) {
    v1::AcknowledgeLossReply::OfMember* to = reply->add_members();
    to->set_name(member.name);
    to->set_code(static_cast<uint32_t>(member.status.code()));
    to->set_message(MessageToWire(member.status));
    to->set_partitions(member.partitions);
  }
  for (PartitionId partition : result.partitions) reply->add_partitions(partition.value());
}

}  // namespace

void AcknowledgeLossOf(Node& node, Duration budget, v1::AcknowledgeLossReply* reply, Closure done) {
  node.executor(0).Post([&node, budget, reply, done = std::move(done)]() mutable {
    node.losses().AcknowledgeEverywhere(std::min(budget, kAcknowledgeTimeMax),
                                        [reply, done = std::move(done)](const LossAcknowledgement& result) mutable {
                                          AcknowledgementToProto(result, reply);
                                          done();
                                        });
  });
}

}  // namespace henge
