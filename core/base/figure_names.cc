#include "core/base/figure_names.h"

#include <string_view>

namespace henge {
namespace {

struct Renamed {
  std::string_view former;
  std::string_view present;
};

constexpr Renamed kNames[] = {
    {"henge_entropy_repaired_total", "henge_aae_keys_repaired_total"},
    {"henge_quorum_failures_total", "henge_coordinator_quorum_failures_total"},
    {"henge_clock_off_seconds", "henge_clock_skew_seconds"},
    {"henge_gossip_probes_total", "henge_gossip_rounds_total"},
    {"henge_open_files", "process_open_fds"},
    {"henge_open_files_max", "process_max_fds"},
    {"henge_entropy_bytes_total", "henge_aae_bytes_total"},
    {"henge_entropy_difference_age_seconds", "henge_aae_difference_age_seconds"},
    {"henge_entropy_partitions_copied_total", "henge_aae_partitions_copied_total"},
    {"henge_entropy_recovering_partitions", "henge_aae_recovering_partitions"},
    {"henge_entropy_refused_total", "henge_aae_refused_total"},
    {"henge_entropy_rounds_equal_total", "henge_aae_rounds_equal_total"},
    {"henge_entropy_rounds_failed_total", "henge_aae_rounds_failed_total"},
    {"henge_entropy_rounds_refused_total", "henge_aae_rounds_refused_total"},
    {"henge_entropy_rounds_total", "henge_aae_rounds_total"},
    {"henge_entropy_segments_differing", "henge_aae_segments_differing"},
    {"henge_entropy_segments_left_total", "henge_aae_segments_left_total"},
    {"henge_entropy_segments_scanned_total", "henge_aae_segments_scanned_total"},
    {"henge_store_commits_total", "henge_storage_commits_total"},
    {"henge_store_memory_bytes", "henge_storage_memory_bytes"},
    {"henge_store_records_written_total", "henge_storage_records_written_total"},
};

}  // namespace

std::string PresentFigureName(std::string name) {
  for (const Renamed& one : kNames) {
    if (name == one.former) return std::string(one.present);
  }
  return name;
}

std::string_view FormerFigureName(std::string_view name) {
  for (const Renamed& one : kNames) {
    if (name == one.present) return one.former;
  }
  return {};
}

}  // namespace henge
