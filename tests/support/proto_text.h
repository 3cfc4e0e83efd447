// A Protobuf message as one line of text, for comparisons. Newer releases of Protobuf put a random marker into
// ShortDebugString(), so that nobody compares it.
#pragma once

#include <string>

#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>

#include "absl/strings/ascii.h"

namespace henge {

inline std::string ProtoText(const google::protobuf::Message& message) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::string text;
  if (!printer.PrintToString(message, &text)) return "(not printable)";
  absl::StripTrailingAsciiWhitespace(&text);
  return text;
}

}  // namespace henge
