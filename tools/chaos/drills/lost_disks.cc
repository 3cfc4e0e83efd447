#include "tools/chaos/drills/lost_disks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tools/chaos/cluster/convergence.h"

namespace henge::chaos {
namespace {

using std::chrono::seconds;

constexpr int kDoomedKeys = 64;
constexpr uint32_t kOwners = 3;
constexpr seconds kAnswerTime{2};
constexpr seconds kPhaseTimeMax{300};  // clients take most of the machine meanwhile

std::string DoomedKey(int i) { return absl::StrCat("doomed-", i); }

}  // namespace

absl::Status WriteAndEraseKeys(const std::vector<std::string>& client_addresses, const TlsOptions& tls,
                               const std::function<absl::Status()>& between) {
  absl::StatusOr<Client> client = Client::Connect(absl::StrJoin(client_addresses, ","), {.tls = tls});
  if (!client.ok()) return client.status();
  const CallOptions everywhere{.quorum = Quorum::Of(kOwners).Strict(), .blind = true};
  std::vector<std::string> contexts;
  for (int i = 0; i < kDoomedKeys; ++i) {
    WriteResult put = client->Put(DoomedKey(i), "deleted since", "", everywhere);
    if (!put.ok()) return put.status;
    contexts.push_back(std::move(put.context));
  }
  HENGE_RETURN_IF_ERROR(between());
  for (int i = 0; i < kDoomedKeys; ++i) {
    const WriteResult deleted = client->Delete(DoomedKey(i), contexts[static_cast<size_t>(i)], everywhere);
    if (!deleted.ok()) return deleted.status;
  }
  int next = 0;
  return AwaitCondition(kPhaseTimeMax, [&]() -> std::string {
    for (; next < kDoomedKeys; ++next) {
      const auto seen = ExplainKey(client_addresses[0], "default", DoomedKey(next), {kAnswerTime, tls});
      if (!seen.ok()) return seen.status().ToString();
      const auto found = [](const ReplicaView& replica) { return replica.found || !replica.status.ok(); };
      if (!std::any_of(seen->replicas.begin(), seen->replicas.end(), found)) continue;
      const std::string why = seen->reaping.has_value() ? seen->reaping->text : "an owner has not answered";
      return absl::StrCat(DoomedKey(next), " is not erased: ", why);
    }
    return "";
  });
}

LostDisks::LostDisks(LocalCluster& cluster, int old, int wiped)
    : cluster_(cluster), old_(old), wiped_(wiped), clients_(cluster.ClientAddresses()) {}

AdminOptions LostDisks::Asking() const { return {kAnswerTime, cluster_.tls()}; }

absl::Status LostDisks::Restart() {
  HENGE_RETURN_IF_ERROR(cluster_.Heal());
  return AwaitCaughtUp(clients_, kPhaseTimeMax, cluster_.tls());
}

absl::Status LostDisks::Prepare() {
  return WriteAndEraseKeys(clients_, cluster_.tls(), [this] {
    HENGE_RETURN_IF_ERROR(cluster_.CopyDisk(old_));
    return Restart();
  });
}

absl::Status LostDisks::Replace() {
  HENGE_RETURN_IF_ERROR(cluster_.RestoreDisk(old_));
  // Otherwise an acknowledged write could lose both nodes that hold it.
  HENGE_RETURN_IF_ERROR(Restart());
  HENGE_RETURN_IF_ERROR(cluster_.WipeDisk(wiped_));
  return cluster_.Heal();
}

uint64_t LostDisks::discarded() const {
  const auto status = FetchNodeStatus(clients_[static_cast<size_t>(old_)], Asking());
  return status.ok() ? status->figure("henge_reaping_copies_discarded_total") : 0;
}

uint64_t LostDisks::erased() const {
  uint64_t sum = 0;
  for (const std::string& address : clients_) {
    const auto status = FetchNodeStatus(address, Asking());
    if (status.ok()) sum += status->figure("henge_reaped_records_total");
  }
  return sum;
}

absl::Status LostDisks::Judge() const {
  std::vector<std::string> keys;
  keys.reserve(kDoomedKeys);
  for (int i = 0; i < kDoomedKeys; ++i) keys.push_back(DoomedKey(i));
  for (const std::string& address : clients_) {
    absl::StatusOr<Client> client = Client::Connect(address, {.tls = cluster_.tls(), .endpoints_only = true});
    if (!client.ok()) return client.status();
    // One replica: the read must not be right only because the others outvote an old copy.
    const auto results = client->BatchGet(keys, {.quorum = Quorum::One()});
    for (size_t i = 0; i < results.size(); ++i) {
      if (!results[i].ok()) return results[i].status();
      if (results[i]->found()) return absl::DataLossError(absl::StrCat(keys[i], " is back at ", address));
    }
  }
  return absl::OkStatus();
}

}  // namespace henge::chaos
