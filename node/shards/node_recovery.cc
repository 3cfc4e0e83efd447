// How the shards and the control loop of a node keep track of the partitions that it has to rebuild (P15).
#include <utility>

#include "node/shards/node.h"

namespace henge {

void Node::NoteRecovery(const RecoveryNews& told) {
  RecoveryNews news = told;
  for (const auto& [partition, epoch] : std::exchange(news.gathered, {})) gathered_[partition] = epoch;
  if (news.empty()) return;
  // At version 1 no member calls its copy whole, so the lack of a source proves nothing. A store that replaces another
  // one looks for a source again once it learns of that (OnRebound).
  if (ring()->version() == StateVersion(1)) news.lost.clear();
  const size_t lost_before = recovery_note_->record().lost.size();
  recovery_note_->Apply(news);
  if (const size_t lost = recovery_note_->record().lost.size(); lost > lost_before) {
    environment_.shards[0].tracer.Event(
        Severity::kAlarm, "PartitionsLost",
        {{"partitions", uint64_t{lost - lost_before}}, {"partition", uint64_t{news.lost.front().value()}}});
  }
  NoteCopied(news.whole);
  for (const auto& [partition, heard] : news.unconfirmed) copied_.set(partition.value());
  TellRecovering();
}

}  // namespace henge
