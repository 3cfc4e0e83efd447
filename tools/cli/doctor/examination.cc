#include "tools/cli/doctor/examination.h"

namespace henge::cli {

Json ExaminationJson(const Examination& examination) {
  Json json = {{"ok", examination.findings.empty()},
               {"cluster_answers", examination.cluster.ok()},
               {"members", examination.members},
               {"members_answering", examination.answering}};
  if (!examination.cluster.ok()) json["why"] = std::string(examination.cluster.message());
  json["findings"] = Json::array();
  for (const Finding& finding : examination.findings) {
    json["findings"].push_back({{"urgency", finding.urgency == Urgency::kCritical ? "critical" : "warning"},
                                {"subject", finding.subject},
                                {"problem", finding.problem},
                                {"fix", finding.fix}});
  }
  return json;
}

}  // namespace henge::cli
