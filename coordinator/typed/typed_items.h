// Translates an SDK's transaction or read of several keys into a job, and the job's reply into a ClientReply. The
// functions have no side effects.
//
// Either request is a single command, so it takes effect at one instant, and once however often it is retried (T8).
#pragma once

#include <string>
#include <vector>

#include "coordinator/typed/typed_operation.h"

namespace henge {

// Returns the error for `request` in a bucket that is not a typed one. It names the right kind.
absl::Status NeedsTypedBucket(const ClientRequest& request, const Bucket& bucket);

// Returns the error for items whose keys hold more than one job may load or replace.
absl::Status PresentValuesTooLarge();

// Returns the job for a kTransact or a kGetMany. If an error is about one item, `failed_item` becomes its number.
absl::StatusOr<CommandJob> JobOfItems(const ClientRequest& request, const OperationPlace& place, uint32_t* failed_item);

// Fills in `reply` from the replies to that job. `reply->facts` must be set, and is copied into the results of a read.
void AnswerItems(const ClientRequest& request, const OperationPlace& place, const std::vector<std::string>& replies,
                 ClientReply* reply);

}  // namespace henge
