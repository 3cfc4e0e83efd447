// The metrics of a shard's work for other sites. All are plain values.
#pragma once

#include <string>

#include "core/base/figures.h"

namespace henge {

struct FeedMetrics : FigureSet {
  explicit FeedMetrics(const std::string& name) : site{"site", name} {}

  FigureLabel site;
  Gauge lag{this, "henge_site_lag_seconds", "Age of the oldest change that the site has yet to get from this node.",
            site, FigureKind::kGaugeMax};
  Gauge entries{this, "henge_site_journal_entries", "Entries of the journal that wait for the site.", site};
  Gauge marks{this, "henge_site_marked_segments", "Segments that have yet to be compared with the site.", site};
  Counter shipped_records{this, "henge_site_shipped_records_total", "Records sent to the site.", site};
  Counter shipped_bytes{this, "henge_site_shipped_bytes_total", "Their size, before compression.", site};
  Counter walked{this, "henge_site_walked_records_total", "Records of marked segments that were compared with it.",
                 site};
  Counter check_shipped{this, "henge_site_check_shipped_total", "Records that a check found different there.", site};
};

struct SiteShardMetrics : FigureSet {
  Gauge journal_bytes{this, "henge_site_journal_bytes", "Memory of the journal. It takes less on disk."};
  Gauge journal_limit{this, "henge_site_journal_limit_bytes", "The setting sites.journal_size."};
  Counter overflows{this, "henge_site_journal_overflows_total", "Entries that became marks, as the journal was full."};
  Counter rounds{this,
                 "henge_site_joint_rounds_total",
                 "Rounds of reaping with all sites that this node has led.",
                 {"end", "done"}};
  Counter given_up{this, "henge_site_joint_rounds_total", "", {"end", "given up"}};
};

}  // namespace henge
