#include "redis/strings/sparse_text.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "redis/model/types/text_pieces.h"

namespace henge {

SparseText SparseText::CopyOf(CommandCall& call, std::string_view key) {
  SparseText copy;
  const size_t size = call.keys.TextSize(key);
  while (copy.size() < size && !call.keys.aborted()) {
    copy.Append(call, call.keys.ReadText(key, copy.size(), std::min(kTextBlockBytes, size - copy.size())));
  }
  return copy;
}

void SparseText::Append(CommandCall& call, std::string_view block) {
  for (size_t at = 0; at < block.size(); at += kPieceBytes) {
    const std::string_view piece = block.substr(at, kPieceBytes);
    if (piece[0] == 0 && piece.substr(1) == piece.substr(0, piece.size() - 1)) continue;
    kept_bytes_ += runs_.emplace_back(size_ + at, piece).second.size();
  }
  size_ += block.size();
  const size_t bytes_max = BoundForCommandSize(kLongJobChangeBytesMax, call.keys.command_bytes_max());
  if (call.Spend(2 * StepsToCopy(block.size())) && kept_bytes_ > bytes_max) {
    call.keys.Abort(absl::StrCat("ERR a command may write at most ", bytes_max >> 20,
                                 " MiB of a string that are not zeros: nothing was changed"));
  }
}

void SparseText::Store(CommandCall& call, std::string_view key) const {
  if (size_ <= call.keys.value_bytes_max()) {
    std::string text(size_, '\0');
    for (const auto& [offset, bytes] : runs_) text.replace(offset, bytes.size(), bytes);
    return call.keys.SetText(key, std::move(text));
  }
  if (size_ > call.keys.text_bytes_max()) return call.keys.Abort("ERR the string is too long for that database");
  call.keys.WriteText(key, size_ - 1, std::string_view("\0", 1), Keyspace::TextEdit::kOnlySetsBits);
  for (const auto& [offset, bytes] : runs_) {
    if (!call.Spend(kStepsOfMemberWrite + StepsToCopy(bytes.size()))) return;
    call.keys.WriteText(key, offset, bytes, Keyspace::TextEdit::kOnlySetsBits);
  }
}

}  // namespace henge
