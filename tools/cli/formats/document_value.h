// A part of a document of JSON, YAML or TOML. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace henge::cli {

// Numbers keep their spelling, and objects their order.
struct DocumentValue {
  enum class Kind : uint8_t { kNull, kText, kLiteral, kList, kObject };

  Kind kind = Kind::kNull;
  std::string text = {};  // of a text, or of a literal: a number, true or false
  std::string name = {};  // in its object
  std::vector<DocumentValue> items = {};

  bool is_scalar() const { return kind == Kind::kText || kind == Kind::kLiteral; }
  // Null if there is no such member.
  const DocumentValue* Find(std::string_view member) const;
};

struct DocumentSize {
  size_t values = 0;
  size_t bytes = 0;
  size_t depth = 0;
};
DocumentSize SizeOfValue(const DocumentValue& value);

// A scalar as it is, and anything else as JSON on one line.
std::string TextOfValue(DocumentValue value);

}  // namespace henge::cli
