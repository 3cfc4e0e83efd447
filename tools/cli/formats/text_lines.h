// Lines of text as people's tools write them.
//
// A line ends with LF, CRLF or CR, and the last one also with the end of the input. The lines come out without their
// ends.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "tools/cli/formats/text_input.h"

namespace henge::cli {

class TextLines {
 public:
  // Keeps at most `line_bytes_max` bytes of a line. `input` must outlive this object.
  TextLines(TextInput& input, uint64_t line_bytes_max) : input_(&input), line_bytes_max_(line_bytes_max) {}

  // False at the end. A line that is too long is read to its end, and `too_long` set. One that is four times too long
  // is the last one.
  bool Next(std::string* line, bool* too_long);

  // Not OK: the lines end too early, for a reason of the input or, with DATA_LOSS, because a line doesn't end.
  const absl::Status& status() const { return status_; }

 private:
  TextInput* input_;
  uint64_t line_bytes_max_;
  absl::Status status_;
  bool after_return_ = false;  // the last line has ended with CR, so an LF is part of that end
};

}  // namespace henge::cli
