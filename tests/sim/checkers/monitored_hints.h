// Wraps the real hint store, which it owns. Reports changes and reads to the monitor, and may have a planted bug.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/hints/hint_store.h"
#include "tests/sim/checkers/monitor.h"

namespace henge::sim {

// Planted bugs of the hint store. The checkers must catch them.
enum class HintBug : uint8_t {
  kNone,
  kOverwrite,  // of a merged hint only the last version is stored
  kForget,     // one batch in four is acknowledged and not stored
  kPassOver,   // for about a minute, the pages for each target are empty
};

class MonitoredHintStore final : public HintStore {
 public:
  MonitoredHintStore(std::unique_ptr<HintStore> store, int node, Monitor& monitor, HintBug bug, RingFn ring)
      : store_(std::move(store)), node_(node), monitor_(monitor), bug_(bug), ring_(std::move(ring)) {
    monitor_.hints().OnOpened(node_, store_->figures().hints);
  }

  void Read(std::vector<HintKey> keys, Executor& loop, ReadDone done) override;
  void ReadPage(PageQuery query, Executor& loop, PageDone done) override;
  void Commit(std::vector<HintChange> changes, Executor& loop, CommitDone done) override;
  const std::vector<Census>& census() const override { return store_->census(); }
  DiskClass disk_class() const override { return store_->disk_class(); }
  const std::map<PartitionId, MarkedPartition>& marks() const override { return store_->marks(); }
  HintStoreFigures figures() const override { return store_->figures(); }
  absl::Status health() const override { return store_->health(); }
  absl::Status Close() override { return store_->Close(); }

 private:
  void NoteRead(const HintKey& key, const StoredHint& hint);

  std::unique_ptr<HintStore> store_;
  const int node_;
  Monitor& monitor_;
  const HintBug bug_;
  const RingFn ring_;
  uint64_t commits_ = 0;
  std::map<MemberId, int> passed_over_;
};

}  // namespace henge::sim
