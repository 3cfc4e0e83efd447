#include "tests/sim/orders/shop_client.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/retry_policy.h"
#include "core/base/text.h"
#include "core/model/ring/stored_key.h"

namespace henge::sim {
namespace {

constexpr int kFirstShopper = 500;  // The host number of the first client.
// The operation ids lie far above those of other workloads, since the monitor tells mutations apart by them.
constexpr uint64_t kFirstShopperId = uint64_t{7} * 1000 * 1000 * 1000 * 1000;
constexpr uint64_t kIdsOfShopper = uint64_t{1000} * 1000;
constexpr double kShoppersElsewhere = 0.2;
constexpr Duration kPageGrace = std::chrono::milliseconds(100);
constexpr Duration kInsistingPause = std::chrono::milliseconds(200);
constexpr int kInsistingAttemptsMax = 50;

}  // namespace

ShopClient::ShopClient(const ShopPlace& place, uint64_t seed, int number)
    : place_(place),
      host_(ClientHost(kFirstShopper + number)),
      random_(SimRandom(seed).Split("shopper", static_cast<uint64_t>(number))),
      client_({place.scheduler, place.network, place.ring, place.tracer}, host_, random_.Split("client"),
              kShoppersElsewhere),
      next_id_(kFirstShopperId + kIdsOfShopper * static_cast<uint64_t>(number)) {}

Task<void> ShopClient::Sleep(Duration time) {
  Completion<bool> over;
  place_.scheduler.After(time, [over]() mutable { over.Set(true); });
  co_await over;
}

Duration ShopClient::CauseMishap(const ClientRequest& request) {
  const RingPtr ring = place_.ring();
  const PartitionId partition = StoredKey(*ring->state().FindBucket(request.bucket), request.key).partition;
  const HostId first = HostOf(ring->Owners(partition).front());
  const Duration patience = RetryPolicy().patience;
  const SimTime until = place_.scheduler.now() + patience + random_.Between(patience / 10, patience);
  const uint64_t dice = random_.Below(4);
  if (dice == 0) place_.network.Clog(host_, first, until);
  if (dice == 1) place_.network.Clog(first, host_, until);
  if (dice == 2) {
    place_.scheduler.After(random_.Exponential(std::chrono::milliseconds(2)),
                           [this, first] { place_.network.BreakConnection(host_, first); });
  }
  if (dice < 3) return patience;
  // The client gets no reply, and is then cut off. So its retry comes after rounds of reaping, or after a split.
  const Duration length = random_.Between(2 * patience, 6 * patience);
  const SimTime end = place_.scheduler.now() + length;
  for (const std::unique_ptr<SimNode>& node : place_.nodes) {
    const HostId other = HostOf(node->member());
    place_.network.Clog(other, host_, end);
    place_.scheduler.After(patience / 2, [this, other, end] { place_.network.Clog(host_, other, end); });
  }
  return length + patience;
}

void ShopClient::NoteEnd(const std::string& what, const absl::Status& status, bool is_verdict) {
  const std::string ended = absl::StrCat(what, " -> ", status.ToString());
  place_.tracer.Event(Severity::kDebug, "ShopCallEnded", {{"call", ended}});
  if (status.ok() || is_verdict) return;
  if (absl::IsInvalidArgument(status) || absl::IsInternal(status) || absl::IsUnimplemented(status)) {
    place_.violations.push_back({"I58", "a valid call has failed: " + ended});
  } else if (place_.is_calm) {
    place_.violations.push_back({"I47", "a call has failed without a fault: " + ended});
  }
}

Task<ShopClient::Result> ShopClient::Call(ClientRequest request, double mishaps) {
  if (IsMutation(request.op)) request.op_id = {uint64_t{1} << 61, ++next_id_};
  Duration timeout = place_.timeout;
  if (random_.Chance(mishaps)) timeout += CauseMishap(request);
  std::string what = absl::StrCat(AbslText(TraitsOf(request.op).name), " ", request.bucket, " ", request.key);
  place_.tracer.Event(Severity::kDebug, "ShopCallBegun", {{"call", what}});
  Completion<Result> ended;
  client_.Start(std::move(request), place_.scheduler.now() + timeout, [this, ended](Result result) {
    place_.scheduler.After(Duration{0}, [into = ended, result]() mutable { into.Set(std::move(result)); });
  });
  Result result = co_await ended;
  const ClientReply& reply = result.reply;
  // A retry can't learn the outcome of an attempt from before a conversion.
  const bool is_converted = result.attempts > 1 && absl::IsUnknown(reply.status);
  absl::StrAppend(&what, " via ", result.via, ", number ", reply.number, ", outcome ", static_cast<int>(reply.outcome));
  NoteEnd(what, reply.status,
          result.answered || absl::IsAborted(reply.status) || reply.failed_item > 0 || is_converted);
  co_return result;
}

Task<RangeResult> ShopClient::ReadPage(RangeQuery query) {
  SimNode& node = AnyNode();
  std::string what = absl::StrCat("range ", query.bucket, " ", query.prefix, " at ", node.name());
  place_.tracer.Event(Severity::kDebug, "ShopCallBegun", {{"call", what}});
  query.budget = place_.timeout;
  query.patient = place_.is_calm || random_.OneIn(2);
  absl::StatusOr<Pass<RangeQuery>> pass = absl::UnavailableError("the node is down");
  if (node.running()) pass = node.node().door().Admit({"simulated", ""}, std::move(query));
  Completion<RangeResult> ended;
  const auto end_after = [&scheduler = place_.scheduler, ended](Duration delay, RangeResult page) {
    scheduler.After(delay, [into = ended, page = std::move(page)]() mutable { into.Set(std::move(page)); });
  };
  if (pass.ok()) {
    end_after(place_.timeout + kPageGrace, {absl::DeadlineExceededError("no answer")});
    node.node().Range(*std::move(pass), [end_after](RangeResult&& page) { end_after(Duration{0}, std::move(page)); });
  } else {
    end_after(Duration{0}, {pass.status()});
  }
  RangeResult page = co_await ended;
  absl::StrAppend(&what, ", ", page.entries.size(), " keys", page.facts.partial ? ", partial" : "");
  NoteEnd(what, page.status, /*is_verdict=*/false);
  co_return page;
}

Task<CommandEnd> ShopClient::RunCommands(CommandRequest request) {
  request.budget = place_.timeout;
  Completion<CommandEnd> ended;
  SendCommands(place_.scheduler, AnyNode(), std::move(request),
               [ended](CommandEnd end) mutable { ended.Set(std::move(end)); });
  co_return co_await ended;
}

Task<void> ShopClient::Insist(std::string what, std::function<Task<bool>()> attempt) {
  for (int attempts = 0; attempts < kInsistingAttemptsMax; ++attempts) {
    const bool has_succeeded = co_await attempt();
    if (has_succeeded) co_return;
    co_await Sleep(kInsistingPause);
  }
  place_.violations.push_back({"I17", what + " keeps failing"});
}

}  // namespace henge::sim
