// A string that a command builds or copies. It may be a long, sparse bitmap, so pieces of zeros are not kept.
//
// A value that lives within one command.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "redis/command_call.h"

namespace henge {

// Commands work through a long string in blocks of this size.
inline constexpr size_t kTextBlockBytes = size_t{64} << 10;

class SparseText {
 public:
  // Copies the string at `key`. The copy is incomplete if the command gets aborted.
  static SparseText CopyOf(CommandCall& call, std::string_view key);

  // Appends `block`. Aborts the command once the pieces that aren't all zeros exceed what one command may write.
  void Append(CommandCall& call, std::string_view block);
  size_t size() const { return size_; }
  // Writes the string to `key`, which must be absent.
  void Store(CommandCall& call, std::string_view key) const;

 private:
  // The pieces that aren't all zeros, with their offsets, ascending.
  std::vector<std::pair<size_t, std::string>> runs_;
  size_t kept_bytes_ = 0;
  size_t size_ = 0;
};

}  // namespace henge
