// The console's data, from what `henge status`, `henge ring`, `henge entropy` and `henge explain` show.
//
// Any thread. Owned by the process's set-up code, which ends the node's loops before this object.
#pragma once

#include <string>

#include "core/runtime/clock.h"
#include "node/frontend/console/console_source.h"
#include "node/frontend/console/key_access.h"
#include "node/frontend/grpc/admin_server.h"
#include "node/frontend/grpc/member_reports.h"
#include "node/shards/node.h"

namespace henge {

class ConsoleData : public ConsoleSource {
 public:
  // `security`: of the port where clients read the same. Without rules here, the door asks for none.
  ConsoleData(Node& node, AdminServer& admin, MemberReports& reports, const Clock& clock, ClientPortSecurity security)
      : node_(node), admin_(admin), reports_(reports), clock_(clock), security_(security) {}

  absl::StatusOr<std::string> ClusterJson(const ConsoleCaller& caller) override;
  absl::StatusOr<std::string> RingJson() override;
  absl::StatusOr<std::string> HotKeysJson(const ConsoleCaller& caller, const std::string& authorization) override;
  void TellKey(KeyQuestion question, absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) override;
  void TellSites(absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) override;

 private:
  // OK if the caller may read the key that it asks for.
  absl::Status CheckReader(const KeyQuestion& question) const;

  Node& node_;
  AdminServer& admin_;
  MemberReports& reports_;
  const Clock& clock_;
  const ClientPortSecurity security_;
};

}  // namespace henge
