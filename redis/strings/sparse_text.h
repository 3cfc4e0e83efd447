// A string that a command builds or copies, and that may be a long bitmap with few bits. It keeps no blocks of zeros.
//
// A value within one command.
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
  // `key` is a string. Incomplete after an abort.
  static SparseText CopyOf(CommandCall& call, std::string_view key);

  // Aborts once the blocks are more than a command may write.
  void Append(CommandCall& call, std::string_view block);
  size_t size() const { return size_; }
  // `key` is absent.
  void Store(CommandCall& call, std::string_view key) const;

 private:
  std::vector<std::pair<size_t, std::string>> runs_;  // by their offsets
  size_t kept_bytes_ = 0;
  size_t size_ = 0;
};

}  // namespace henge
