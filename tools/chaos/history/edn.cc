#include "tools/chaos/history/edn.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "tools/chaos/history/signature.h"

namespace henge::chaos {
namespace {

std::string EdnText(const std::string& text) {
  return "\"" + absl::StrReplaceAll(text, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}, {"\r", "\\r"}}) + "\"";
}

std::string EdnList(const std::vector<std::string>& texts) {
  return "[" + absl::StrJoin(texts, " ", [](std::string* out, const auto& text) { *out += EdnText(text); }) + "]";
}

std::string EdnValue(const Operation& operation, bool answered) {
  const bool is_result = operation.reads() || operation.verb == Verb::kPop || operation.verb == Verb::kAcquire;
  if (is_result && !answered) return "nil";
  if (operation.verb == Verb::kTransfer) return EdnList(operation.values);
  if (operation.number.has_value() && operation.model != Model::kShop) return absl::StrCat(*operation.number);
  const std::string first = operation.values.empty() ? "nil" : EdnText(operation.values[0]);
  if (operation.verb == Verb::kCas) return absl::StrCat("[", first, " ", EdnText(operation.value), "]");
  if (!operation.shows_values()) return SignatureOf(operation)->value == nullptr ? "nil" : EdnText(operation.value);
  return operation.model == Model::kRegister || operation.verb == Verb::kPop ? first : EdnList(operation.values);
}

std::string EdnFields(const Operation& operation, bool ends) {
  const Signature& names = *SignatureOf(operation);
  const bool empty_pop = operation.verb == Verb::kPop && operation.values.empty();
  const char* const ending = operation.ending == Ending::kUnknown ? "info"
                             : operation.ok() && !empty_pop       ? "ok"
                                                                  : "fail";
  std::string fields =
      absl::StrFormat(":type :%s, :f :%s, :value [%s %s], :model :%s", ends ? ending : "invoke", names.jepsen,
                      EdnText(operation.key), EdnValue(operation, ends && operation.ok()), NameOf(operation.model));
  const bool in_shop = operation.model == Model::kShop;
  if ((operation.model == Model::kValues || in_shop) && !operation.reads()) {
    fields += ", :replaces " + EdnList(operation.values);
  }
  if ((operation.verb == Verb::kTransfer || in_shop) && ends && operation.number.has_value()) {
    absl::StrAppend(&fields, ", :number ", *operation.number);
  }
  if (operation.duration > Micros(0)) {
    absl::StrAppend(&fields, ", :", names.duration, " ", std::chrono::nanoseconds(operation.duration).count());
  }
  return operation.is_final ? fields + ", :final? true" : fields;
}

// Returns a Jepsen process number for each operation. A Jepsen process runs one operation at a time, and runs none
// after an operation with an unknown outcome.
std::vector<int64_t> EdnProcesses(const History& history) {
  std::vector<int64_t> processes;
  std::map<int64_t, size_t> last_of_client;
  int64_t next = 0;
  for (const Operation& operation : history.operations) {
    const auto [last, is_new] = last_of_client.try_emplace(operation.client, processes.size());
    const Operation& before = history.operations[last->second];
    const bool goes_on = !is_new && before.ending != Ending::kUnknown && before.end < operation.start;
    processes.push_back(goes_on ? processes[last->second] : next++);
    last->second = processes.size() - 1;
  }
  return processes;
}

}  // namespace

void ExportEdn(const History& history, const std::function<void(std::string_view)>& write) {
  // At the same instant, starts sort before ends, so that operations that touch count as concurrent.
  std::vector<std::tuple<Micros, bool, size_t>> events;
  const auto add = [&events](const auto& span) {
    const size_t number = events.size() / 2;
    events.insert(events.end(), {{span.start, false, number}, {span.end, true, number}});
  };
  std::ranges::for_each(history.operations, add);
  std::ranges::for_each(history.faults, add);
  std::ranges::sort(events);
  const std::vector<int64_t> processes = EdnProcesses(history);
  size_t index = 0;
  for (const auto& [time, ends, number] : events) {
    const std::string fields = number < processes.size()
                                   ? absl::StrCat(processes[number], ", ", EdnFields(history.operations[number], ends))
                                   : absl::StrCat(":nemesis, :type :info, :f :", ends ? "stop" : "start", ", :value ",
                                                  EdnText(history.faults[number - processes.size()].text));
    const std::chrono::nanoseconds since = time - std::get<0>(events.front());
    write(absl::StrFormat("{:index %d, :time %d, :process %s}\n", index++, since.count(), fields));
  }
}

}  // namespace henge::chaos
