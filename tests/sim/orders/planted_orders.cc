#include "tests/sim/orders/planted_orders.h"

#include <iterator>
#include <memory>
#include <utility>

namespace henge::sim {
namespace {

// Serves the first half of the request's items, and then the rest.
void ServeInHalves(const SimClientServer::Handler& serve, ClientRequest first, SimClientServer::ReplyFn reply) {
  ClientRequest second = first;
  const auto half = std::ssize(first.items) / 2;
  first.items.erase(first.items.begin() + half, first.items.end());
  second.items.erase(second.items.begin(), second.items.begin() + half);
  second.key = second.items.front().key;
  if (IsMutation(second.op)) ++second.op_id.high;
  serve(std::move(first), [serve, half, second, reply = std::move(reply)](ClientReply before) mutable {
    if (!before.status.ok()) return reply(std::move(before));
    serve(std::move(second), [half, results = before.results, reply = std::move(reply)](ClientReply after) mutable {
      after.results.insert(after.results.begin(), results.begin(), results.end());
      if (after.failed_item > 0) after.failed_item += static_cast<uint32_t>(half);
      reply(std::move(after));
    });
  });
}

}  // namespace

void ServeWithShopBug(PlantedBug bug, const SimClientServer::Handler& serve, ClientRequest request,
                      SimClientServer::ReplyFn reply) {
  const auto is = [bug, op = request.op](PlantedBug wanted, ClientOp of) { return bug == wanted && op == of; };
  const bool tears =
      is(PlantedBug::kTornTransactions, ClientOp::kTransact) || is(PlantedBug::kTornReads, ClientOp::kGetMany);
  if (tears && request.items.size() > 1) return ServeInHalves(serve, std::move(request), std::move(reply));
  if (is(PlantedBug::kRecountedRetries, ClientOp::kTransact) || is(PlantedBug::kForgottenClaims, ClientOp::kSet)) {
    request.op_id.high += request.attempt;
    request.retry = false;
    request.retry_age = Duration{0};
    request.attempt = 1;
  }
  if (is(PlantedBug::kLateRangeDeletes, ClientOp::kDeleteRange)) request.valid_until.reset();
  if (bug == PlantedBug::kUnboundedRanges && request.range != nullptr) {
    request.range = std::make_shared<RangeBounds>(RangeBounds{request.range->start, "", request.range->cursor});
  }
  serve(std::move(request), [bug, reply = std::move(reply)](ClientReply answer) mutable {
    if (bug == PlantedBug::kMisnamedItems && answer.failed_item > 0) answer.failed_item = 1;
    reply(std::move(answer));
  });
}

}  // namespace henge::sim
