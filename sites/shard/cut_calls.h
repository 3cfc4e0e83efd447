// CutCalls combines the requests of many partitions' cuts (consistent transfers of changes) into few calls to one site.
//
// Owned by a CutSender; runs on the shard's loop.
#pragma once

#include <vector>

#include "core/runtime/task_scope.h"
#include "sites/shard/shard_core.h"

namespace henge {

class CutCalls {
 public:
  // `core` and `feed` must outlive this object.
  CutCalls(ShardCore& core, Feed& feed) : core_(core), feed_(feed) {}

  // Offers the digests of the records in `parcel`. The result names the records that the site wants.
  Completion<ParcelEnd> Offer(const Parcel& parcel);
  Completion<CutPart::End> Send(CutPart part);
  // Asks which chunks of some records the other site already has. `part` must hold the hashes of those chunks in place
  // of the records (S36).
  Task<CutPart::End> AskAboutOutline(CutPart part);
  bool is_idle() const { return tasks_.running() == 0; }

 private:
  // Schedules a call after `bytes` were added to the batch. A full batch leaves at once.
  void SendSoon(size_t bytes);
  Task<void> SendAfterPause();
  Task<void> SendOffers();
  Task<void> SendParts();

  ShardCore& core_;
  Feed& feed_;
  std::vector<Parcel> offers_;
  std::vector<Completion<ParcelEnd>> offer_ends_;
  std::vector<CutPart> parts_;
  std::vector<Completion<CutPart::End>> part_ends_;
  size_t bytes_ = 0;
  bool gathers_ = false;
  TaskScope tasks_;
};

}  // namespace henge
