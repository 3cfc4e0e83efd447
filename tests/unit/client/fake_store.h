// The keys of a fake cluster in memory, for tests of clients.
//
// A put with the newest context of its key replaces all values. Any other put adds one.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "tests/unit/client/fake_node.h"

namespace henge {

class FakeStore {
 public:
  // Answers the requests to all nodes of `cluster`. The store must outlive the cluster.
  void Serve(FakeCluster& cluster);

  std::vector<std::string> Values(const std::string& key);
  void Set(const std::string& key, std::vector<std::string> values);
  size_t size();
  // Unix time in milliseconds of each value, 0 = never.
  std::vector<int64_t> Expiries(const std::string& key);
  void SetExpiries(const std::string& key, std::vector<int64_t> expires_at_ms);
  // From now on mutations of `key` fail with `error`.
  void Refuse(const std::string& key, v1::Reply error);
  // Sets the number of records in a page of a scan.
  void SetPageItems(size_t items) { page_items_ = items; }
  // Scans list the keys as a cluster does in its default bucket, not by the alphabet.
  void ScanInRingOrder() { ring_order_ = true; }
  uint64_t gets() const { return gets_; }

 private:
  struct Record {
    std::vector<std::string> values;
    std::vector<int64_t> expires_at_ms;  // of each value
    uint64_t writes = 0;
  };

  v1::Reply Handle(const v1::Request& request);
  static int64_t ExpiryOf(const v1::Request& request);
  v1::ScanPageReply Scan(const v1::ScanPageRequest& request);
  static std::string ContextOf(const Record& record);

  std::mutex mutex_;
  std::map<std::string, Record> records_;
  std::map<std::string, v1::Reply> refused_;
  size_t page_items_ = 100;
  bool ring_order_ = false;
  std::atomic<uint64_t> gets_{0};
};

}  // namespace henge
