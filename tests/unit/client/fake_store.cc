#include "tests/unit/client/fake_store.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/limits.h"
#include "core/model/ring/scan_position.h"

namespace henge {

void FakeStore::Serve(FakeCluster& cluster) {
  for (size_t i = 0; i < cluster.size(); ++i) {
    cluster.node(i).OnRequest([this](const v1::Request& request) { return Handle(request); });
    cluster.node(i).OnScan([this](const v1::ScanPageRequest& request) { return Scan(request); });
  }
}

std::vector<std::string> FakeStore::Values(const std::string& key) {
  std::lock_guard lock(mutex_);
  return records_[key].values;
}

void FakeStore::Set(const std::string& key, std::vector<std::string> values) {
  std::lock_guard lock(mutex_);
  records_[key].expires_at_ms.assign(values.size(), 0);
  records_[key].values = std::move(values);
  ++records_[key].writes;
}

std::vector<int64_t> FakeStore::Expiries(const std::string& key) {
  std::lock_guard lock(mutex_);
  return records_[key].expires_at_ms;
}

void FakeStore::SetExpiries(const std::string& key, std::vector<int64_t> expires_at_ms) {
  std::lock_guard lock(mutex_);
  records_[key].expires_at_ms = std::move(expires_at_ms);
}

size_t FakeStore::size() {
  std::lock_guard lock(mutex_);
  size_t live = 0;
  for (const auto& [key, record] : records_) live += record.values.empty() ? 0 : 1;
  return live;
}

void FakeStore::Refuse(const std::string& key, v1::Reply error) {
  std::lock_guard lock(mutex_);
  refused_[key] = std::move(error);
}

std::string FakeStore::ContextOf(const Record& record) { return absl::StrCat("\xff", "context ", record.writes); }

// As a node: a TTL counts from now.
int64_t FakeStore::ExpiryOf(const v1::Request& request) {
  if (request.ttl_ms() == 0) return request.expires_at_ms();
  return absl::ToUnixMillis(absl::Now()) + static_cast<int64_t>(request.ttl_ms());
}

v1::Reply FakeStore::Handle(const v1::Request& request) {
  std::lock_guard lock(mutex_);
  Record& record = records_[request.key()];
  v1::Reply reply;
  reply.mutable_facts()->set_needed(2);
  if (request.op() == v1::OP_GET) {
    ++gets_;
    for (const auto& value : record.values) reply.add_values(value);
    for (int64_t expires_at_ms : record.expires_at_ms) reply.add_expires_at_ms(expires_at_ms);
    reply.set_now_ms(absl::ToUnixMillis(absl::Now()));
    reply.set_context(ContextOf(record));
    reply.mutable_facts()->set_answered(2);
    return reply;
  }
  if (auto it = refused_.find(request.key()); it != refused_.end()) return it->second;
  if (request.if_unchanged() && request.context() != ContextOf(record)) {
    return Failure(10, "the key has changed", v1::OUTCOME_NOT_APPLIED);
  }
  const int64_t expires_at_ms = ExpiryOf(request);
  if (expires_at_ms != 0 && expires_at_ms <= absl::ToUnixMillis(absl::Now())) {
    return Failure(static_cast<int>(absl::StatusCode::kOutOfRange), "it would have expired", v1::OUTCOME_NOT_APPLIED);
  }
  if (request.op() == v1::OP_TOUCH || request.op() == v1::OP_PERSIST) {
    if (record.values.empty()) return Failure(5, "no value under this key", v1::OUTCOME_NOT_APPLIED);
    record.expires_at_ms.assign(record.values.size(), expires_at_ms);
  }
  bool blind_delete = request.op() == v1::OP_DELETE && request.context().empty();
  if (blind_delete || request.context() == ContextOf(record)) {
    record.values.clear();
    record.expires_at_ms.clear();
  }
  if (request.op() == v1::OP_PUT) {
    record.values.push_back(request.value());
    record.expires_at_ms.push_back(expires_at_ms);
  }
  if (request.op() == v1::OP_PUT || request.op() == v1::OP_DELETE) ++record.writes;
  reply.set_outcome(v1::OUTCOME_APPLIED);
  reply.set_siblings(static_cast<uint32_t>(record.values.size()));
  reply.set_context(ContextOf(record));
  reply.mutable_facts()->set_durable(3);
  reply.mutable_facts()->set_primaries(3);
  return reply;
}

// The cursor is the last key of the page.
v1::ScanPageReply FakeStore::Scan(const v1::ScanPageRequest& request) {
  std::lock_guard lock(mutex_);
  v1::ScanPageReply reply;
  std::map<std::string, decltype(records_)::const_iterator> later;  // by their cursors
  for (auto it = records_.begin(); it != records_.end(); ++it) {
    std::string cursor = ring_order_ ? ScanPositionOf(BucketId(1), it->first) : it->first;
    if (cursor > request.cursor()) later.emplace(std::move(cursor), it);
  }
  for (; !later.empty() && static_cast<size_t>(reply.entries_size()) < page_items_; later.erase(later.begin())) {
    const auto& [cursor, it] = *later.begin();
    reply.set_cursor(cursor);
    if (it->second.values.empty() || !absl::StartsWith(it->first, request.prefix())) continue;
    auto* entry = reply.add_entries();
    entry->set_key(it->first);
    for (const auto& value : it->second.values) entry->add_values(value);
    for (int64_t expires_at_ms : it->second.expires_at_ms) entry->add_expires_at_ms(expires_at_ms);
    entry->set_context(ContextOf(it->second));
  }
  reply.set_now_ms(absl::ToUnixMillis(absl::Now()));
  reply.set_done(later.empty());
  reply.set_partitions_done(kPartitionCount / 2);
  return reply;
}

}  // namespace henge
