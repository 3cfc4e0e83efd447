// Reads lines from a terminal with editing, history and completion, by libedit.
//
// One at a time, on one thread. Ctrl-C clears the line.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace henge::cli {

class LineEditor {
 public:
  // The words that may stand at the end of the text before the cursor; `unfinished` gets what is there of the word.
  using Complete = std::function<std::vector<std::string>(const std::string& text, std::string* unfinished)>;

  // The history of earlier runs is in `history_file`, which only its owner may read. An empty name: none is kept.
  LineEditor(std::string prompt, std::string history_file, Complete complete);
  // Writes the history.
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // Without the line's end; none at the end of the input. A line that begins with a space leaves no history.
  std::optional<std::string> Read();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace henge::cli
