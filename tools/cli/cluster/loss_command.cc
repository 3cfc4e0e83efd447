#include "tools/cli/cluster/loss_command.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "henge/losses.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr size_t kLostRangesShownMax = 8;

// "3, 7-12, 40", from ascending numbers.
std::string LostRangesText(const std::vector<uint32_t>& partitions) {
  std::vector<std::string> ranges;
  for (size_t first = 0, last = 0; first < partitions.size(); first = ++last) {
    while (last + 1 < partitions.size() && partitions[last + 1] == partitions[last] + 1) ++last;
    ranges.push_back(first == last ? absl::StrCat(partitions[first])
                                   : absl::StrCat(partitions[first], "-", partitions[last]));
  }
  if (ranges.size() > kLostRangesShownMax) {
    ranges.resize(kLostRangesShownMax);
    ranges.emplace_back("... (-o json lists all)");
  }
  return absl::StrJoin(ranges, ", ");
}

Json AcknowledgedJson(const AcknowledgedLoss& loss) {
  Json members = Json::array();
  for (const AcknowledgedLoss::OfMember& member : loss.members) {
    members.push_back({{"name", member.name},
                       {"confirmed", member.status.ok()},
                       {"error", std::string(member.status.message())},
                       {"partitions", member.partitions}});
  }
  return {{"members", std::move(members)}, {"partitions", loss.partitions}};
}

void ShowAcknowledged(Context& context, const AcknowledgedLoss& loss) {
  Table table({{"MEMBER"}, {"CLEARED", Table::Align::kRight}});
  for (const AcknowledgedLoss::OfMember& member : loss.members) {
    table.AddRow({member.name, member.status.ok() ? absl::StrCat(member.partitions) : "not reached"});
  }
  table.Print(context.out());
  if (loss.partitions.empty()) {
    context.out() << "\nno member that answered reports a lost partition\n";
    return;
  }
  context.out() << "\nacknowledged the loss of " << loss.partitions.size()
                << (loss.partitions.size() == 1 ? " partition: " : " partitions: ") << LostRangesText(loss.partitions)
                << '\n';
}

}  // namespace

ExitCode RunAcknowledgeLoss(Context& context) {
  const absl::StatusOr<AcknowledgedLoss> loss = AcknowledgeLoss(context.flags().endpoints, context.ForAdmin());
  if (absl::IsUnimplemented(loss.status())) {
    return context.Fail(absl::UnimplementedError(
        "the node runs a release that reports no lost partitions: name an upgraded member with --endpoints"));
  }
  if (!loss.ok()) return context.Fail(loss.status());
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(AcknowledgedJson(*loss)) << '\n';
  } else {
    ShowAcknowledged(context, *loss);
  }
  ExitCode code = ExitCode::kOk;
  for (const AcknowledgedLoss::OfMember& member : loss->members) {
    if (member.status.ok()) continue;
    context.Say(absl::StrCat(member.name, " has not confirmed (", member.status.message(),
                             "), and may still report a loss: repeat the command when it is back"));
    code = ExitCode::kUnavailable;
  }
  return code;
}

}  // namespace henge::cli
