// What to tell a user whose path is not what they meant, or not theirs. These block on the disk. Any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace henge {

// A part of a path that a shell would have replaced: ~, $NAME, %NAME%, a command, or quotes around it all.
struct ShellNotation {
  std::string part;     // between its slashes
  bool exists = false;  // there is a file or directory of that very name
};
std::optional<ShellNotation> FindShellNotation(const std::string& path);

// As one word of a shell's command.
std::string ShellWord(std::string_view text);

// "chown -R henge: PATH", for the user of this process.
std::string ChownCommand(const std::string& path, bool recursive);
// "root", or a number. Empty if `path` is missing, or belongs to the user of this process.
std::string ForeignOwnerOf(const std::string& path);
// ". It belongs to root: run 'chown henge: PATH'"; empty without a foreign owner.
std::string OwnerAdvice(const std::string& path);

}  // namespace henge
