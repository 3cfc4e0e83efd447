#include "tools/chaos/workloads/load.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"
#include "tools/chaos/cluster/convergence.h"
#include "tools/chaos/cluster/site_orders.h"

namespace henge::chaos {
namespace {

constexpr int kClientsPerSdk = 8;
constexpr int kLastDatabase = 15;
constexpr int kFinalReadAttempts = 5;
constexpr std::chrono::seconds kSetUpTime{30};

}  // namespace

absl::Status Load::CreateBuckets(const std::string& prefix) {
  const std::string endpoints = absl::StrJoin(servers_.ClientAddressesOf(servers_.sites().front()), ",");
  const bool shares = servers_.sites().size() > 1;
  const AdminOptions admin(kSetUpTime, servers_.tls());
  HENGE_ASSIGN_OR_RETURN(const std::vector<BucketView> present, ListBuckets(endpoints, admin));
  int database = kLastDatabase;
  uint64_t version = 0;
  for (const Workload& workload : options_.workloads) {
    const BucketUse use = workload.bucket;
    if (buckets_.contains(use)) continue;
    BucketOptions bucket{.name = prefix + NameOf(use), .kind = use == BucketUse::kStrict ? "typed" : NameOf(use)};
    if (use == BucketUse::kStrict) bucket.mode = "strict";
    if (use == BucketUse::kCached) bucket.max_memory_bytes = uint64_t{1} << 20;
    if (bucket.kind == "typed") bucket.placement = "spread";
    if (use != BucketUse::kVersioned) {
      while (std::ranges::count(present, std::optional(database), &BucketView::redis_db) > 0) --database;
      if (database < 0)
        return absl::FailedPreconditionError("too few Redis databases are free: drop the bucket of one");
      bucket.redis_db = database--;
    }
    bucket.shared = shares;
    HENGE_ASSIGN_OR_RETURN(version, CreateBucket(endpoints, bucket, admin));
    buckets_[use] = {bucket.name, bucket.redis_db.value_or(0)};
  }
  if (shares) return AwaitSharedBuckets(servers_, buckets_.size());
  return AwaitNodes(servers_.ClientAddresses(), kSetUpTime, servers_.tls(), [version](const NodeStatus& status) {
    return status.state_version < version ? "it doesn't know the new buckets" : "";
  });
}

SessionOptions Load::NewSession(const Workload& workload) {
  const Bucket& bucket = buckets_[workload.bucket];
  return {.client = sessions_++,
          .seed = options_.seed,
          .model = workload.model,
          .bucket = bucket.name,
          .database = bucket.database,
          .note = NameOf(workload.protocol)};
}

absl::Status Load::AddClients(const Workload& workload) {
  const ClientOptions sdk{.tls = servers_.tls(),
                          .connect_timeout = kSetUpTime,
                          .retry = {.patience = options_.patience},
                          .endpoints_only = !servers_.is_routable()};
  // A strict bucket takes writes only at its home site, which is the first site.
  const bool at_home = options_.at_home || workload.bucket == BucketUse::kStrict;
  std::vector<std::optional<Client>> shared(at_home ? 1 : servers_.sites().size());
  for (int i = 0; i < options_.clients; ++i) {
    const size_t site = i % shared.size();
    const auto place = static_cast<int>(i / shared.size());  // The client's index within its site.
    SessionOptions session = NewSession(workload);
    if (workload.protocol == Protocol::kResp) {
      session.route = [this, site, place](int detours) {
        const Nodes nodes = servers_.sites().at(site);
        return servers_.RespPortForWrites(nodes[(place + detours) % std::ssize(nodes)]);
      };
    } else {
      // Each watcher gets its own connections. With shared ones, all watchers would depend on the same node.
      if (place % kClientsPerSdk == 0 || workload.model == Model::kWatch) {
        std::vector<std::string> addresses = servers_.ClientAddressesOf(servers_.sites().at(site));
        std::ranges::rotate(addresses, addresses.begin() + place % std::ssize(addresses));
        HENGE_ASSIGN_OR_RETURN(shared[site], Client::Connect(absl::StrJoin(addresses, ","), sdk));
      }
      session.sdk = shared[site];
    }
    if (shared.size() > 1) session.note += " at " + SiteName(static_cast<int>(site));
    HENGE_RETURN_IF_ERROR(members_.emplace_back(workload, std::move(session), recorder_).worker->Prepare());
  }
  return absl::OkStatus();
}

absl::Status Load::Start() {
  for (const Workload& workload : options_.workloads) HENGE_RETURN_IF_ERROR(AddClients(workload));
  for (Member& member : members_) threads_.emplace_back([this, &member] { Work(member); });
  return absl::OkStatus();
}

// Runs one client until Stop(). All clients that work on the same kind of key start their steps at the same instants,
// so that the steps overlap even at a low rate.
void Load::Work(Member& member) {
  const Micros beat = options_.rate == 0 ? Micros(0) : Micros(std::chrono::seconds(members_.size())) / options_.rate;
  const Micros phase = beat * static_cast<int>(member.workload.model) / std::ssize(kModelNames);
  Micros rest{0};
  while (rest == Micros(0) ? !stop_.reason().has_value() : !stop_.WaitFor(rest)) {
    member.worker->Step();
    rest = beat == Micros(0) ? Micros(options_.pause) : beat - (recorder_.Now() + phase) % beat;
  }
  member.worker->Finish();
}

void Load::Stop() {
  stop_.Set({});
  threads_.clear();
}

absl::Status Load::ReadThrough(int node, const Workload& workload, SessionOptions options) const {
  options.is_final = true;
  options.note += " at " + NodeName(node);
  options.route = [this, node](int) { return servers_.RespPort(node); };
  if (workload.protocol == Protocol::kGrpc) {
    // A reader has no other node to go to. With patience it would take a slow node for a frozen one behind a load
    // balancer, and dial again. The TLS handshakes of all readers would then keep a small machine from serving any.
    const ClientOptions sdk{
        .tls = servers_.tls(), .connect_timeout = kSetUpTime, .retry = {.patience = Millis(0)}, .endpoints_only = true};
    HENGE_ASSIGN_OR_RETURN(options.sdk, Client::Connect(servers_.ClientAddress(node), sdk));
  }
  Member reader(workload, std::move(options), recorder_);
  std::set<std::string> keys;
  for (const Member& member : members_) {
    if (&member.workload == &workload) keys.insert(member.session.keys().begin(), member.session.keys().end());
  }
  for (const std::string& key : keys) {
    for (int attempt = 1; !reader.worker->Read(key); ++attempt) {
      if (attempt == kFinalReadAttempts)
        return absl::UnavailableError(key + " through " + reader.session.last_failure());
    }
  }
  return absl::OkStatus();
}

void Load::ReadAll() {
  for (Member& member : members_) threads_.emplace_back([&member] { member.worker->Conclude(); });
  threads_.clear();
  std::deque<absl::Status> results;
  for (const int node : servers_.members()) {
    for (const Workload& workload : options_.workloads) {
      threads_.emplace_back([&, node, session = NewSession(workload), &result = results.emplace_back()] {
        result = ReadThrough(node, workload, session);
      });
    }
  }
  threads_.clear();
  absl::Status all;
  for (const absl::Status& result : results) all.Update(result);
  recorder_.Add(Observation{"Each key can be read through each node", all.ok(), std::string(all.message())});
  // A workload without any acknowledged write would pass all its checks, so it is reported.
  for (const Workload& workload : options_.workloads) {
    const auto wrote = [&workload](const Member& one) {
      return &one.workload == &workload && one.session.acknowledged_writes() > 0;
    };
    if (std::ranges::any_of(members_, wrote)) continue;
    recorder_.Add(Observation{absl::StrCat("Writes of ", workload.name, " succeed through ", NameOf(workload.protocol)),
                              false, "none was acknowledged"});
  }
}

bool Load::WasTooSlow(Micros first_fault) const {
  // Only the workloads on versioned buckets count, since their writes never have to wait. Other workloads may wait by
  // design, for example for a lock.
  return std::ranges::any_of(members_, [&](const Member& one) {
    return one.workload.bucket == BucketUse::kVersioned && one.session.first_delay() < first_fault;
  });
}

void Load::JudgeAvailability(bool too_slow) {
  uint64_t acknowledged = 0;
  uint64_t failed = 0;
  std::string example;
  for (const Member& member : members_) {
    if (member.workload.bucket != BucketUse::kVersioned) continue;
    acknowledged += member.session.acknowledged_writes();
    failed += member.session.failed_writes();
    if (member.session.failed_writes() > 0) example = ", such as through " + member.session.last_failure();
  }
  if (acknowledged + failed == 0) return;
  recorder_.Add(Observation{"No write to a versioned bucket fails", failed == 0,
                            absl::StrCat(failed, " of ", acknowledged + failed, " failed", example), too_slow});
}

}  // namespace henge::chaos
