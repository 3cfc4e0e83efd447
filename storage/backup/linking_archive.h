// The base class of both kinds of backup archive: a directory and an object store. Both begin a backup by hard-linking
// the node's files into the node's scratch directory. Internal to storage. The calls block, and run on a worker thread.
#pragma once

#include <utility>

#include "core/base/status_macros.h"
#include "storage/backup/backup_archive.h"
#include "storage/backup/backup_files.h"
#include "storage/hints/store_link.h"

namespace henge {

class LinkingArchive : public BackupArchive {
 public:
  explicit LinkingArchive(BackupPlace place) : place_(std::move(place)) {}

  absl::Status LinkHints(HintStore& hints) final {
    HENGE_RETURN_IF_ERROR(ClearScratch(place_));
    return LinkStore(hints, place_.scratch + "/hints");
  }
  absl::Status LinkRecords(StoreEngine& engine) final { return LinkStore(engine, place_.scratch + "/data"); }
  void DropLinks() final { DropScratch(place_); }

 protected:
  const BackupPlace& place() const { return place_; }

 private:
  const BackupPlace place_;
};

}  // namespace henge
