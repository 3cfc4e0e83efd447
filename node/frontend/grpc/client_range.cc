#include "node/frontend/grpc/client_range.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/codec/client_codec.h"
#include "proto/codec/wire_util.h"

namespace henge {

absl::StatusOr<RangeQuery> RangeQueryFromProto(const v1::RangeRequest& request, Duration budget) {
  if (request.mode() != v1::QUORUM_MODE_SLOPPY && request.mode() != v1::QUORUM_MODE_STRICT) {
    return absl::InvalidArgumentError(absl::StrCat("unknown quorum mode ", static_cast<int>(request.mode())));
  }
  const QuorumMode mode = request.mode() == v1::QUORUM_MODE_STRICT ? QuorumMode::kStrict : QuorumMode::kSloppy;
  return RangeQuery{.bucket = request.bucket().empty() ? "default" : request.bucket(),
                    .prefix = request.prefix(),
                    .start = request.start(),
                    .end = request.end(),
                    .reverse = request.reverse(),
                    .limit = request.limit(),
                    .cursor = request.cursor(),
                    .bytes_max = request.bytes_max(),
                    .consistency = {request.quorum(), request.has_quorum(), mode},
                    .budget = budget,
                    .patient = !request.asks_others()};
}

void RangeResultToProto(RangeResult result, v1::RangeReply* out) {
  // ClientReplyToProto() converts `status` and `facts` only into a v1::Reply, so they pass through a temporary reply.
  v1::Reply head;
  ClientReplyToProto({.status = result.status, .facts = result.facts}, &head);
  out->set_code(head.code());
  out->mutable_facts()->Swap(head.mutable_facts());
  if (!result.status.ok()) return out->set_message(MessageToWire(result.status));
  out->mutable_entries()->Reserve(static_cast<int>(result.entries.size()));
  for (RangeEntry& from : result.entries) {
    v1::ScanEntry* const entry = out->add_entries();
    entry->set_key(std::move(from.key));
    for (std::string& value : from.values) entry->add_values(std::move(value));
    entry->mutable_expires_at_ms()->Assign(from.expires_at_ms.begin(), from.expires_at_ms.end());
    entry->set_context(std::move(from.context));
  }
  out->set_cursor(std::move(result.cursor));
  out->set_done(result.done);
  out->set_now_ms(result.now_ms);
}

}  // namespace henge
