// Gathers the offers and the parts of many partitions' cuts into few calls to one site.
//
// Owned by a CutSender, on the shard's loop.
#pragma once

#include <vector>

#include "core/runtime/task_scope.h"
#include "sites/shard/shard_core.h"

namespace henge {

class CutCalls {
 public:
  // Both outlive it.
  CutCalls(ShardCore& core, Feed& feed) : core_(core), feed_(feed) {}

  // Offers the digests of these records.
  Completion<ParcelEnd> Offer(const Parcel& parcel);
  Completion<CutPart::End> Send(CutPart part);
  // The part has the outlines of its records (S36).
  Task<CutPart::End> AskAboutOutline(CutPart part);
  bool is_idle() const { return tasks_.running() == 0; }

 private:
  // `bytes` were added.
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
