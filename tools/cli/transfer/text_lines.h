// Lines of text as people's tools write them.
//
// Takes UTF-8, with or without a byte order mark, and UTF-16, as Windows saves it. A line ends with LF, CRLF or CR, and
// the last one also with the end of the input. The lines come out as UTF-8 without mark and line end. Bytes that are no
// UTF-8 come out as they are.
#pragma once

#include <cstdint>
#include <istream>
#include <string>

#include "absl/status/status.h"

namespace henge::cli {

class TextLines {
 public:
  // Keeps at most `line_bytes_max` bytes of a line. `in` must outlive this object.
  TextLines(std::istream& in, uint64_t line_bytes_max) : in_(&in), line_bytes_max_(line_bytes_max) {}

  // False at the end. A line that is too long is read to its end, and `too_long` set. One that is four times too long
  // is the last one.
  bool Next(std::string* line, bool* too_long);

  // Not OK: the lines end too early. FAILED_PRECONDITION after the first one: the input is packed, or in an encoding
  // that this class doesn't know. DATA_LOSS: it can't be read on, or a line doesn't end.
  const absl::Status& status() const { return status_; }
  // Whether the last line has a part of a character of UTF-16, and U+FFFD in its place: the input is cut or damaged.
  bool replaced() const { return replaced_; }
  uint64_t bytes_read() const { return bytes_read_; }

 private:
  enum class Form : uint8_t { kUnknown, kUtf8, kUtf16Little, kUtf16Big };

  // The next byte of UTF-8, or EOF.
  int Take();
  int TakeRaw();
  void DetectForm();
  // Turns one character of UTF-16 into bytes_; false at the end.
  bool Transcode();
  // A code unit of UTF-16, or EOF.
  int TakeUnit();

  std::istream* in_;
  uint64_t line_bytes_max_;
  Form form_ = Form::kUnknown;
  absl::Status status_;
  std::string raw_;    // read from `in_` to find the form, not taken yet
  std::string bytes_;  // of the present character of UTF-16
  int unit_ = -1;      // a code unit that was read too early
  bool replaced_ = false;
  uint64_t bytes_read_ = 0;
};

}  // namespace henge::cli
