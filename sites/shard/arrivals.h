// A replica's side of a shipment from another site. It merges the shipped records into its own or, if only digests were
// sent, reports which records differ (S9, S17).
//
// Runs on the shard's loop. Each replica checks the shipment's age (Parcel::stamp) itself, in the same step that
// merges. So a record that is old enough to bring back an erased value never gets to pass for a recent local one.
#pragma once

#include "sites/shard/shard_core.h"

namespace henge {

// Merges the records of `delivery`, or compares its digests. `done` gets this replica's answer for each parcel once the
// merges are durable. It may run inside the call.
void TakeDelivery(ShardCore& core, Delivery delivery, SiteShard::Done<Shipment::Reply> done);

// Hands `part` to the sequencer of its partition, and passes the sequencer's answer to `done` (S31).
Task<void> TakeCutPart(ShardCore* core, CutPart part, SiteShard::Done<CutPart::End> done);

}  // namespace henge
