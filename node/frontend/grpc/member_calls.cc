// The calls of AdminServer that only this member can answer. They come from a client, or through another member.
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "node/backup/backup_service.h"
#include "node/frontend/grpc/admin_rights.h"
#include "node/frontend/grpc/admin_server.h"
#include "node/frontend/grpc/hidden_buckets.h"
#include "node/frontend/grpc/hot_key_report.h"
#include "node/frontend/grpc/orders/backup_calls.h"
#include "node/frontend/grpc/orders/upgrade_calls.h"

namespace henge {

void AdminServer::Answer(const Caller& caller, const v1::ClusterStateRequest& request, v1::ClusterStateReply* reply,
                         Done done) {
  if (absl::Status right = node_.door().CheckRight(caller, NeedOf(request)); !right.ok()) return done(std::move(right));
  const RingPtr ring = node_.ring();
  const BucketSight sight = SightOf(node_.door(), caller);
  reply->set_state(sight.is_total() ? Encoded(ring, request)
                                    : EncodeForClients(WithShownBuckets(sight, ring->state()), request));
  reply->set_version(ring->version().value());
  // The digest of the whole state would let a client test guesses about the hidden buckets.
  reply->set_digest(sight.is_total() ? ring->digest() : Hash64(reply->state()));
  reply->set_level(ring->state().level.value());
  done(absl::OkStatus());
}

void AdminServer::Answer(const Caller& caller, const v1::NodeStatusRequest& request, v1::NodeStatusReply* reply,
                         Done done) {
  const bool whole = MaySeeStatus(node_.door(), caller);
  const BucketFilter readable = ReadableBuckets(node_.door(), caller);
  auto finish = [this, reply, sight = SightOf(node_.door(), caller), done = std::move(done)]() mutable {
    HideBuckets(sight, node_.ring()->state(), reply);
    done(absl::OkStatus());
  };
  FillStatus(
      reply, whole, request.hot_keys(), readable, [this, reply, whole, readable, finish = std::move(finish)]() mutable {
        if (!whole) {
          KeepHealth(reply);
          return finish();
        }
        large_tags_.Find([reply, readable, finish = std::move(finish)](const std::vector<LargeSlot>& slots) mutable {
          ReportLargeSlots(slots, readable, reply);
          finish();
        });
      });
}

void AdminServer::Answer(const Caller& caller, const v1::CompareReplicasRequest& request,
                         v1::CompareReplicasReply* /*reply*/, Done done) {
  absl::Status right = node_.door().CheckRight(caller, NeedOf(request));
  if (right.ok()) node_.CompareReplicas();
  done(std::move(right));
}

void AdminServer::Answer(const Caller& caller, const v1::BackupRequest& request, v1::BackupReply* reply, Done done) {
  if (absl::Status right = node_.door().CheckRight(caller, NeedOf(request)); !right.ok()) return done(std::move(right));
  OrderBackupOf(*backups_, request, reply, [done = std::move(done)]() mutable { done(absl::OkStatus()); });
}

void AdminServer::Answer(const Caller& caller, const v1::BackupsRequest& request, v1::BackupsReply* reply, Done done) {
  if (absl::Status right = node_.door().CheckRight(caller, NeedOf(request)); !right.ok()) return done(std::move(right));
  GetBackupsOf(*backups_, request, reply,
               [this, reply, sight = SightOf(node_.door(), caller), done = std::move(done)]() mutable {
                 HideBuckets(sight, node_.ring()->state(), reply);
                 DropSuggestion(node_.door(), reply);
                 done(absl::OkStatus());
               });
}

void AdminServer::Answer(const Caller& caller, const v1::DiagnoseRequest& request, v1::DiagnoseReply* reply,
                         Done done) {
  if (absl::Status right = node_.door().CheckRight(caller, NeedOf(request)); !right.ok()) return done(std::move(right));
  const auto shared = std::make_shared<Done>(std::move(done));
  if (diagnosis_.Answer(request, reply, [shared] { (*shared)(absl::OkStatus()); })) return;
  (*shared)(absl::ResourceExhaustedError(
      "too many diagnoses of this node are under way: repeat the command; if that goes on, its disk doesn't answer"));
}

}  // namespace henge
