// A fake cluster of three nodes whose status is as it should be, for tests of the operators' commands.
#pragma once

#include <string>
#include <vector>

#include "tests/unit/tools/cli/cli_fixture.h"

namespace henge::cli {

inline void SetFigure(v1::NodeStatusReply* status, const std::string& name, uint64_t value,
                      const std::string& label = "") {
  v1::Figure* figure = status->add_figures();
  figure->set_name(name);
  figure->set_kind(v1::FIGURE_KIND_COUNTER);
  figure->set_value(value);
  figure->set_lately(value);
  if (!label.empty()) (*figure->mutable_labels())["kind"] = label;
}

class AdminCommandsTest : public CliTest {
 protected:
  AdminCommandsTest() {
    for (size_t i = 0; i < 3; ++i) {
      v1::NodeStatusReply status;
      status.set_member(static_cast<uint32_t>(i + 1));
      status.set_name(absl::StrCat("n", i + 1));
      status.set_cluster(cluster_.state().cluster.value());
      status.set_state_version(1);
      status.set_version("0.1.0");
      status.set_state("serving");
      status.set_disk("plenty");
      v1::BucketKeys* keys = status.add_keys();
      keys->set_bucket(1);
      keys->set_live(1234);
      keys->set_records(1300);
      SetFigure(&status, "henge_data_bytes", 3 << 20);
      status.set_resident_bytes(64 << 20);
      status.set_uptime_s(3700);
      for (uint32_t peer = 1; peer <= 3; ++peer) {
        if (peer == i + 1) continue;
        auto* view = status.add_peers();
        view->set_member(peer);
        view->set_connected(true);
        view->set_latency_p95_us(700);
      }
      statuses_.push_back(status);
      cluster_.node(i).SetStatus(status);
    }
  }

  std::vector<v1::NodeStatusReply> statuses_;
};

}  // namespace henge::cli
