// Builds advice for a user whose path has shell notation or the wrong owner. These functions are thread-safe, and may
// block on the disk.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace henge {

// A part of a path that a shell would have expanded: ~, $NAME, %NAME%, a command, or quotes around the whole path.
struct ShellNotation {
  std::string part;     // The path component that contains the notation.
  bool exists = false;  // True if a file or directory with that literal name exists.
};
std::optional<ShellNotation> FindShellNotation(const std::string& path);

// Quotes `text`, if necessary, so that a shell reads it as one word.
std::string ShellWord(std::string_view text);

// Returns a command such as "chown -R henge: PATH", which gives `path` to the user of this process.
std::string ChownCommand(const std::string& path, bool recursive);
// Returns the owner of `path`, such as "root" or "user 1000". Returns an empty string if `path` is missing or belongs
// to the user of this process.
std::string ForeignOwnerOf(const std::string& path);
// Returns a suffix for an error message, such as ". PATH belongs to root: run `chown henge: PATH`". It is empty unless
// another user owns `path`.
std::string OwnerAdvice(const std::string& path);

}  // namespace henge
