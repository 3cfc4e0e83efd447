// Client::Scan and ScanRange: ask one node for each page; that node gathers the records from their owners.
#include <algorithm>
#include <utility>

#include "client/src/calls/latch.h"
#include "client/src/impl.h"
#include "client/src/page_call.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"

namespace henge {

std::vector<ScanItem> sdk::TakeItems(google::protobuf::RepeatedPtrField<v1::ScanEntry>* entries, int64_t now_ms) {
  std::vector<ScanItem> items;
  items.reserve(entries->size());
  for (v1::ScanEntry& entry : *entries) {
    ScanItem& item = items.emplace_back();
    item.key = std::move(*entry.mutable_key());
    item.context = std::move(*entry.mutable_context());
    for (std::string& value : *entry.mutable_values()) item.values.push_back(std::move(value));
    item.expiries = ExpiriesOf(entry.expires_at_ms(), std::max(entry.values_size(), 1));
    item.type = entry.type();
    item.fields.reserve(entry.fields_size());
    for (v1::HashField& field : *entry.mutable_fields()) {
      item.fields.emplace_back(std::move(*field.mutable_name()), std::move(*field.mutable_value()));
    }
    item.members_omitted = entry.members_omitted();
    item.version = entry.version();
    item.read_at = ReadTimeOf(now_ms);
  }
  return items;
}

inline namespace v0 {
namespace {

using sdk::Latch;

v1::ScanPageRequest ScanRequestOf(std::string_view cursor, const ScanOptions& options) {
  v1::ScanPageRequest request;
  if (options.bucket != "default") request.set_bucket(options.bucket);
  request.set_cursor(std::string(cursor));
  request.set_bytes_max(options.page_bytes);
  request.set_prefix(options.prefix);
  request.set_strict(options.strict);
  request.set_knows_types(true);
  request.set_knows_collections(true);
  request.set_knows_tablets(true);
  if (options.replicas > 0) request.set_quorum(options.replicas);
  request.set_part(options.part);
  request.set_parts(options.parts);
  return request;
}

absl::StatusOr<ScanPage> TakePage(v1::ScanPageReply& reply, uint32_t part, uint32_t parts) {
  // An older node ignores the part, and answers with the whole bucket.
  if ((part > 0 || parts > 1) && reply.parts() != std::max(parts, 1U)) {
    return absl::UnimplementedError(
        "this node is of a release without parallel scans: upgrade the cluster to 0.6, or scan in one part");
  }
  ScanPage page;
  page.items = sdk::TakeItems(reply.mutable_entries(), reply.now_ms());
  page.cursor = std::move(*reply.mutable_cursor());
  page.done = reply.done();
  page.progress = reply.done() ? 1.0 : static_cast<double>(reply.partitions_done()) / kPartitionCount;
  return page;
}

}  // namespace

void Client::ScanAsync(std::string_view cursor, ScanOptions options,
                       std::function<void(absl::StatusOr<ScanPage>)> done) {
  if (!impl_->Begin("scan", options.bucket, &done)) return;
  auto take = [done = std::move(done), part = options.part, parts = options.parts](
                  const absl::Status& status, v1::ScanPageReply& reply, int /*attempts*/) {
    done(status.ok() ? TakePage(reply, part, parts) : status);
  };
  sdk::PageCall<v1::ScanPageRequest, v1::ScanPageReply>::Start(
      {impl_, &impl_->engine()}, ScanRequestOf(cursor, options), impl_->DeadlineOf(options.timeout), std::move(take));
}

std::future<absl::StatusOr<ScanPage>> Client::ScanFuture(std::string_view cursor, ScanOptions options) {
  auto promise = std::make_shared<std::promise<absl::StatusOr<ScanPage>>>();
  ScanAsync(cursor, std::move(options),
            [promise](absl::StatusOr<ScanPage> page) { promise->set_value(std::move(page)); });
  return promise->get_future();
}

absl::StatusOr<ScanPage> Client::Scan(std::string_view cursor, ScanOptions options) {
  HENGE_RETURN_IF_ERROR(impl_->CheckMayBlock());
  absl::StatusOr<ScanPage> result;
  Latch latch;
  ScanAsync(cursor, std::move(options), [&](absl::StatusOr<ScanPage> page) {
    result = std::move(page);
    latch.Arrive();
  });
  latch.Wait();
  return result;
}

ScanRange Client::ScanAll(ScanOptions options) { return ScanRange(*this, std::move(options)); }

ScanRange::ScanRange(Client client, ScanOptions options, std::string cursor)
    : client_(std::move(client)), options_(std::move(options)), cursor_(std::move(cursor)) {
  page_.cursor = cursor_;
}

ScanRange::Iterator ScanRange::begin() {
  Load();
  return Iterator(this);
}

void ScanRange::Load() {
  while (next_ == page_.items.size() && !page_.done && status_.ok()) {
    cursor_ = page_.cursor;
    next_ = 0;
    page_.items.clear();
    absl::StatusOr<ScanPage> page = client_.Scan(cursor_, options_);
    if (page.ok()) {
      page_ = *std::move(page);
    } else {
      status_ = page.status();
    }
  }
}

}  // namespace v0
}  // namespace henge
