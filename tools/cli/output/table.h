// Aligned columns of text for people.
#pragma once

#include <cstddef>
#include <ostream>
#include <string>
#include <vector>

namespace henge::cli {

class Table {
 public:
  enum class Align { kLeft, kRight };
  struct Column {
    std::string title;
    Align align = Align::kLeft;
    size_t width_max = 1000;    // a longer cell moves the rest of its own row only
    bool only_if_used = false;  // left out if all its cells are empty
  };

  explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}

  // As many cells as there are columns.
  void AddRow(std::vector<std::string> cells) { rows_.push_back(std::move(cells)); }
  // Without spaces at the ends of lines.
  void Print(std::ostream& out) const;

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

}  // namespace henge::cli
