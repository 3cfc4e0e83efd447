// Buffers the parts of one collection until the collection is known to be complete. One thread uses a spool.
#pragma once

#include <cstdio>
#include <memory>
#include <vector>

#include "tools/cli/formats/part_cutter.h"

namespace henge::cli {

// Keeps the first parts in memory, and spills the rest to an unnamed file in TMPDIR. If no file can be created, all
// parts stay in memory.
class PartSpool {
 public:
  // Returns a sink that adds parts, and is valid until the spool moves. The sink returns INVALID_ARGUMENT for a part
  // that is too large for any bucket.
  PartSink sink();
  bool empty() const { return held_.empty(); }
  // Passes all parts to `to`, in order. Call it only once.
  absl::Status Replay(const PartSink& to);

 private:
  struct Closer {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  absl::Status Add(CollectionPart part);

  std::vector<CollectionPart> held_;
  std::unique_ptr<std::FILE, Closer> file_;
  std::vector<size_t> sizes_;  // The encoded size of each part in file_.
};

}  // namespace henge::cli
