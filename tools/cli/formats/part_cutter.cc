#include "tools/cli/formats/part_cutter.h"

#include <utility>

#include "core/base/status_macros.h"

namespace henge::cli {

absl::Status PartSplitter::Add(Section section, MemberRow row) {
  size_t bytes = 0;
  for (const std::string& word : row) bytes += word.size() + 1;
  // An import sends one command for each row of a stream, and each command repeats the key.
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

absl::Status PartSplitter::AddPiece(std::string_view bytes) {
  const size_t offset = std::exchange(offset_, offset_ + bytes.size());
  if (bytes.size() == kStringPieceBytes && bytes.find_first_not_of('\0') == std::string_view::npos) {
    ends_with_zeros_ = true;
    return absl::OkStatus();
  }
  if (bytes.empty() && offset > 0) return absl::OkStatus();
  ends_with_zeros_ = false;
  return Add(kStringPieces, {std::to_string(offset), std::string(bytes)});
}

absl::StatusOr<bool> PartSplitter::End() {
  if (ends_with_zeros_) HENGE_RETURN_IF_ERROR(Add(kStringPieces, {std::to_string(offset_ - 1), std::string(1, '\0')}));
  if (rows_ > 0) HENGE_RETURN_IF_ERROR(sink_(std::move(part_)));
  return rows_ > 0;
}

absl::Status SplitString(const std::string& key, std::string_view text, const PartSink& sink) {
  PartSplitter splitter(key, "string", sink);
  for (size_t at = 0; at < text.size(); at += kStringPieceBytes) {
    HENGE_RETURN_IF_ERROR(splitter.AddPiece(text.substr(at, kStringPieceBytes)));
  }
  return splitter.End().status();
}

}  // namespace henge::cli
