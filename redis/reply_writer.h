// Writes replies in RESP2 or RESP3, by appending to the caller's string. Does no I/O.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "core/model/messages/command_message.h"

namespace henge {

class ReplyWriter {
 public:
  ReplyWriter(RespVersion protocol, std::string* out) : three_(protocol == RespVersion::kThree), out_(out) {}

  RespVersion protocol() const { return three_ ? RespVersion::kThree : RespVersion::kTwo; }
  size_t size() const { return out_->size(); }

  void Ok() { Raw("+OK\r\n"); }
  // Simple and Error replace line ends by spaces. The text of an error begins with its code, such as "ERR".
  void Simple(std::string_view text) { Line('+', text); }
  void Error(std::string_view text) { Line('-', text); }
  void Integer(int64_t number) { absl::StrAppend(out_, ":", number, "\r\n"); }
  void Bulk(std::string_view bytes) {
    Counted("$", bytes.size());
    if (const size_t size = out_->size() + bytes.size() + 2; size > out_->capacity()) out_->reserve(size);
    out_->append(bytes).append("\r\n");
  }
  void Double(std::string_view digits) { three_ ? Line(',', digits) : Bulk(digits); }
  // Writes text meant for people. `format` has three letters.
  void Verbatim(std::string_view text, std::string_view format = "txt") {
    if (!three_) return Bulk(text);
    Counted("=", format.size() + 1 + text.size());
    out_->append(format).append(":").append(text).append("\r\n");
  }
  void Null() { Raw(three_ ? "_\r\n" : "$-1\r\n"); }
  void NullArray() { Raw(three_ ? "_\r\n" : "*-1\r\n"); }

  // These write only a header. The caller then writes the elements.
  void Array(size_t count) { Counted("*", count); }
  void Map(size_t pairs) { three_ ? Counted("%", pairs) : Array(2 * pairs); }
  void Set(size_t count) { Counted(three_ ? "~" : "*", count); }
  void Push(size_t count) { Counted(three_ ? ">" : "*", count); }

  // Appends a reply that is already encoded.
  void Raw(std::string_view bytes) { out_->append(bytes); }

 private:
  void Counted(const char* kind, size_t count) { absl::StrAppend(out_, kind, count, "\r\n"); }
  void Line(char kind, std::string_view text) {
    out_->append(1, kind).append(text);
    std::replace_if(
        out_->end() - static_cast<std::ptrdiff_t>(text.size()), out_->end(),
        [](char c) { return c == '\r' || c == '\n'; }, ' ');
    out_->append("\r\n");
  }

  bool three_;
  std::string* out_;
};

inline std::string ErrorReply(std::string_view text) {
  std::string reply;
  ReplyWriter(RespVersion::kTwo, &reply).Error(text);
  return reply;
}

}  // namespace henge
