// Describes how a JSON text begins, which reveals the program that wrote it. Reads at most one object, which may be
// truncated. The code does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace henge::cli {

struct JsonShape {
  bool is_list = false;
  // The first few field names of the outermost object or, for a list, of its first entry.
  std::vector<std::string> fields;
  std::string value;      // The content of the field "value", if that is a string.
  bool complete = false;  // True if the text begins with a complete object.
  size_t end = 0;         // The offset just past that object. Valid only if `complete`.

  bool Has(std::string_view field) const;
  // Returns whether any of `fields`, ignoring case, has a name that a record in an export uses, such as "key".
  bool has_record_field() const;
  // Returns whether the object is complete, and has the fields of a record or a bucket in an export.
  bool is_export_line() const;
};

JsonShape ShapeOfJson(std::string_view text);

}  // namespace henge::cli
