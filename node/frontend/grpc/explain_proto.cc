#include "node/frontend/grpc/explain_proto.h"

#include "core/base/hash.h"
#include "core/model/messages/ballots.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

void ReplicaToProto(const ExplainedReplica& replica, const StoreNames& names, bool typed, v1::ExplainReplica* out) {
  out->set_member(replica.member.value());
  out->set_name(replica.name);
  out->set_code(static_cast<uint32_t>(replica.status.code()));
  out->set_message(MessageToWire(replica.status));
  out->set_found(replica.found);
  out->set_written_at_ms(replica.written_at_ms);
  out->set_digest(replica.digest);
  out->set_object_bytes(replica.object_bytes);
  if (typed && replica.found) {
    const TypedValue& value = replica.value;
    out->set_type(std::string(NameOf(value.type)));
    out->set_length(IsCollection(value.type) ? value.fields.size() : value.text.size());
    out->set_pages(value.pages);
    out->set_expires_at_ms(value.expires_at_ms);
  }
  for (const Sibling& sibling : replica.object.siblings()) {
    v1::ExplainSibling* to = out->add_siblings();
    to->set_dot_store(sibling.dot.actor.store.value());
    to->set_dot_lifetime(sibling.dot.actor.lifetime.value());
    to->set_dot_epoch(sibling.dot.actor.epoch);
    to->set_dot_counter(sibling.dot.counter);
    to->set_tombstone(sibling.tombstone);
    to->set_value_bytes(sibling.value.size());
    to->set_value_hash(Hash64(sibling.value));
    to->set_expires_at_ms(sibling.expires_at_ms);
    to->set_hlc(sibling.hlc);
    to->set_op_id_high(sibling.op_id.high);
    to->set_op_id_low(sibling.op_id.low);
    to->set_version(replica.state.version);
    to->set_lock(replica.state.holder != 0);
    to->set_waiters(static_cast<uint32_t>(replica.state.waiters.size()));
    auto name = names.find(sibling.dot.actor.store);
    if (name != names.end()) to->set_coordinator(name->second);
  }
  for (const auto& [actor, counter] : replica.object.vv().entries()) {
    v1::ExplainContextEntry* to = out->add_context();
    to->set_store(actor.store.value());
    to->set_lifetime(actor.lifetime.value());
    to->set_epoch(actor.epoch);
    to->set_counter(counter);
  }
}

}  // namespace

void WaitToProto(const ReapWait& wait, const ClusterState& state, v1::ReapingWait* out) {
  out->set_why(std::string(WordOf(wait.why)));
  out->set_member(wait.member.value());
  out->set_target(wait.target.value());
  out->set_text(TextOf(wait, state));
}

void ExplanationToProto(const KeyExplanation& explanation, const StoreNames& names, const ClusterState& state,
                        v1::ExplainReply* out) {
  out->set_partition(explanation.partition.value());
  out->set_segment(explanation.segment);
  out->set_layout_epoch(explanation.epoch.value());
  out->set_state_version(explanation.state_version.value());
  for (MemberId owner : explanation.owners) out->add_owners(owner.value());
  for (MemberId fallback : explanation.fallbacks) out->add_fallbacks(fallback.value());
  for (const ExplainedReplica& replica : explanation.replicas)
    ReplicaToProto(replica, names, explanation.typed, out->add_replicas());
  out->set_replicas_equal(explanation.replicas_equal);
  for (const ExplainedReplica& hint : explanation.hints)
    ReplicaToProto(hint, names, explanation.typed, out->add_hints());
  out->set_linearizable(explanation.linearizable);
  out->set_typed(explanation.typed);
  out->set_term(TermOf(explanation.promise).value());
  out->set_sequencer(static_cast<uint32_t>(explanation.promise));
  if (!explanation.reaping.has_value()) return;
  WaitToProto(explanation.reaping->wait, state, out->mutable_reaping());
  out->mutable_reaping()->set_next_round_ms(explanation.reaping->next_round_ms);
}

}  // namespace henge
