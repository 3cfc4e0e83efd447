// Reads the records of one JSON document, or of several in a row. Comments are allowed, since the settings files of
// many programs have them.
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/document.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

// The parser's input. The parser keeps a whole token in memory, so this input ends early within a token that is too
// long.
struct JsonBytes {
  TextInput& input;
  uint64_t line = 1;
  size_t token_bytes = 0;

  bool too_long() const { return token_bytes > kEntryBytesMax; }
  bool at_end() const { return too_long() || input.Peek().empty(); }
  void Advance() {
    line += input.Peek()[0] == '\n' ? 1 : 0;
    ++token_bytes;
    input.Consume(1);
  }
};

// Iterates over a JsonBytes. Comparing with any other iterator only tests for the end of the input.
struct JsonByteIterator {
  using iterator_category = std::input_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = char;

  char operator*() const { return bytes->input.Peek()[0]; }
  JsonByteIterator& operator++() {
    bytes->Advance();
    return *this;
  }
  bool operator==(const JsonByteIterator&) const { return bytes->at_end(); }

  JsonBytes* bytes;
};

// Returns the library's error message without its numbers, and without the token, which may be long.
std::string CauseOf(const Json::exception& error) {
  std::string text = error.what();
  if (absl::StrContains(text, "UTF-8")) return kNotUtf8;
  text = text.substr(0, text.find("; last read"));
  const size_t dash = text.find(" - ");
  text = dash == std::string::npos ? "a number is too large" : text.substr(dash + 3);
  if (text.starts_with("unexpected ']'") || text.starts_with("unexpected '}'")) {
    return absl::StrCat("it is not valid JSON (", text.substr(0, text.find(';')),
                        "): is there a comma too many before it?");
  }
  const bool truncated = absl::StrContains(text, "end of input") || absl::StrContains(text, "missing closing");
  return absl::StrCat("it is not valid JSON (", text, "): ", truncated ? "is the file truncated?" : "correct the file");
}

class JsonEvents final : public nlohmann::json_sax<Json> {
 public:
  JsonEvents(const Reading& reading, JsonBytes* bytes) : document_(reading), bytes_(bytes) {}

  const absl::Status& status() const { return status_; }

  bool start_object(size_t) override { return Keep(document_.Open(Kind::kObject)); }
  bool start_array(size_t) override { return Keep(document_.Open(Kind::kList)); }
  bool end_object() override { return Keep(document_.Close()); }
  bool end_array() override { return Keep(document_.Close()); }
  bool key(std::string& name) override {
    document_.Name(std::move(name));
    return Keep(absl::OkStatus());
  }
  bool string(std::string& text) override { return Add(Kind::kText, std::move(text)); }
  bool null() override { return Add(Kind::kNull, ""); }
  bool boolean(bool value) override { return Add(Kind::kLiteral, value ? "true" : "false"); }
  bool number_integer(int64_t number) override { return Add(Kind::kLiteral, absl::StrCat(number)); }
  bool number_unsigned(uint64_t number) override { return Add(Kind::kLiteral, absl::StrCat(number)); }
  bool number_float(double, const std::string& spelled) override { return Add(Kind::kLiteral, spelled); }
  bool binary(Json::binary_t&) override { return false; }  // JSON text has no binary values.
  bool parse_error(size_t, const std::string&, const Json::exception& error) override {
    if (bytes_->too_long()) {
      return Keep(StopAtLine(
          bytes_->line, absl::StrCat("a value is longer than ", kEntryBytesMax >> 20, " MiB, which is the limit")));
    }
    if (bytes_->at_end() && !bytes_->input.status().ok()) return Keep(bytes_->input.status());
    return Keep(StopAtLine(bytes_->line, CauseOf(error)));
  }

 private:
  using Kind = DocumentValue::Kind;

  bool Add(Kind kind, std::string text) { return Keep(document_.Add({.kind = kind, .text = std::move(text)})); }
  bool Keep(absl::Status status) {
    bytes_->token_bytes = 0;
    status_ = std::move(status);
    return status_.ok();
  }

  Document document_;
  JsonBytes* bytes_;
  absl::Status status_;
};

// Skips white space and line comments. Returns false at the end of the input.
bool FindDocument(JsonBytes& bytes) {
  for (bool in_comment = false; !bytes.input.Peek().empty(); bytes.Advance()) {
    const std::string_view next = bytes.input.Peek(2);
    in_comment = next.starts_with("//") || (in_comment && next[0] != '\n');
    bytes.token_bytes = 0;
    if (!in_comment && !absl::ascii_isspace(static_cast<unsigned char>(next[0]))) return true;
  }
  return false;
}

}  // namespace

absl::Status ReadJsonRecords(const Reading& reading) {
  JsonBytes bytes{reading.input};
  JsonEvents events(reading, &bytes);
  while (FindDocument(bytes)) {
    Json::sax_parse(JsonByteIterator{&bytes}, JsonByteIterator{&bytes}, &events, Json::input_format_t::json,
                    /*strict=*/false, /*ignore_comments=*/true);
    HENGE_RETURN_IF_ERROR(events.status());
  }
  return reading.input.status();
}

}  // namespace henge::cli
