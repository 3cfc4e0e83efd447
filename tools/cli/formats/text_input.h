// Reads a file or a pipe as UTF-8 text, however the user's tools saved it.
//
// The class unpacks gzip, drops a byte order mark, and converts UTF-16 or a named encoding. Other input passes through
// unchanged. An invalid character of the encoding becomes the byte 0xff, which never occurs in UTF-8. The class waits
// for no more input than the caller asks for, so a slow pipe is served line by line. One thread uses an object.
#pragma once

#include <cstdint>
#include <istream>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace henge::cli {

// Returns INVALID_ARGUMENT unless iconv knows `encoding`.
absl::Status CheckEncoding(const std::string& encoding);

class TextInput {
 public:
  // `in` must outlive this object. An empty `encoding` means UTF-8, or UTF-16 if the first bytes show it.
  explicit TextInput(std::istream& in, std::string encoding = "");
  // Reads from text that is already decoded.
  explicit TextInput(std::string_view text);
  ~TextInput();
  TextInput(const TextInput&) = delete;
  TextInput& operator=(const TextInput&) = delete;

  // Returns the unconsumed text, which has at least `bytes` bytes unless the input ends first. The view is valid until
  // the next Peek().
  std::string_view Peek(size_t bytes = 1) {
    if (text_.size() - at_ < bytes) Fill(bytes);
    return std::string_view(text_).substr(at_);
  }
  void Consume(size_t bytes) { at_ += bytes; }

  // Returns whether Peek() has shown all remaining text.
  bool ended() const { return ended_; }
  // Returns an error if the input ended early: FAILED_PRECONDITION for an unknown compression or encoding, and
  // DATA_LOSS if the rest can't be read.
  const absl::Status& status() const { return status_; }
  // Returns the number of bytes read from the stream, before decompression.
  uint64_t bytes_read() const { return bytes_read_; }

 private:
  class Unpacker;
  class Converter;

  void Fill(size_t bytes);
  // ReadRaw() and ReadUnpacked() append some bytes to `out`. They return false at the end of the input.
  bool ReadRaw(std::string* out);
  bool ReadUnpacked(std::string* out);
  void Begin();

  std::istream* in_ = nullptr;
  std::string encoding_;
  std::unique_ptr<Unpacker> unpacker_;    // Null unless the input is gzip.
  std::unique_ptr<Converter> converter_;  // Null if the input is UTF-8.
  std::string packed_;
  std::string encoded_;
  std::string text_;
  size_t at_ = 0;  // The offset of the first unconsumed byte in text_.
  bool begun_ = false;
  bool ended_ = false;
  absl::Status status_;
  uint64_t bytes_read_ = 0;
};

}  // namespace henge::cli
