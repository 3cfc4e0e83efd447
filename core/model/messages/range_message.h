// A client's request for one page of a range, and its answer, as plain values. They never leave their node.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/time.h"
#include "core/model/messages/messages.h"

namespace henge {

// The fields mean the same as in henge.v1.RangeRequest.
struct RangeQuery {
  std::string bucket = "default";
  std::string prefix = {};
  std::string start = {};  // empty = no lower bound
  std::string end = {};    // empty = no upper bound
  bool reverse = false;
  uint32_t limit = 0;       // 0 = the default
  std::string cursor = {};  // the previous page's RangeResult::cursor; empty = the first page
  uint32_t bytes_max = 0;   // 0 = the default
  Consistency consistency = {};
  Duration budget{0};    // 0 = the default
  bool patient = false;  // True if the client won't try another node.
  bool keys_only = false;
};

// A key with at least one value, or a collection. The fields mean the same as in henge.v1.ScanEntry.
struct RangeEntry {
  std::string key;
  std::vector<std::string> values;
  std::vector<int64_t> expires_at_ms;
  std::string context;
  std::string type = {};
  std::vector<std::pair<std::string, std::string>> fields = {};
  bool members_omitted = false;
};

struct RangeResult {
  absl::Status status;
  std::vector<RangeEntry> entries = {};
  std::string cursor = {};  // An opaque token with which the client asks for the next page.
  bool done = false;
  int64_t now_ms = 0;  // This node's wall time, from which clients compute the time to live. Set if a value expires.
  ReplyFacts facts = {};
};

}  // namespace henge
