// The holder's side of a shipment: it merges the records of another site into its own, or compares an offer (S9, S17).
//
// Runs on the shard's loop. Each holder checks the stamp itself, in the same step that merges. A record from another
// site therefore never travels under a local era unless it has passed that check.
#pragma once

#include "sites/shard/shard_core.h"

namespace henge {

// Merges or compares the parcels of `delivery`. `done` gets this holder's answer for each parcel once the merges are
// durable. It may run inside the call.
void TakeDelivery(ShardCore& core, Delivery delivery, SiteShard::Done<Shipment::Reply> done);

// Hands `part` to the sequencer of its partition, and passes the sequencer's answer to `done` (S31).
Task<void> TakeCutPart(ShardCore* core, CutPart part, SiteShard::Done<CutPart::End> done);

}  // namespace henge
