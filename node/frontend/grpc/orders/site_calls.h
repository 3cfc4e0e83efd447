// The calls of henge.v1.Admin that concern sites. Any thread may make them, and each replies within its `budget`.
#pragma once

#include "absl/functional/any_invocable.h"
#include "core/runtime/executor.h"
#include "henge/v1/admin.pb.h"
#include "membership/state/bucket_order.h"
#include "sites/model/site_order.h"

namespace henge {

class Node;

// Serves `request`. Fills in `reply` and then runs `done`.
void OrderSitesOf(Node& node, const v1::SitesRequest& request, Duration budget, v1::SitesReply* reply, Closure done);

// Creates the bucket of `request` by applying `create`, and shares the bucket with the other sites in the same change
// of the cluster state. `done` gets a state version that includes this change.
void CreateSharedBucketOf(Node& node, const v1::ChangeBucketRequest& request, StateChange create, Duration budget,
                          absl::AnyInvocable<void(absl::StatusOr<StateVersion>)> done);
// Applies `change`, which gives a Redis database number to a bucket that sites share. Fails if that would displace a
// database with data at another site.
void RenumberSharedBucketOf(Node& node, const v1::ChangeBucketRequest& request, StateChange change, Duration budget,
                            absl::AnyInvocable<void(absl::StatusOr<StateVersion>)> done);

void SiteReportToProto(const SiteReport& report, v1::SitesReply* out);

}  // namespace henge
