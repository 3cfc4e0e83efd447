// A holder's side of a shipment: it merges the records of another site into its own, or compares an offer (S9, S17).
//
// On the shard's loop. Each holder checks the stamp by itself, in the step that merges. So no record from another site
// ever travels under a local era, unless it has passed that check.
#pragma once

#include "sites/shard/shard_core.h"

namespace henge {

// `done` gets this holder's answer for each parcel, once that is durable. It may run inside the call.
void TakeDelivery(ShardCore& core, Delivery delivery, SiteShard::Done<Shipment::Reply> done);

// Brings the part to the sequencer of its partition (S31).
Task<void> TakeCutPart(ShardCore* core, CutPart part, SiteShard::Done<CutPart::End> done);

}  // namespace henge
