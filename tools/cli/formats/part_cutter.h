// Gathers the rows of one collection into parts of a bounded size. One thread uses it.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

// Of a part; only a single member may be larger.
inline constexpr size_t kPartRowsMax = 1000;
inline constexpr size_t kPartBytesMax = size_t{512} << 10;

using PartSink = std::function<absl::Status(CollectionPart)>;

class PartCutter {
 public:
  // `sink` outlives it.
  PartCutter(const std::string& key, const std::string& type, const PartSink& sink)
      : key_bytes_(key.size()), sink_(sink), part_{.type = type} {}

  const std::string& type() const { return part_.type; }
  // `row` has passed NormalizeRow.
  absl::Status Add(Section section, MemberRow row);
  // False if there was no row.
  absl::StatusOr<bool> End();

 private:
  const size_t key_bytes_;
  const PartSink& sink_;
  CollectionPart part_;  // leaves only when a further row comes, so it is never empty at the end
  size_t rows_ = 0;
  size_t bytes_ = 0;
};

}  // namespace henge::cli
