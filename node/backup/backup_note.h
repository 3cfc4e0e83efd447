// Remembers this node's last backups across restarts, so that a metric can tell the age of the newest one.
//
// Owned by the BackupService. Load() runs before the loops do; figures() on any thread; the rest on the control loop.
// The note lies in the store and not in the directory of the backups, whose files an operator may move elsewhere.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/figures.h"
#include "core/runtime/executor.h"
#include "core/runtime/meta_store.h"

namespace henge {

struct BackupFigures : FigureSet {
  Gauge last{this, "henge_backup_last_success_timestamp_seconds",
             "Start of the newest backup whose part this node has finished, since the epoch; 0: none."};
};

class BackupNote {
 public:
  BackupNote(MetaStore& store, Executor& control) : store_(store), control_(control) {}

  // A note that can't be read counts as empty: only a metric depends on it.
  void Load();
  void Finished(std::string name, uint64_t number, int64_t begun_ms);
  // The command also deletes the finished parts of a backup that failed elsewhere. `number` 0: all of that name.
  void Deleted(const std::string& name, uint64_t number);

  const BackupFigures& figures() const { return figures_; }

 private:
  struct Entry {
    std::string name;
    uint64_t number = 0;
    uint64_t begun_s = 0;
  };

  void Show();
  void Save();

  MetaStore& store_;
  Executor& control_;
  std::vector<Entry> entries_;  // the newest last
  BackupFigures figures_;
};

}  // namespace henge
