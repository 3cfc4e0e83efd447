// Keeps the parts of one collection until it is known to be whole. One thread uses it.
#pragma once

#include <cstdio>
#include <memory>
#include <vector>

#include "tools/cli/formats/part_cutter.h"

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

}  // namespace henge::cli
