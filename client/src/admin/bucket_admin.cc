// The bucket functions of henge/admin.h and henge/backups.h.

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "client/src/admin/admin_call.h"
#include "client/src/admin/bucket_call.h"
#include "client/src/calls/wire.h"
#include "client/src/impl.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/tablet_choice.h"
#include "henge/admin.h"
#include "henge/backups.h"

namespace henge {
inline namespace v0 {
namespace {

using std::chrono::milliseconds;
using BucketReply = absl::StatusOr<v1::ChangeBucketReply>;

v1::ChangeBucketRequest RequestThatDisplaces(const std::vector<uint32_t>& ids) {
  v1::ChangeBucketRequest request;
  for (const uint32_t id : ids) request.add_displaced(id);
  return request;
}

// `request` has the fields that are no settings of the bucket.
absl::StatusOr<uint64_t> ProposeBy(absl::FunctionRef<BucketReply(const v1::ChangeBucketRequest&)> send,
                                   v1::BucketAction action, const BucketOptions& bucket,
                                   v1::ChangeBucketRequest request) {
  request.set_action(action);
  request.set_name(bucket.name);
  request.set_kind(bucket.kind);
  // A node that knows no kinds would ignore the field, and create a versioned bucket.
  const bool typed = bucket.kind == "typed" || bucket.kind == "cache";
  const bool new_kind = bucket.kind == "linearizable" || typed;
  const bool implied = bucket.conflict.empty() || (typed && bucket.conflict == "siblings");
  request.set_conflict(new_kind && implied ? "none" : bucket.conflict);
  // A node that knows no tablets would create a together bucket.
  request.set_placement(bucket.placement.empty() && !bucket.tablets.empty() ? "spread" : bucket.placement);
  request.set_tablets(bucket.tablets);
  if (bucket.redis_db.has_value()) request.set_redis_db(*bucket.redis_db);
  if (bucket.max_memory_bytes.has_value()) request.set_max_memory_bytes(*bucket.max_memory_bytes);
  request.set_eviction(bucket.eviction);
  request.set_shared(bucket.shared);
  request.set_writers(bucket.writers);
  request.set_mode(bucket.mode);
  request.set_durability(bucket.durability);
  if (bucket.read_quorum.has_value()) request.set_read_quorum(*bucket.read_quorum);
  if (bucket.write_quorum.has_value()) request.set_write_quorum(*bucket.write_quorum);
  if (bucket.ttl.has_value()) {
    if (*bucket.ttl < milliseconds(0))
      return absl::InvalidArgumentError("the bucket's TTL is negative: give 0 for none");
    request.set_ttl_ms(static_cast<uint64_t>(bucket.ttl->count()));
  }
  HENGE_ASSIGN_OR_RETURN(const v1::ChangeBucketReply reply, send(request));
  if (new_kind && reply.message().starts_with("there is no conflict policy \"none\"")) {
    return absl::FailedPreconditionError(absl::StrCat(
        "a ", bucket.kind, " bucket needs cluster version 0.3, and the node that was asked runs an earlier ",
        "henged: install the same one on all nodes"));
  }
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  if (bucket.shared && !reply.shared()) {
    return absl::UnimplementedError(absl::StrCat(
        "the bucket \"", bucket.name, "\" is local, because the node that was asked runs a henged without sites: ",
        "upgrade all nodes, and then run `henge bucket share ", bucket.name, "`"));
  }
  if (!bucket.tablets.empty() && bucket.tablets != "per-slot" && !reply.knows_tablets()) {
    return absl::UnimplementedError(absl::StrCat(
        "the bucket \"", bucket.name, "\" was created without tablets, because the node that was asked runs an ",
        "earlier henged: upgrade all nodes, and then convert the bucket or create it again"));
  }
  return reply.state_version();
}

absl::StatusOr<uint64_t> Propose(std::string_view endpoints, v1::BucketAction action, const BucketOptions& bucket,
                                 const AdminOptions& options, v1::ChangeBucketRequest request = {}) {
  const auto send = [&](const v1::ChangeBucketRequest& whole) {
    const sdk::AdminMethod<v1::ChangeBucketRequest, v1::ChangeBucketReply> method(&v1::Admin::Stub::ChangeBucket);
    return sdk::AskFirst(endpoints, method, whole, options, sdk::Repeat::kChange);
  };
  return ProposeBy(send, action, bucket, std::move(request));
}

}  // namespace

absl::StatusOr<std::vector<BucketView>> ListBuckets(std::string_view endpoints, const AdminOptions& options) {
  HENGE_ASSIGN_OR_RETURN(auto encoded, FetchClusterState(endpoints, options));
  HENGE_ASSIGN_OR_RETURN(auto state, ClusterState::Decode(encoded.state));
  std::vector<BucketView> views;
  views.reserve(state.buckets.size());
  for (const Bucket& bucket : state.buckets) {
    views.push_back({.id = bucket.id.value(),
                     .name = bucket.name,
                     .conflict = NameOf(bucket.conflict),
                     .read_quorum = bucket.read_quorum,
                     .write_quorum = bucket.write_quorum,
                     .mode = NameOf(bucket.mode),
                     .durability = NameOf(bucket.durability),
                     .ttl = milliseconds(static_cast<int64_t>(bucket.ttl_ms)),
                     .kind = KindOf(bucket),
                     .placement = bucket.typed ? PlacementOf(bucket) : "",
                     .redis_db = bucket.redis_db,
                     .tablets = bucket.typed ? bucket.tablets.CountInWords() : "",
                     .automatic_tablets = HasAutomaticTablets(bucket.tablets, state)});
    if (!bucket.cache.has_value()) continue;
    views.back().conflict = views.back().durability = "none";
    views.back().max_memory_bytes = bucket.cache->bytes_max;
    views.back().eviction = NameOf(bucket.cache->eviction);
  }
  return views;
}

absl::StatusOr<uint64_t> CreateBucket(std::string_view endpoints, const BucketOptions& bucket,
                                      const AdminOptions& options) {
  return Propose(endpoints, v1::BUCKET_ACTION_CREATE, bucket, options);
}

absl::StatusOr<uint64_t> CreateBucketOn(const Client& client, const BucketOptions& bucket) {
  auto& parts = sdk::ClientParts::Of(client);
  HENGE_RETURN_IF_ERROR(parts.CheckMayBlock());
  sdk::BlockingOperation operation = parts.Begin("create_bucket", bucket.name);
  if (!operation.is_admitted()) return operation.EndWith(sdk::ClientClosed());
  const auto send = [&parts](const v1::ChangeBucketRequest& request) {
    return sdk::ChangeBucketThrough(parts.engine(), request, parts.DeadlineOf(std::nullopt));
  };
  absl::StatusOr<uint64_t> version = ProposeBy(send, v1::BUCKET_ACTION_CREATE, bucket, {});
  // From now on the client repeats a call at a node that doesn't know the bucket yet.
  if (version.ok()) parts.engine().topology().OnStateVersion(*version);
  return operation.EndWith(std::move(version));
}

absl::StatusOr<uint64_t> SetBucket(std::string_view endpoints, const BucketOptions& bucket,
                                   const AdminOptions& options) {
  return Propose(endpoints, v1::BUCKET_ACTION_SET, bucket, options);
}

absl::StatusOr<uint64_t> DropBucket(std::string_view endpoints, std::string_view name, const AdminOptions& options) {
  return Propose(endpoints, v1::BUCKET_ACTION_DROP, {.name = std::string(name)}, options);
}

absl::StatusOr<uint64_t> CreateBucketInPlaceOf(std::string_view endpoints, const BucketOptions& bucket,
                                               const std::vector<uint32_t>& displaced, const AdminOptions& options) {
  return Propose(endpoints, v1::BUCKET_ACTION_CREATE, bucket, options, RequestThatDisplaces(displaced));
}

absl::StatusOr<uint64_t> SetBucketInPlaceOf(std::string_view endpoints, const BucketOptions& bucket,
                                            const std::vector<uint32_t>& displaced, const AdminOptions& options) {
  return Propose(endpoints, v1::BUCKET_ACTION_SET, bucket, options, RequestThatDisplaces(displaced));
}

absl::StatusOr<uint64_t> AddKeyEvents(std::string_view endpoints, std::string_view letters,
                                      const AdminOptions& options) {
  v1::ChangeBucketRequest request;
  request.set_key_events(std::string(letters));
  return Propose(endpoints, v1::BUCKET_ACTION_ADD_KEY_EVENTS, {}, options, std::move(request));
}

}  // namespace v0
}  // namespace henge
