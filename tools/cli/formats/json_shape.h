// How a JSON text begins, which tells whose it is. Pure. It reads one object at most, and a truncated one will do.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace henge::cli {

struct JsonShape {
  bool is_list = false;
  // Of the text if that is an object, else of the first entry of the list; the first few only.
  std::vector<std::string> fields;
  std::string value;      // of the field "value", if that is a string
  bool complete = false;  // the text begins with a whole object
  size_t end = 0;         // of that object

  bool Has(std::string_view field) const;
  // Whether a field is one that records have, whatever its case.
  bool has_record_field() const;
  // Whether it is whole, and has just the fields of a record or a bucket in an export.
  bool is_export_line() const;
};

JsonShape ShapeOfJson(std::string_view text);

}  // namespace henge::cli
