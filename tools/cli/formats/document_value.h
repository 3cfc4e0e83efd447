// One value within a JSON, YAML or TOML document, as a tree.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace henge::cli {

// A node of a document's tree. Numbers keep their spelling, and objects keep the order of their members.
struct DocumentValue {
  enum class Kind : uint8_t { kNull, kText, kLiteral, kList, kObject };

  Kind kind = Kind::kNull;
  std::string text = {};  // The content of a kText, or the spelling of a kLiteral: a number, true or false.
  std::string name = {};  // The value's name, if it is a member of an object.
  std::vector<DocumentValue> items = {};

  bool is_scalar() const { return kind == Kind::kText || kind == Kind::kLiteral; }
  // Returns the member with this name, or null if there is none or this value is not an object.
  const DocumentValue* Find(std::string_view member) const;
};

struct DocumentSize {
  size_t values = 0;
  size_t bytes = 0;
  size_t depth = 0;
};
DocumentSize SizeOfValue(const DocumentValue& value);

// Returns the text of a scalar unchanged, and any other value as one line of JSON.
std::string TextOfValue(DocumentValue value);

}  // namespace henge::cli
