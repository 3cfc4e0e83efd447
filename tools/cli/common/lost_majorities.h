// Tracks which keys of a bucket have lost the majority of their owners. No node can run commands on such a key, so
// after one timeout an export can stop waiting for these keys. One thread uses the object, and its calls block.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/model/ring/ring.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

class LostMajorities {
 public:
  // `context` names the bucket, and must outlive this object.
  explicit LostMajorities(Context& context) : context_(context) {}

  // Finds out, once, which members answer. Call it after a command has timed out.
  void Poll();
  // Returns whether at most half of the key's owners answered. Returns false before the first Poll().
  bool Has(const std::string& key) const;

 private:
  Context& context_;
  std::optional<Ring> ring_;
  std::set<MemberId> answering_;
};

}  // namespace henge::cli
