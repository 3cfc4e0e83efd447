// The replicas of a whole cluster in memory, behind the interface that scans and explain use.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/replica_caller.h"
#include "core/base/limits.h"
#include "core/model/messages/seek_message.h"
#include "core/model/ring/scan_position.h"
#include "core/model/ring/slot.h"
#include "replica/model/reap_wait.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::node_test {

class FakeReplicaCaller final : public ReplicaCaller {
 public:
  explicit FakeReplicaCaller(Executor& loop) : loop_(loop) {}

  void Put(MemberId member, const std::string& key, const Object& object, BucketId bucket = BucketId(1)) {
    const PartitionId partition = PartitionOf(key);
    records_[member][partition][{SegmentOf(bucket, key), {bucket, key}}] = object.Encode();
  }

  void Call(MemberId member, PeerRequest request, MonotonicTime, Transport::Callback done) override {
    ++calls[member];
    if (open_++ == 0) ++rounds;
    open_max = std::max(open_max, open_);
    loop_.Post([this, member, request = std::move(request), done = std::move(done)]() mutable {
      --open_;
      if (down.contains(member)) return done(absl::UnavailableError("down"));
      if (auto* scan = std::get_if<ScanRequest>(&request)) return done(Scan(member, *scan));
      if (auto* control = std::get_if<ControlRequest>(&request)) {
        return done(control->kind == ControlKind::kReap ? ControlReply{EncodeReapOutlook(outlook)}
                                                        : Seek(member, control->body));
      }
      const auto& read = std::get<ReadRequest>(request);
      if (!read.from_hints) return done(Read(member, read.key));
      auto hint = hints.find({member, read.key.key});
      done(hint == hints.end() ? ReadReply() : ReadReply{.found = true, .object = hint->second.Encode()});
    });
  }

  std::set<MemberId> down;
  std::map<MemberId, int> calls;
  int rounds = 0;    // calls without another one open: how often the caller waited for the network
  int open_max = 0;  // the most calls that were open at once
  std::map<std::pair<MemberId, std::string>, Object> hints;  // by the fallback that keeps them, and the key
  ReapOutlook outlook;
  size_t items_per_page = 3;
  bool seeks = true;  // older nodes don't

 private:
  // Storage order: segment, bucket id, key.
  using StorageKey = std::pair<uint8_t, std::pair<BucketId, std::string>>;
  using Partition = std::map<StorageKey, std::string>;

  ScanReply Scan(MemberId member, const ScanRequest& request) {
    const Partition& partition = records_[member][request.partition];
    ScanReply page;
    auto it = partition.begin();
    while (it != partition.end() && !request.cursor.empty() && CursorOf(it->first) <= request.cursor) ++it;
    for (; it != partition.end(); ++it) {
      const auto& [bucket, key] = it->first.second;
      if (request.only != BucketId() && bucket != request.only) continue;
      if (page.items.size() == items_per_page) break;
      page.items.push_back({{request.partition, bucket, key}, it->second});
      page.cursor = CursorOf(it->first);
    }
    page.done = it == partition.end();
    return page;
  }

  absl::StatusOr<PeerReply> Seek(MemberId member, const std::string& body) {
    if (!seeks) return absl::UnimplementedError("an older node");
    const SeekAsk ask = *SeekAsk::Decode(body);
    int until = kPartitionCount;
    for (const auto& [partition, records] : records_[member]) {
      if (partition < ask.from) continue;
      for (const auto& [key, object] : records) {
        const bool wanted = key.second.first == ask.bucket && key.second.second.starts_with(ask.prefix);
        if (wanted) until = std::min<int>(until, partition.value());
      }
    }
    return ControlReply{SeekAnswer{.until = until}.Encode()};
  }

  ReadReply Read(MemberId member, const RecordKey& key) {
    const Partition& partition = records_[member][key.partition];
    auto it = partition.find({SegmentOf(key.bucket, key.key), {key.bucket, key.key}});
    if (it == partition.end()) return {};
    return {.found = true, .object = it->second, .mark = Mark{Lifetime(1), 1, 1}, .written_at_ms = 5};
  }

  static std::string CursorOf(const StorageKey& key) { return ScanPositionOf(key.second.first, key.second.second); }

  Executor& loop_;
  int open_ = 0;
  std::map<MemberId, std::map<PartitionId, Partition>> records_;
};

}  // namespace henge::node_test
