// Knows which keys of a bucket have lost the majority of their owners, so that an export waits only once for a
// sequencer that can't exist. One thread uses it, and its calls block.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/model/ring/ring.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

class LostMajorities {
 public:
  // `context` outlives it, and names the bucket.
  explicit LostMajorities(Context& context) : context_(context) {}

  // Call this after a command has timed out. The first call asks which members answer.
  void Poll();
  // Returns whether at most half of the key's owners have answered. False before the first Poll().
  bool Has(const std::string& key) const;

 private:
  Context& context_;
  std::optional<Ring> ring_;
  std::set<MemberId> answering_;
};

}  // namespace henge::cli
