// Gathers the rows of one collection into parts of a bounded size. One thread uses it.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

// Of a part; only a single member may be larger.
inline constexpr size_t kPartRowsMax = 1000;
inline constexpr size_t kPartBytesMax = size_t{512} << 10;
inline constexpr size_t kStringPieceBytes = size_t{256} << 10;

using PartSink = std::function<absl::Status(CollectionPart)>;

class PartSplitter {
 public:
  // `sink` outlives it.
  PartSplitter(const std::string& key, const std::string& type, const PartSink& sink)
      : key_bytes_(key.size()), sink_(sink), part_{.type = type} {}

  const std::string& type() const { return part_.type; }
  // `row` has passed NormalizeRow.
  absl::Status Add(Section section, MemberRow row);
  // The next bytes of a string, which are kStringPieceBytes unless they end it. Zeros amid it give no row.
  absl::Status AddPiece(std::string_view bytes);
  // False if there was no row.
  absl::StatusOr<bool> End();

 private:
  const size_t key_bytes_;
  const PartSink& sink_;
  CollectionPart part_;  // leaves only when a further row comes, so it is never empty at the end
  size_t rows_ = 0;
  size_t bytes_ = 0;
  size_t offset_ = 0;
  bool ends_with_zeros_ = false;
};

// For a string that is too long for a line of its own.
absl::Status SplitString(const std::string& key, std::string_view text, const PartSink& sink);

}  // namespace henge::cli
