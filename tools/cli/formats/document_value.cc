#include "tools/cli/formats/document_value.h"

#include <algorithm>
#include <utility>

#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

void AppendAsJson(const DocumentValue& value, std::string* out) {
  const bool object = value.kind == DocumentValue::Kind::kObject;
  if (!object && value.kind != DocumentValue::Kind::kList) {
    *out += value.kind == DocumentValue::Kind::kText ? OneLineJson(value.text)
            : value.is_scalar()                      ? value.text
                                                     : "null";
    return;
  }
  *out += object ? '{' : '[';
  for (const DocumentValue& item : value.items) {
    if (&item != value.items.data()) *out += ',';
    if (object) *out += OneLineJson(item.name) + ':';
    AppendAsJson(item, out);
  }
  *out += object ? '}' : ']';
}

}  // namespace

const DocumentValue* DocumentValue::Find(std::string_view member) const {
  const auto found = std::ranges::find(items, member, &DocumentValue::name);
  return kind != Kind::kObject || found == items.end() ? nullptr : &*found;
}

DocumentSize SizeOfValue(const DocumentValue& value) {
  DocumentSize size{.values = 1, .bytes = value.name.size() + value.text.size()};
  for (const DocumentValue& item : value.items) {
    const DocumentSize inner = SizeOfValue(item);
    size.values += inner.values;
    size.bytes += inner.bytes;
    size.depth = std::max(size.depth, inner.depth + 1);
  }
  return size;
}

std::string TextOfValue(DocumentValue value) {
  if (value.is_scalar()) return std::move(value.text);
  std::string json;
  AppendAsJson(value, &json);
  return json;
}

}  // namespace henge::cli
