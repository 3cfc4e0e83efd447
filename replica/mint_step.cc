#include "replica/mint_step.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/model/versions/object_builder.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/client_presence.h"
#include "replica/record_caps.h"
#include "replica/stamp_check.h"

namespace henge {
namespace {

// Under a lease the version gets exactly the stamp that the owners know, so that later holders exceed it (P43). In a
// last-writer-wins bucket it must also exceed those that the client saw and those of the record, so that a blind write
// wins too (P9). There a lease's stamp that is too far ahead is not used.
uint64_t StampOfMint(const MintCommand& command, const Object& base, ConflictPolicy conflict, int64_t wall_ms,
                     StampSource* stamps) {
  if (conflict == ConflictPolicy::kSiblings) {
    return command.stamp != 0 ? command.stamp : stamps->Stamp(wall_ms, command.context.hlc_max);
  }
  const uint64_t seen = std::max(base.MaxHlc(), command.context.hlc_max);
  if (command.stamp <= seen || !stamps->Exceeds(command.stamp, wall_ms)) return stamps->Stamp(wall_ms, seen);
  stamps->Observe(command.stamp, wall_ms);
  return command.stamp;
}

// Drops the versions that the context names although its vector doesn't cover them: the writer's own (P52), and those
// that a write which the client has seen has minted again (P65). The vector of `base` covers them, so the other
// replicas drop them too.
void DropNamedVersions(const Context& context, Object* base) {
  std::erase_if(ObjectBuilder::Siblings(*base), [&context](const Sibling& sibling) {
    return context.own == sibling.dot || (context.shown.has_value() && context.shown->Has(sibling.op_id));
  });
}

// Returns whether the record has changed since the read before a conditional mutation, in a way that refuses it.
bool BreaksCondition(const MintCommand& command, const Object& base, int64_t wall_ms) {
  const OpId& op_id = command.mutation.op_id;
  const Context& seen = command.context;
  if (!HasChanged(base, seen, wall_ms, op_id)) return false;
  if (!command.if_absent) return true;
  // P67: a further delete leaves the key absent. But it may have deleted what an earlier attempt wrote.
  const auto is_new_value = [&](const Sibling& one) { return one.IsLiveAt(wall_ms) && !seen.vv.Covers(one.dot); };
  return std::ranges::any_of(base.siblings(), is_new_value) ||
         base.retried().AttemptOf(op_id) > seen.retried.AttemptOf(op_id);
}

}  // namespace

void DrawLifetime(Random& random, Minter* minter) {
  const Lifetime before = minter->lifetime;
  do {
    minter->lifetime = Lifetime(random.Next64());
  } while (minter->lifetime == before || minter->lifetime == Lifetime{});
  minter->last_epoch = 0;
}

const Sibling* FindFormerMint(const MintCommand& command, const Object& base) {
  const OpId& op_id = command.mutation.op_id;
  // P63: each retry mints, because it can overrule the versions that nobody sees only with a version of its own.
  if (command.again || command.attempt > base.retried().AttemptOf(op_id)) return nullptr;
  return base.FindOp(op_id);
}

const VersionVector& ReplacedBy(const MintCommand& command, const Object& base) {
  return command.replace ? base.vv() : command.context.vv;
}

absl::Status CheckMutation(const MintCommand& command, const Object& base, ConflictPolicy conflict,
                           const StampSource& stamps, int64_t wall_ms) {
  const OpId& op_id = command.mutation.op_id;
  const Sibling* const same_op = base.FindOp(op_id);
  if (same_op != nullptr && same_op->request_hash != command.mutation.request_hash) return OpIdReuseError();
  if (FindFormerMint(command, base) != nullptr) return absl::OkStatus();
  // P62: the client has gone on without this attempt, and may have written the key since.
  if (command.attempt < std::max(base.retried().AttemptOf(op_id), command.context.retried.AttemptOf(op_id))) {
    return TooLateError();
  }
  if (command.client != nullptr && command.client->HasLeft(Duration::max())) return AbandonedError();
  const std::optional<Dot>& own = command.context.own;
  if (command.mutation.deletes() && own.has_value() && !base.vv().Covers(*own)) {
    return absl::UnavailableError(
        "no node in reach has the value that the context names, so it would come back after the delete: try again");
  }
  if (command.if_unchanged && BreaksCondition(command, base, wall_ms)) return ChangedError();
  if (conflict == ConflictPolicy::kLastWriterWins) {
    absl::Status stamp = CheckStamp(stamps, command.context.hlc_max, base.MaxHlc(), wall_ms);
    if (!stamp.ok()) return stamp;
  }
  return CheckCaps(base, ReplacedBy(command, base), command.mutation);
}

MintedVersion MintOver(Object base, const std::optional<Mark>& mark, ConflictPolicy conflict, int64_t wall_ms,
                       MintCommand* command, StampSource* stamps, Minter* minter) {
  HENGE_CHECK(minter->lifetime != Lifetime{});  // P3: a lifetime is drawn before the first mint
  // P8: a version that the same attempt has made is not minted again.
  HENGE_CHECK(FindFormerMint(*command, base) == nullptr);
  if (command->replace) {
    command->context.vv.Join(base.vv());
    command->context.hlc_max = std::max(command->context.hlc_max, base.MaxHlc());
  }
  const uint64_t stamp = StampOfMint(*command, base, conflict, wall_ms, stamps);
  DropNamedVersions(command->context, &base);
  ObjectBuilder::Overrule(base, command->context.retried);
  ObjectBuilder::Overrule(base, command->supersedes, kAfterAllAttempts);
  ObjectBuilder::Overrule(base, command->mutation.op_id, command->attempt);
  MintedVersion out;
  out.version =
      MintVersion(std::move(base), mark, command->context.vv, std::move(command->mutation), stamp, minter, conflict);
  out.encoded = out.version.object.Encode();
  out.result = MintResultOf(out.version.object, out.version.dot, command->context, out.encoded, wall_ms);
  return out;
}

MintResult MintResultOf(const Object& object, const Dot& dot, const Context& client, std::string encoded,
                        int64_t wall_ms) {
  MintResult result;
  result.object = std::make_shared<const std::string>(std::move(encoded));
  result.dot = dot;
  result.siblings_live = static_cast<uint32_t>(VisibleAt(object, wall_ms).size());
  result.next_context = WriteContext(object, client, dot);
  return result;
}

}  // namespace henge
