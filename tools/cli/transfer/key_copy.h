// A key of Henge or Redis as it was read. It waits here until it is known to be whole, so that a read can begin again,
// and a failed one leaves no half of a key. One thread uses it.
#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tools/cli/transfer/collection_reader.h"

namespace henge::cli {

// The first parts stay in memory. The others go to a file without a name in TMPDIR, or stay too if none can be made.
class PartSpool {
 public:
  // Valid until the spool moves. INVALID_ARGUMENT for a part that no bucket takes.
  PartSink sink();
  bool empty() const { return held_.empty(); }
  // Once.
  absl::Status Replay(const PartSink& to);

 private:
  struct Closer {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  absl::Status Add(CollectionPart part);

  std::vector<CollectionPart> held_;
  std::unique_ptr<std::FILE, Closer> file_;
  std::vector<size_t> sizes_;  // of the parts in the file
};

// It has neither a text nor parts if the key was absent.
struct KeyCopy {
  int64_t expires_at_ms = 0;  // 0 = never
  std::optional<std::string> text = {};
  PartSpool parts = {};
  bool of_one_instant = true;

  // `reply` is that of WholeReadCommand, and no error.
  absl::Status TakeWhole(const std::string& key, const std::string& type, RedisValue reply);
};

}  // namespace henge::cli
