#include "tools/cli/formats/part_cutter.h"

#include <utility>

#include "core/base/status_macros.h"

namespace henge::cli {

absl::Status PartCutter::Add(Section section, MemberRow row) {
  size_t bytes = 0;
  for (const std::string& word : row) bytes += word.size() + 1;
  // An import names the key in a command for each row of a stream.
  if (section >= kStreamEntries) bytes += key_bytes_;
  const bool fits = rows_ < kPartRowsMax && bytes_ + bytes <= kPartBytesMax;
  if (rows_ > 0 && !fits) {
    part_.more = true;
    HENGE_RETURN_IF_ERROR(sink_(std::exchange(part_, {.type = part_.type, .number = part_.number + 1})));
    rows_ = bytes_ = 0;
  }
  ++rows_;
  bytes_ += bytes;
  part_.sections[section].push_back(std::move(row));
  return absl::OkStatus();
}

absl::StatusOr<bool> PartCutter::End() {
  if (rows_ > 0) HENGE_RETURN_IF_ERROR(sink_(std::move(part_)));
  return rows_ > 0;
}

}  // namespace henge::cli
