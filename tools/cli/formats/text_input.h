// The text of a file or a pipe as UTF-8, however people's tools have saved it.
//
// Unpacks gzip, drops a byte order mark, and converts UTF-16 or a named encoding. Other bytes come out as they are.
// What is no character of the encoding comes out as the byte 0xff, which UTF-8 never has. Waits for no more input than
// was asked for, so that a slow pipe is served line by line. One thread uses it.
#pragma once

#include <cstdint>
#include <istream>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace henge::cli {

// INVALID_ARGUMENT unless iconv knows this name.
absl::Status CheckEncoding(const std::string& encoding);

class TextInput {
 public:
  // `in` must outlive this object. An empty `encoding` means UTF-8, or UTF-16 if the first bytes show it.
  explicit TextInput(std::istream& in, std::string encoding = "");
  // Over text that is decoded already.
  explicit TextInput(std::string_view text);
  ~TextInput();
  TextInput(const TextInput&) = delete;
  TextInput& operator=(const TextInput&) = delete;

  // The next bytes: at least `bytes`, unless the input ends before. Valid until the next call of Peek.
  std::string_view Peek(size_t bytes = 1) {
    if (text_.size() - at_ < bytes) Fill(bytes);
    return std::string_view(text_).substr(at_);
  }
  void Consume(size_t bytes) { at_ += bytes; }

  // Whether Peek has shown all that is left.
  bool ended() const { return ended_; }
  // Not OK: the input has ended too early. FAILED_PRECONDITION: it is packed or encoded in a way that this class
  // doesn't know. DATA_LOSS: it can't be read on.
  const absl::Status& status() const { return status_; }
  // Before they were unpacked.
  uint64_t bytes_read() const { return bytes_read_; }

 private:
  class Unpacker;
  class Converter;

  void Fill(size_t bytes);
  // These append some bytes. False at the end.
  bool ReadRaw(std::string* out);
  bool ReadUnpacked(std::string* out);
  void Begin();

  std::istream* in_ = nullptr;
  std::string encoding_;
  std::unique_ptr<Unpacker> unpacker_;    // null: no gzip
  std::unique_ptr<Converter> converter_;  // null: UTF-8
  std::string packed_;
  std::string encoded_;
  std::string text_;
  size_t at_ = 0;  // in text_
  bool begun_ = false;
  bool ended_ = false;
  absl::Status status_;
  uint64_t bytes_read_ = 0;
};

}  // namespace henge::cli
