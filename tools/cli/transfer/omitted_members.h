// Reads the collections of one page of a scan whose members that omits. One thread uses it, and its calls block.
//
// A key is read in pages while its version stands, which holds up no other client. If it changes, one transaction reads
// all of it. Either way its members and its expiry are of one instant. A key that keeps changing and is too large for a
// reply is read in pages all the same, unless it is a list: the pages of the other types miss no member that stays.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "tools/cli/common/lost_majorities.h"
#include "tools/cli/transfer/key_copy.h"

namespace henge::cli {

class OmittedMembers {
 public:
  // `lost` outlives it.
  OmittedMembers(Redis redis, LostMajorities& lost) : redis_(std::move(redis)), lost_(lost) {}

  // The first of `items`, which are the rest of the page. FAILED_PRECONDITION if other keys may fare better.
  absl::StatusOr<KeyCopy> Read(std::span<const ScanItem> items);

 private:
  // The content of a key at `version`. It is valid while the key has that version.
  struct Glance {
    CollectionRead read;
    int64_t version = 0;
    int64_t expires_at_ms = 0;
  };

  // Most collections are small, so it asks about many at once.
  void ReadAhead(std::span<const ScanItem> items);
  absl::StatusOr<Glance> GlanceAt(const std::string& key) const;
  // ABORTED if the key changes.
  absl::StatusOr<KeyCopy> ReadUnchanged(Glance glance) const;
  // ABORTED if it has another type by now.
  absl::StatusOr<KeyCopy> ReadAtOnce(const std::string& key, const std::string& type) const;
  absl::StatusOr<KeyCopy> ReadChanging(const std::string& key) const;

  const Redis redis_;
  LostMajorities& lost_;
  std::deque<std::optional<Glance>> ahead_;  // absent: the key must ask for itself
};

}  // namespace henge::cli
