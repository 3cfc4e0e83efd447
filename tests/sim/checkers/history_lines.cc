#include "tests/sim/checkers/history_lines.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace henge::sim {

void ShowHistory(const History& history, const Monitor& monitor, const FinalStates& finals,
                 const std::function<void(const std::string&)>& show) {
  const auto at = [](MonotonicTime t) { return static_cast<double>(t.time_since_epoch().count()) * 1e-9; };
  for (const auto& [key, replicas] : finals) {
    for (const MutationRecord& m : history.mutations()) {
      if (m.key != key) continue;
      std::string line =
          absl::StrCat(key, " v", m.id, " client ", m.client, m.is_delete ? " delete" : " put", m.blind ? " blind" : "",
                       " observed={", absl::StrJoin(m.observed, ","), "} status=", static_cast<int>(m.status),
                       " attempts=", m.attempts, " durable=", m.durable, " expires_at_ms=", m.expires_at_ms, " ",
                       absl::StrFormat("%.6f..%.6f", at(m.invoked_at), at(m.done_at)), " dots=");
      for (const Dot& d : monitor.DotsOf(m.id)) {
        absl::StrAppend(&line, " ", absl::Hex(d.actor.store.value() >> 48), ".",
                        absl::Hex(d.actor.lifetime.value() >> 48), ".", d.actor.epoch, ":", d.counter);
      }
      show(line);
    }
    for (const ReadRecord& r : history.reads()) {
      if (r.key != key) continue;
      show(absl::StrCat(key, " read by ", r.client, r.final ? " (final)" : "", " {", absl::StrJoin(r.values, ","), "} ",
                        absl::StrFormat("%.6f..%.6f", at(r.invoked_at), at(r.done_at))));
    }
    for (size_t i = 0; i < replicas.size(); ++i) {
      std::string line = absl::StrCat(key, " owner ", i, " vv:");
      for (const auto& e : replicas[i].vv().entries()) {
        absl::StrAppend(&line, " ", absl::Hex(e.actor.store.value() >> 48), ".",
                        absl::Hex(e.actor.lifetime.value() >> 48), ".", e.actor.epoch, ":", e.counter);
      }
      for (const Sibling& s : replicas[i].siblings()) {
        absl::StrAppend(&line, s.tombstone ? " tombstone " : " v", s.op_id.low);
      }
      show(line);
    }
  }
}

}  // namespace henge::sim
