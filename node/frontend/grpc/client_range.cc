#include "node/frontend/grpc/client_range.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/scan_position.h"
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
                    .patient = !request.asks_others(),
                    .keys_only = request.keys_only()};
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
    if (!from.type.empty()) entry->set_type(std::move(from.type));
    entry->set_members_omitted(from.members_omitted);
    for (auto& [name, value] : from.fields) {
      v1::HashField* const field = entry->add_fields();
      field->set_name(std::move(name));
      field->set_value(std::move(value));
    }
  }
  out->set_cursor(std::move(result.cursor));
  out->set_done(result.done);
  out->set_now_ms(result.now_ms);
}

void SortAsPerSlot(const Bucket* bucket, std::vector<ScanRecord>* records) {
  if (bucket == nullptr || !bucket->tablets.is_ranged()) return;
  std::map<std::string, ScanRecord> sorted;
  for (ScanRecord& record : *records) {
    std::string position = ScanPositionOf(bucket->id, record.key);
    sorted.emplace(std::move(position), std::move(record));
  }
  records->clear();
  for (auto& [position, record] : sorted) records->push_back(std::move(record));
}

void ScanToProto(absl::StatusOr<ScanResultPage> page, const v1::ScanPageRequest& request, v1::ScanPageReply* out) {
  // Such a client would take a hash for a key without a value, and its export would lack it.
  if (page.ok() && !request.knows_types() && std::ranges::count(page->records, KeyType::kHash, &ScanRecord::type) > 0) {
    page = absl::FailedPreconditionError(
        "the bucket has hashes, which this client doesn't know: use one of release 0.3 or later, or set knows_types");
  }
  if (page.ok() && !request.knows_collections() && std::ranges::any_of(page->records, &ScanRecord::members_omitted)) {
    page = absl::FailedPreconditionError(
        "the bucket has collections whose members a scan doesn't give: use a newer client, or set knows_collections");
  }
  if (!page.ok()) {
    out->set_code(static_cast<uint32_t>(page.status().code()));
    out->set_message(MessageToWire(page.status()));
    return;
  }
  for (ScanRecord& record : page->records) {
    v1::ScanEntry* entry = out->add_entries();
    entry->set_key(std::move(record.key));
    for (std::string& value : record.values) entry->add_values(std::move(value));
    for (int64_t expires_at_ms : record.expires_at_ms) entry->add_expires_at_ms(expires_at_ms);
    entry->set_context(std::move(record.context));
    entry->set_version(record.version);
    entry->set_members_omitted(record.members_omitted);
    if (record.type != KeyType::kNone) entry->set_type(std::string(NameOf(record.type)));
    for (auto& [name, value] : record.fields) {
      v1::HashField* field = entry->add_fields();
      field->set_name(std::move(name));
      field->set_value(std::move(value));
    }
  }
  out->set_cursor(std::move(page->cursor));
  out->set_done(page->done);
  out->set_partitions_done(page->partitions_done);
  out->set_now_ms(page->now_ms);
}

}  // namespace henge
