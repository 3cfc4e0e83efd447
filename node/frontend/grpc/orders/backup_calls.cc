#include "node/frontend/grpc/orders/backup_calls.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "node/backup/backup_service.h"
#include "node/rpc/status_convert.h"
#include "storage/model/backup_set.h"

namespace henge {
namespace {

template <class Reply>
void SetStatus(const absl::Status& status, Reply* out) {
  if (status.ok()) return;
  out->set_code(static_cast<uint32_t>(status.code()));
  out->set_message(MessageToWire(status));
}

absl::StatusOr<BackupOrder> OrderOf(const v1::BackupRequest& in) {
  BackupOrder order{.action = static_cast<BackupOrder::Action>(in.action()),
                    .name = in.name(),
                    .number = in.number(),
                    .state = StateVersion(in.state_version()),
                    .base = in.base(),
                    .members = {in.members().begin(), in.members().end()},
                    .share = in.share(),
                    .shares = in.shares(),
                    .sequence = in.sequence()};
  if (!v1::BackupAction_IsValid(in.action()) || in.action() == v1::BACKUP_ACTION_UNSPECIFIED) {
    return absl::InvalidArgumentError("this node doesn't know that step of a backup: use a henge of its version");
  }
  if (in.shares() > static_cast<uint32_t>(kPartitionCount) || in.share() >= std::max<uint32_t>(in.shares(), 1)) {
    return absl::InvalidArgumentError("the request names no share of the partitions");
  }
  for (const v1::BackupRequest::OfBucket& bucket : in.buckets()) {
    if (bucket.into() < 1 || bucket.into() > static_cast<uint32_t>(RestoreInto::kSameUndeleting)) {
      return absl::InvalidArgumentError("the request doesn't say what the records go into");
    }
    order.buckets.push_back({bucket.from(), bucket.to(), static_cast<RestoreInto>(bucket.into())});
  }
  return order;
}

void PartToProto(BackupPart part, bool whole, v1::BackupsReply::Part* out) {
  out->set_name(part.name);
  out->set_member(part.member);
  SetStatus(part.status, out);
  if (!part.status.ok()) return;
  BackupManifest& manifest = part.manifest;
  out->set_number(manifest.number);
  out->set_sequence(manifest.sequence);
  out->set_begun_ms(manifest.begun_ms);
  out->set_ended_ms(manifest.ended_ms);
  out->set_bytes(manifest.BytesOfAll());
  out->set_bytes_here(manifest.BytesHere());
  std::set<std::string> needs;
  for (const BackupFile& file : manifest.files) {
    if (!file.in.empty()) needs.insert(file.in);
  }
  for (const std::string& name : needs) out->add_needs(name);
  for (const Member& member : manifest.state.members) {
    if (HasPart(member)) out->add_members(member.name);
  }
  if (!whole) return;
  manifest.files.clear();
  // The command reads no records, so an older one may drive a backup with pages or a sequence number.
  BackupManifest shown = manifest;
  shown.has_pages = false;
  shown.sequence = 0;
  out->set_manifest(shown.Encode());
}

void WorkToProto(const BackupWork& work, v1::BackupsReply::Work* out) {
  out->set_action(static_cast<v1::BackupAction>(work.action));
  out->set_name(work.name);
  out->set_running(work.running);
  SetStatus(work.status, out);
  out->set_done(work.done);
  out->set_total(work.total);
  out->set_records(work.records);
  out->set_bytes(work.bytes);
  out->set_refused(work.refused);
  out->set_damaged(work.damaged);
  for (PartitionId partition : work.damaged_in) out->add_damaged_partitions(partition.value());
  out->set_unreadable(work.unreadable);
  for (PartitionId partition : work.unreadable_in) out->add_unreadable_partitions(partition.value());
  out->set_undeleted(work.undeleted);
}

void AddSuccessors(const ClusterState& state, v1::BackupsReply* reply) {
  for (const Bucket& bucket : state.buckets) {
    if (bucket.first_id == BucketId()) continue;
    v1::BackupsReply::Successor* const out = reply->add_successors();
    out->set_id(bucket.id.value());
    out->set_first_id(bucket.first_id.value());
    out->set_conversions(bucket.conversions);
  }
}

}  // namespace

void OrderBackupOf(BackupService& backups, const v1::BackupRequest& request, v1::BackupReply* reply, Closure done) {
  absl::StatusOr<BackupOrder> order = OrderOf(request);
  if (!order.ok()) {
    SetStatus(order.status(), reply);
    return done();
  }
  backups.Serve(*std::move(order), [reply, done = std::move(done)](const absl::Status& status) mutable {
    SetStatus(status, reply);
    done();
  });
}

void GetBackupsOf(BackupService& backups, const v1::BackupsRequest& request, v1::BackupsReply* reply, Closure done) {
  std::optional<std::string> name;
  if (request.has_name()) name = request.name();
  const bool whole = !request.name().empty();
  backups.Look(std::move(name),
               [reply, whole, done = std::move(done)](absl::StatusOr<BackupService::View> view) mutable {
                 if (view.ok()) {
                   for (BackupPart& part : view->parts) PartToProto(std::move(part), whole, reply->add_parts());
                   if (view->work.has_value()) WorkToProto(*view->work, reply->mutable_work());
                   AddSuccessors(view->ring->state(), reply);
                 } else {
                   SetStatus(view.status(), reply);
                 }
                 done();
               });
}

}  // namespace henge
