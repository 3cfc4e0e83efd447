// An input that gives `text` and can then not be read on, as a file on a broken disk.
#pragma once

#include <fstream>
#include <istream>
#include <string>
#include <utility>

namespace henge::cli {

class BrokenInput final : private std::streambuf, public std::istream {
 public:
  explicit BrokenInput(std::string text) : std::istream(this), text_(std::move(text)) {
    setg(text_.data(), text_.data(), text_.data() + text_.size());
    folder_.open("/", std::ios::in);
  }

 private:
  // A folder can be opened, and reading it fails.
  int underflow() override { return folder_.sgetc(); }

  std::string text_;
  std::filebuf folder_;
};

}  // namespace henge::cli
