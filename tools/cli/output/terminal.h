// The streams and the environment of a command; tests pass their own.
//
// Data goes to `out`, messages to `err`.
#pragma once

#include <functional>
#include <istream>
#include <ostream>
#include <string>

namespace henge::cli {

struct Terminal {
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  bool in_is_terminal = false;
  bool out_is_terminal = false;
  bool err_is_terminal = false;
  // The value of an environment variable; empty if it isn't set.
  std::function<std::string(const std::string& name)> environment;
  // Whether `out` is a pipe whose reader has ended. May be empty.
  std::function<bool()> out_has_no_reader = nullptr;

  // A reader such as head has had enough. That is no error to talk about.
  bool out_is_unwanted() const { return !out && out_has_no_reader != nullptr && out_has_no_reader(); }
  // Whether `err` is a terminal on which a line may be written again.
  bool redraws() const {
    const std::string kind = err_is_terminal ? environment("TERM") : "";
    return !kind.empty() && kind != "dumb";
  }
  // Whether messages may hold escape sequences.
  bool styled() const { return redraws() && environment("NO_COLOR").empty(); }
};

}  // namespace henge::cli
