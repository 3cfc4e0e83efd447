// Reads the records of a TOML document. A table may be continued anywhere in the file, so the whole file is parsed at
// once.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <sstream>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/toml_library.h"
#include "core/base/toml_text.h"
#include "tools/cli/formats/document.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

// Bounds a TOML file. The parser may need a hundred times the file's size in memory.
constexpr size_t kTomlBytesMax = size_t{1} << 20;

DocumentValue TomlScalar(const toml::node& node) {
  using Kind = DocumentValue::Kind;
  if (const auto* text = node.as_string()) return {.kind = Kind::kText, .text = text->get()};
  if (const auto* number = node.as_integer()) return {.kind = Kind::kLiteral, .text = absl::StrCat(number->get())};
  if (const auto* truth = node.as_boolean()) return {.kind = Kind::kLiteral, .text = truth->get() ? "true" : "false"};
  if (const auto* number = node.as_floating_point()) {
    return {.kind = std::isfinite(number->get()) ? Kind::kLiteral : Kind::kText, .text = TomlFloatText(number->get())};
  }
  std::ostringstream text;
  if (const auto* date = node.as_date()) text << date->get();
  if (const auto* time = node.as_time()) text << time->get();
  if (const auto* both = node.as_date_time()) text << both->get();
  return {.kind = Kind::kText, .text = text.str()};
}

absl::Status AddToml(const toml::node& node, Document& document) {
  if (const toml::table* table = node.as_table()) {
    HENGE_RETURN_IF_ERROR(document.Open(DocumentValue::Kind::kObject));
    for (const auto& [name, member] : *table) {
      document.Name(std::string(name.str()));
      HENGE_RETURN_IF_ERROR(AddToml(member, document));
    }
    return document.Close();
  }
  const toml::array* list = node.as_array();
  if (list == nullptr) return document.Add(TomlScalar(node));
  HENGE_RETURN_IF_ERROR(document.Open(DocumentValue::Kind::kList));
  for (const toml::node& item : *list) HENGE_RETURN_IF_ERROR(AddToml(item, document));
  return document.Close();
}

}  // namespace

absl::Status ReadTomlRecords(const Reading& reading) {
  const std::string_view text = reading.input.Peek(kTomlBytesMax + 1);
  if (text.size() > kTomlBytesMax) {
    return absl::FailedPreconditionError(
        absl::StrCat("the file is larger than ", kTomlBytesMax >> 20, " MiB, which is the limit for TOML: split it"));
  }
  HENGE_RETURN_IF_ERROR(reading.input.status());
  if (!IsUtf8(text)) return absl::FailedPreconditionError(kNotUtf8);
  if (const uint64_t line = LineOfDeepTomlKey(text, kDocumentDepthMax); line != 0) {
    return StopAtLine(
        line, absl::StrCat("a key is nested more than ", kDocumentDepthMax, " levels deep, which is the limit"));
  }
  const AsciiToml ascii = ToAsciiToml(text);
  if (ascii.wrong_line != 0) {
    return StopAtLine(ascii.wrong_line, absl::StrCat("it is not valid TOML (", kNoAsciiToml,
                                                     "): correct it, or name another format, such as --format ini"));
  }
  const toml::parse_result result = toml::parse(ascii.text);
  if (!result) {
    return StopAtLine(result.error().source().begin.line,
                      absl::StrCat("it is not valid TOML (", OneLine(result.error().description(), 200),
                                   "): correct it, or name another format, such as --format ini"));
  }
  Document document(reading);
  return AddToml(result.table(), document);
}

}  // namespace henge::cli
