// Three members with nothing to complain about, which a test then changes.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/ring.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/doctor/cluster_checks.h"
#include "tools/cli/doctor/member_diagnoses.h"

namespace henge::cli {

inline ClusterState ThreeMembers() {
  std::vector<InitialMember> members;
  for (int i = 1; i <= 3; ++i) {
    members.push_back(
        {absl::StrCat("n", i), absl::StrCat("10.0.0.", i, ":7400"), absl::StrCat("10.0.0.", i, ":7401"), "", 100});
  }
  auto state = MakeInitialState("test", 3, members);
  EXPECT_TRUE(state.ok()) << state.status();
  return *std::move(state);
}

inline void SetGauge(NodeStatus& status, const std::string& name, uint64_t value) {
  status.figures.push_back({.name = name, .value = value});
}

class ExaminedClusterTest : public testing::Test {
 protected:
  ExaminedClusterTest() : ring_(ThreeMembers()) {
    const std::vector<Ownership> ownership = CountOwnership(ring_.state());
    for (size_t i = 0; i < 3; ++i) {
      const Member& member = ring_.state().members[i];
      NodeStatus status;
      status.member = member.id.value();
      status.name = member.name;
      status.cluster = ring_.cluster().value();
      status.state_version = ring_.version().value();
      status.version = "0.1.0";
      status.state = "serving";
      status.disk = "plenty";
      answers_.push_back({&member, ownership[i], status});
      NodeDiagnosis diagnosis;
      diagnosis.settings = {{.name = "data_dir", .value = "/data", .own = true}, {.name = "replicas", .value = "3"}};
      diagnosis.memory_bytes = uint64_t{4} << 30;
      diagnosis.disk_bytes = uint64_t{100} << 30;
      diagnosis.disk_free_bytes = uint64_t{60} << 30;
      diagnosis.disk_sync = std::chrono::microseconds(800);
      diagnosis.certificates = {{.port = "client", .expires_at_s = SecondsOf(now_ + std::chrono::hours(24 * 100))}};
      diagnoses_.push_back(diagnosis);
    }
  }

  static int64_t SecondsOf(std::chrono::system_clock::time_point time) {
    return std::chrono::duration_cast<std::chrono::seconds>(time.time_since_epoch()).count();
  }
  std::vector<Finding> Check() const { return CheckCluster({ring_, answers_, diagnoses_, now_}); }

  const std::chrono::system_clock::time_point now_{std::chrono::hours(24 * 20000)};
  Ring ring_;
  std::vector<MemberAnswer> answers_;
  MemberDiagnoses diagnoses_;
};

}  // namespace henge::cli
