#include "core/model/messages/resp_value.h"

#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

// Parses RESP recursively. Each method returns false if the input is malformed, which sets fault(), or incomplete.
class RespValueReader {
 public:
  explicit RespValueReader(std::string_view bytes) : rest_(bytes) {}

  std::string_view rest() const { return rest_; }
  const char* fault() const { return fault_; }

  bool Read(int depth, RespValue* value) {
    if (depth > kRespDepthMax) return Fail("it is nested too deeply");
    const size_t end = rest_.find("\r\n", 1);
    if (end == std::string_view::npos) return false;
    const char first = rest_[0];
    const std::string_view line = rest_.substr(1, end - 1);
    rest_.remove_prefix(end + 2);
    if ((first == '_' && line.empty()) || ((first == '$' || first == '*') && line == "-1")) return true;
    if (first == '|') {
      RespValue attributes;
      return Elements(line, 2, depth, &attributes) && Read(depth + 1, value);
    }
    value->kind = first == '!' ? RespValue::Kind::kError : static_cast<RespValue::Kind>(first);
    switch (first) {
      case '+':
      case '-':
      case ',':
      case '(':
        value->text = line;
        return true;
      case ':':
        return Number(line, &value->integer);
      case '#':
        value->integer = line == "t" ? 1 : 0;
        return line == "t" || line == "f" || Fail("a boolean is neither t nor f");
      case '$':
      case '!':
        return Text(line, value);
      case '=':
        return Text(line, value) && (value->text.find(':', 3) == 3 || Fail("a verbatim string has no format"));
      case '*':
      case '~':
      case '>':
        return Elements(line, 1, depth, value);
      case '%':
        return Elements(line, 2, depth, value);
      default:
        return Fail("its type is unknown");
    }
  }

 private:
  bool Fail(const char* fault) {
    fault_ = fault;
    return false;
  }

  template <typename T>
  bool Number(std::string_view line, T* number) {
    const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), *number);
    return (error == std::errc() && end == line.data() + line.size()) || Fail("a number or a length is invalid");
  }

  bool Text(std::string_view line, RespValue* value) {
    uint32_t length = 0;
    if (!Number(line, &length) || rest_.size() < size_t{length} + 2) return false;
    if (rest_.substr(length, 2) != "\r\n") return Fail("a string is longer than its length");
    value->text = rest_.substr(0, length);
    rest_.remove_prefix(size_t{length} + 2);
    return true;
  }

  bool Elements(std::string_view line, size_t width, int depth, RespValue* value) {
    uint32_t count = 0;
    if (!Number(line, &count)) return false;
    for (size_t i = 0; i < width * count; ++i) {
      if (!Read(depth + 1, &value->elements.emplace_back())) return false;
    }
    return true;
  }

  std::string_view rest_;
  const char* fault_ = nullptr;
};

}  // namespace

absl::StatusOr<std::optional<RespValue>> TakeRespValue(std::string_view* bytes) {
  RespValueReader reader(*bytes);
  RespValue value;
  if (reader.Read(0, &value)) {
    *bytes = reader.rest();
    return std::optional(std::move(value));
  }
  if (reader.fault() == nullptr) return std::optional<RespValue>();
  return absl::InvalidArgumentError(absl::StrCat("the reply is not in the Redis protocol: ", reader.fault()));
}

absl::StatusOr<RespValue> ParseRespValue(std::string_view bytes) {
  absl::StatusOr<std::optional<RespValue>> value = TakeRespValue(&bytes);
  if (!value.ok()) return value.status();
  if (!value->has_value()) return absl::InvalidArgumentError("the reply is cut off");
  if (!bytes.empty()) return absl::InvalidArgumentError("the reply has bytes after its end");
  return std::move(**value);
}

}  // namespace henge
