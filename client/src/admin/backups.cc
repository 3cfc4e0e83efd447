#include "henge/backups.h"

#include <algorithm>

#include "client/src/admin/admin_call.h"
#include "client/src/calls/wire.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {
namespace {

uint64_t SinceEpoch(int64_t wall_ms) { return static_cast<uint64_t>(std::max<int64_t>(wall_ms, 0)); }

BackupPartView PartOf(const v1::BackupsReply::Part& part) {
  return {.name = part.name(),
          .member = part.member(),
          .status = sdk::StatusOf(part.code(), part.message()),
          .number = part.number(),
          .begun_ms = SinceEpoch(part.begun_ms()),
          .ended_ms = SinceEpoch(part.ended_ms()),
          .bytes = part.bytes(),
          .bytes_here = part.bytes_here(),
          .needs = {part.needs().begin(), part.needs().end()},
          .members = {part.members().begin(), part.members().end()},
          .manifest = part.manifest(),
          .sequence = part.sequence()};
}

BackupWorkView WorkOf(const v1::BackupsReply::Work& work) {
  return {.action = static_cast<BackupStep::Action>(work.action()),
          .name = work.name(),
          .running = work.running(),
          .status = sdk::StatusOf(work.code(), work.message()),
          .done = work.done(),
          .total = work.total(),
          .records = work.records(),
          .bytes = work.bytes(),
          .refused = work.refused(),
          .damaged = work.damaged(),
          .damaged_partitions = {work.damaged_partitions().begin(), work.damaged_partitions().end()},
          .unreadable = work.unreadable(),
          .unreadable_partitions = {work.unreadable_partitions().begin(), work.unreadable_partitions().end()},
          .undeleted = work.undeleted()};
}

}  // namespace

absl::Status OrderBackup(std::string_view endpoint, const BackupStep& step, const AdminOptions& options) {
  v1::BackupRequest request;
  request.set_action(static_cast<v1::BackupAction>(step.action));
  request.set_name(step.name);
  request.set_number(step.number);
  request.set_state_version(step.state_version);
  request.set_base(step.base);
  for (const std::string& member : step.members) request.add_members(member);
  for (const BackupStep::OfBucket& bucket : step.buckets) {
    v1::BackupRequest::OfBucket* to = request.add_buckets();
    to->set_from(bucket.from);
    to->set_to(bucket.to);
    to->set_into(bucket.into);
  }
  request.set_share(step.share);
  request.set_shares(step.shares);
  request.set_sequence(step.sequence);
  HENGE_ASSIGN_OR_RETURN(
      auto reply,
      sdk::AskFirst(endpoint, sdk::AdminMethod<v1::BackupRequest, v1::BackupReply>(&v1::Admin::Stub::OrderBackup),
                    request, options, sdk::Repeat::kChange));
  return sdk::StatusOf(reply.code(), reply.message());
}

absl::StatusOr<BackupsView> GetBackups(std::string_view endpoint, const std::optional<std::string>& name,
                                       const AdminOptions& options) {
  v1::BackupsRequest request;
  if (name.has_value()) request.set_name(*name);
  HENGE_ASSIGN_OR_RETURN(
      auto reply,
      sdk::AskFirst(endpoint, sdk::AdminMethod<v1::BackupsRequest, v1::BackupsReply>(&v1::Admin::Stub::GetBackups),
                    request, options));
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  BackupsView view;
  for (const v1::BackupsReply::Part& part : reply.parts()) view.parts.push_back(PartOf(part));
  if (reply.has_work()) view.work = WorkOf(reply.work());
  for (const v1::BackupsReply::Successor& one : reply.successors()) {
    view.successors.push_back({one.id(), one.first_id(), one.conversions()});
  }
  return view;
}

}  // namespace v0
}  // namespace henge
