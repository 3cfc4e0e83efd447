#include "tools/cli/formats/text_lines.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::cli {
namespace {

// An input with a line that is so many times too long is no text. It may not even end, such as /dev/zero.
constexpr uint64_t kTimesTooLongMax = 4;

}  // namespace

bool TextLines::Next(std::string* line, bool* too_long) {
  line->clear();
  *too_long = false;
  if (!status_.ok()) return false;
  if (std::exchange(after_return_, false) && input_->Peek().starts_with('\n')) input_->Consume(1);
  for (uint64_t bytes = 0;;) {
    const std::string_view ready = input_->Peek();
    if (ready.empty()) {
      status_ = input_->status();
      return bytes > 0;
    }
    const auto end = std::ranges::find_if(ready, [](char c) { return c == '\n' || c == '\r'; });
    const auto length = static_cast<size_t>(end - ready.begin());
    line->append(ready.substr(0, std::min<uint64_t>(length, line_bytes_max_ - line->size())));
    bytes += length;
    *too_long = bytes > line_bytes_max_;
    if (bytes > kTimesTooLongMax * line_bytes_max_) {
      status_ = absl::DataLossError(absl::StrCat("the line has not ended after ", bytes, " bytes: is the input text?"));
      return true;
    }
    input_->Consume(length);
    if (end == ready.end()) continue;
    after_return_ = *end == '\r';
    input_->Consume(1);
    return true;
  }
}

}  // namespace henge::cli
