#include "tests/sim/cluster/refusal_checker.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kKeys = 20;
constexpr Duration kLookEvery = milliseconds(10);
// How long a client waits for the first owner before it asks the others, too, and for a lost connection.
constexpr Duration kOwnerPatience = milliseconds(300);
constexpr Duration kReconnect = milliseconds(50);
constexpr Duration kThinkTime = milliseconds(15);
constexpr int64_t kTouchMs = 3'600'000;  // how much longer a touched value lasts
// The operations of clients, each as often as it stands here.
constexpr ClientOp kJudgedOps[] = {ClientOp::kGet, ClientOp::kGet,    ClientOp::kGet,
                                   ClientOp::kPut, ClientOp::kDelete, ClientOp::kTouch};
constexpr ClientOp kJudgedRangeOps[] = {ClientOp::kPut, ClientOp::kCountRange, ClientOp::kDeleteRange};

constexpr uint64_t BitOf(int node) { return uint64_t{1} << node; }

// Only keys that have a value are touched.
bool IsServed(ClientOp op, const ClientReply& reply) {
  return reply.status.ok() || (op != ClientOp::kTouch && absl::IsNotFound(reply.status));
}

// How many owners must reach each other for the request.
uint32_t OwnersNeeded(ClientOp op, bool strict, uint32_t quorum, uint32_t owners) {
  // Each strict request but a blind put reads a majority (P14, P41, P50). So do the pages of a range's delete.
  const bool reads_majority = (strict && op != ClientOp::kPut) || op == ClientOp::kDeleteRange;
  return reads_majority ? std::max(quorum, owners / 2 + 1) : quorum;
}

// One request: its owners, and who may still answer it.
class JudgedCall : public std::enable_shared_from_this<JudgedCall> {
 public:
  using Done = std::function<void(const absl::Status& status, bool persisted)>;

  JudgedCall(Scene& scene, SimClient& client, ClientRequest request, std::vector<int> owners, Done done)
      : scene_(scene),
        client_(client),
        request_(std::move(request)),
        owners_(std::move(owners)),
        done_(std::move(done)),
        deadline_(scene.scheduler().now() + kJudgedDeadline) {}

  void Start() {
    ++open_;
    Ask(owners_[0], /*last=*/false);
    scene_.scheduler().After(kOwnerPatience, [call = shared_from_this()] { call->AskAll(); });
  }

 private:
  void AskAll() {
    if (ended_ || std::exchange(asked_all_, true)) return;
    open_ += static_cast<int>(owners_.size());
    for (int owner : owners_) Ask(owner, /*last=*/true);
  }

  // `last`: a refusal of this owner is final.
  void Ask(int owner, bool last) {
    const Duration left = deadline_ - scene_.scheduler().now();
    if (ended_ || left <= Duration{0}) return Refused(absl::DeadlineExceededError("the time ran out"));
    ClientRequest request = request_;
    request.budget = left;
    request.patient = last;
    request.retry = asked_all_ && IsMutation(request.op);
    client_.Call(MemberId(static_cast<uint32_t>(owner)), request, left + milliseconds(5),
                 [call = shared_from_this(), owner, last](absl::StatusOr<ClientReply> reply) {
                   call->OnReply(owner, last, std::move(reply));
                 });
  }

  void OnReply(int owner, bool last, absl::StatusOr<ClientReply> reply) {
    if (ended_) return;
    if (reply.ok() && IsServed(request_.op, *reply)) return End(absl::OkStatus());
    // A lost connection is no answer.
    if (!reply.ok() && absl::IsUnavailable(reply.status())) {
      if (!last) AskAll();
      scene_.scheduler().After(kReconnect, [call = shared_from_this(), owner, last] { call->Ask(owner, last); });
      return;
    }
    const absl::Status why = reply.ok() ? reply->status : reply.status();
    if (!last) AskAll();
    if (last && !absl::IsDeadlineExceeded(why)) return End(why);
    Refused(why);
  }

  void Refused(absl::Status why) {
    if (ended_) return;
    why_ = std::move(why);
    if (--open_ == 0) End(why_);
  }

  void End(const absl::Status& status) {
    ended_ = true;
    done_(status, asked_all_);
  }

  Scene& scene_;
  SimClient& client_;
  const ClientRequest request_;
  const std::vector<int> owners_;
  const Done done_;
  const SimTime deadline_;
  absl::Status why_;
  int open_ = 0;  // owners that may still answer
  bool asked_all_ = false;
  bool ended_ = false;
};

class RefusalRun {
 public:
  explicit RefusalRun(const RefusalRunOptions& options)
      : options_(options),
        random_(SimRandom(options.seed).Split("outages")),
        scene_({.seed = options.seed, .nodes = options.nodes, .planted = options.bug}) {}

  RefusalRunResult Run() {
    for (int i = 0; i < kKeys; ++i) scene_.Put(1 + i % options_.nodes, absl::StrCat("k", i), "v");
    const SimTime end = scene_.scheduler().now() + options_.duration;
    for (int i = 0; i < options_.clients; ++i) {
      clients_.push_back(std::make_unique<SimClient>(scene_.scheduler(), scene_.network(), ClientHost(200 + i)));
    }
    Look();
    Break();
    for (const auto& client : clients_) Next(*client);
    scene_.scheduler().RunUntilTrue([&] { return scene_.scheduler().now() >= end; }, end);
    stopped_ = true;
    scene_.scheduler().RunUntilTrue([this] { return running_ == 0; }, end + 2 * kJudgedDeadline);
    Judge();
    return std::move(result_);
  }

 private:
  struct Failure {
    std::string text;
    std::vector<int> owners;
    uint32_t needed;
    SimTime sent;
  };

  // Each put has a new key, so that siblings don't pile up. Deletes take such keys away. All other keys keep their
  // value.
  std::string KeyFor(ClientOp op) {
    if (op == ClientOp::kPut) {
      ++puts_;
      return options_.uses_ranges ? absl::StrCat("{w", puts_, "}key") : absl::StrCat("w", puts_);
    }
    if (IsRangeOp(op)) return absl::StrCat("{w", 1 + random_.Below(puts_ + 1), "}");
    if (op == ClientOp::kDelete) return absl::StrCat("w", 1 + random_.Below(puts_ + 1));
    return absl::StrCat("k", random_.Below(kKeys));
  }

  void Next(SimClient& client) {
    if (stopped_) return;
    const ClientOp op = options_.uses_ranges ? kJudgedRangeOps[random_.Below(std::size(kJudgedRangeOps))]
                                             : kJudgedOps[random_.Below(std::size(kJudgedOps))];
    const std::string key = KeyFor(op);
    Ask ask{.patience = kJudgedDeadline};
    std::vector<int> owners = scene_.Owners(key);
    ask.quorum = static_cast<uint32_t>(1 + random_.Below(owners.size()));
    ask.strict = random_.OneIn(2);
    if (op == ClientOp::kTouch) ask.expires_at_ms = scene_.WallMs() + kTouchMs;
    std::rotate(owners.begin(), owners.begin() + static_cast<int>(random_.Below(owners.size())), owners.end());
    ++result_.requests;
    ++running_;
    Failure failure{
        absl::StrCat(AbslText(TraitsOf(op).name), " ", key, ask.strict ? ", strict" : "", ", quorum ", ask.quorum),
        owners, OwnersNeeded(op, ask.strict, ask.quorum, static_cast<uint32_t>(owners.size())),
        scene_.scheduler().now()};
    const ClientRequest request = scene_.RequestOf(op, key, op == ClientOp::kPut ? "v" : "", ask);
    auto done = [this, &client, failure = std::move(failure)](const absl::Status& status, bool persisted) {
      --running_;
      result_.persisted += status.ok() && persisted ? 1 : 0;
      if (!status.ok()) {
        failures_.push_back(failure);
        const auto after = std::chrono::duration_cast<milliseconds>(scene_.scheduler().now() - failure.sent);
        absl::StrAppend(&failures_.back().text, " failed after ", after.count(), " ms: ", status.ToString());
      }
      scene_.scheduler().After(kThinkTime, [this, &client] { Next(client); });
    };
    std::make_shared<JudgedCall>(scene_, client, request, std::move(owners), std::move(done))->Start();
  }

  // ---- the outages

  SimNode& AnyNode() { return scene_.node(1 + static_cast<int>(random_.Below(static_cast<uint64_t>(options_.nodes)))); }
  void After(Duration time, std::function<void()> then) { scene_.scheduler().After(time, std::move(then)); }
  void BreakAgainAfter(Duration time) {
    After(time, [this] {
      if (!stopped_) Break();
    });
  }

  void Break() {
    const Duration span = milliseconds(300 + random_.Below(2700));
    SimNode& node = AnyNode();
    switch (options_.outage) {
      case Outage::kStalls:
        Stop(node, milliseconds(400));
        return BreakAgainAfter(seconds(1));
      case Outage::kStops:
        Stop(node, milliseconds(1200));
        return BreakAgainAfter(seconds(2));
      case Outage::kKills:
      case Outage::kPowerLosses:
        options_.outage == Outage::kKills ? node.Kill() : node.PowerLoss();
        StartAfter(node, span);
        break;
      case Outage::kColdStarts:
        for (int n = 1; n <= options_.nodes; ++n) {
          scene_.node(n).Kill();
          StartAfter(scene_.node(n), span + milliseconds(random_.Below(300)));
        }
        break;
      case Outage::kCuts:
        scene_.Isolate(static_cast<int>(node.member().value()));
        After(span, [this] { scene_.Heal(); });
        break;
      case Outage::kPartialCuts:
        const int a = static_cast<int>(node.member().value());
        scene_.CutBoth(a, a % options_.nodes + 1);
        After(span, [this] { scene_.Heal(); });
        break;
    }
    BreakAgainAfter(span + seconds(2));
  }

  void Stop(SimNode& node, Duration span) {
    node.Pause();
    node.set_paused(true);
    After(span, [&node] {
      node.Resume();
      node.set_paused(false);
    });
  }

  void StartAfter(SimNode& node, Duration span) {
    After(span, [this, &node] { scene_.Start(static_cast<int>(node.member().value())); });
  }

  // ---- the judgement

  void Look() {
    uint64_t up = 0;
    std::vector<uint64_t> joined(static_cast<size_t>(options_.nodes) + 1);
    for (int a = 1; a <= options_.nodes; ++a) {
      if (scene_.node(a).running() && !scene_.node(a).paused()) up |= BitOf(a);
      for (int b = 1; b <= options_.nodes; ++b) {
        const auto from = static_cast<HostId>(a), to = static_cast<HostId>(b);
        const bool cut = scene_.network().IsCut(from, to) || scene_.network().IsCut(to, from);
        if (!cut) joined[static_cast<size_t>(a)] |= BitOf(b);
      }
    }
    log_.Look(scene_.scheduler().now(), up, std::move(joined));
    if (!stopped_ || running_ > 0) After(kLookEvery, [this] { Look(); });
  }

  void Judge() {
    result_.failed = static_cast<int>(failures_.size());
    for (const Failure& failure : failures_) {
      if (!log_.Served(failure.owners, failure.needed, failure.sent, failure.sent + kJudgedDeadline)) continue;
      result_.violations.push_back({"I23", failure.text});
    }
    if (running_ > 0) result_.violations.push_back({"I17", absl::StrCat(running_, " requests never ended")});
  }

  const RefusalRunOptions options_;
  SimRandom random_;
  Scene scene_;
  std::vector<std::unique_ptr<SimClient>> clients_;
  ReachLog log_;
  std::vector<Failure> failures_;
  RefusalRunResult result_;
  uint64_t puts_ = 0;
  int running_ = 0;
  bool stopped_ = false;
};

}  // namespace

void ReachLog::Look(SimTime at, uint64_t up, std::vector<uint64_t> joined) {
  samples_.push_back({at, up, std::move(joined)});
}

bool ReachLog::Served(const std::vector<int>& owners, uint32_t needed, SimTime from, SimTime to) const {
  uint64_t of_key = 0;
  for (int owner : owners) of_key |= BitOf(owner);
  // Each group of owners that could serve the request.
  for (uint64_t group = of_key; group != 0; group = (group - 1) & of_key) {
    if (static_cast<uint32_t>(std::popcount(group)) < needed) continue;
    const Sample* since = nullptr;
    for (const Sample& sample : samples_) {
      if (sample.at < from || sample.at > to) continue;
      bool whole = (sample.up & group) == group;
      for (int owner : owners) {
        whole &= (group & BitOf(owner)) == 0 || (sample.joined[static_cast<size_t>(owner)] & group) == group;
      }
      if (!whole) {
        since = nullptr;
      } else if (since == nullptr) {
        since = &sample;
      } else if (sample.at - since->at >= kServedAfter) {
        return true;
      }
    }
  }
  return false;
}

RefusalRunOptions RefusalRunOptions::FromSeed(uint64_t seed) {
  RefusalRunOptions options{.seed = seed};
  options.outage = static_cast<Outage>(seed % (static_cast<uint64_t>(Outage::kLast) + 1));
  SimRandom random = SimRandom(seed).Split("refusals");
  options.nodes = random.OneIn(3) ? 5 : 3;
  return options;
}

RefusalRunResult RunThroughOutages(const RefusalRunOptions& options) { return RefusalRun(options).Run(); }

}  // namespace henge::sim
