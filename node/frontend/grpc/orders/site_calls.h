// The calls of henge.v1.Admin that concern sites. Any thread; each answers within its `budget`.
#pragma once

#include "absl/functional/any_invocable.h"
#include "core/runtime/executor.h"
#include "henge/v1/admin.pb.h"
#include "membership/state/bucket_order.h"
#include "sites/model/site_order.h"

namespace henge {

class Node;

// `done` runs once `reply` is filled in.
void OrderSitesOf(Node& node, const v1::SitesRequest& request, Duration budget, v1::SitesReply* reply, Closure done);

// Makes the bucket of `request` by `create`, and shares it in the same change. `done` gets a version that holds both.
void CreateSharedBucketOf(Node& node, const v1::ChangeBucketRequest& request, StateChange create, Duration budget,
                          absl::AnyInvocable<void(absl::StatusOr<StateVersion>)> done);
// Gives a shared bucket a Redis number by `change`, unless that would displace data at another site.
void RenumberSharedBucketOf(Node& node, const v1::ChangeBucketRequest& request, StateChange change, Duration budget,
                            absl::AnyInvocable<void(absl::StatusOr<StateVersion>)> done);

void SiteReportToProto(const SiteReport& report, v1::SitesReply* out);

}  // namespace henge
