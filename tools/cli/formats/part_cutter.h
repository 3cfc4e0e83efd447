// Divides the members (rows) of one collection into parts of bounded size, each of which fits one line of an export.
// One thread uses a PartSplitter.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

// These bound the rows and bytes of one part. Only a part with a single member may be larger.
inline constexpr size_t kPartRowsMax = 1000;
inline constexpr size_t kPartBytesMax = size_t{512} << 10;
inline constexpr size_t kStringPieceBytes = size_t{256} << 10;

using PartSink = std::function<absl::Status(CollectionPart)>;

class PartSplitter {
 public:
  // `sink` must outlive this object.
  PartSplitter(const std::string& key, const std::string& type, const PartSink& sink)
      : key_bytes_(key.size()), sink_(sink), part_{.type = type} {}

  const std::string& type() const { return part_.type; }
  // Adds a row, which must have passed NormalizeRow.
  absl::Status Add(Section section, MemberRow row);
  // Adds the next piece of a string. Every piece but the last must have kStringPieceBytes bytes. A full piece of zeros
  // yields no row.
  absl::Status AddPiece(std::string_view bytes);
  // Sends the last part to the sink. Returns false if no row was added.
  absl::StatusOr<bool> End();

 private:
  const size_t key_bytes_;
  const PartSink& sink_;
  // The part that is being filled. It goes to the sink only when a row no longer fits, so the last part is never empty.
  CollectionPart part_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
  size_t offset_ = 0;
  bool ends_with_zeros_ = false;
};

// Splits a string that is too long for one line into parts, and sends them to `sink`.
absl::Status SplitString(const std::string& key, std::string_view text, const PartSink& sink);

}  // namespace henge::cli
