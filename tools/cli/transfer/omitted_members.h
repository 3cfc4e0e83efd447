// Reads the members of the collections that a scan has listed without their members. One thread uses the object, and
// its calls block.
//
// A key is read in pages as long as its version stays the same, which delays no other client. If the key changes, one
// transaction reads all of it. Either way, its members and its expiry are from one instant.
//
// A key that keeps changing and is too large for one reply is read in pages anyway, because paging finds every member
// that exists throughout the read. Paging through a changing list may miss items, so the read of such a list fails.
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
  // `lost` must outlive this object.
  OmittedMembers(Redis redis, LostMajorities& lost) : redis_(std::move(redis)), lost_(lost) {}

  // Reads the collection of items[0]. `items` is the rest of the scan's page, which lets the call read ahead, and must
  // not be empty. Returns FAILED_PRECONDITION if only this key failed, and other keys may succeed.
  absl::StatusOr<KeyCopy> Read(std::span<const ScanItem> items);

 private:
  // The result of a first request for a key: its type, its first members and its expiry. It is valid while the key
  // still has `version`.
  struct Glance {
    CollectionRead read;
    int64_t version = 0;
    int64_t expires_at_ms = 0;
  };

  // Fills ahead_ with the first members of the next collections in `items`, using one batch of commands. Most
  // collections are small, and need no further request.
  void ReadAhead(std::span<const ScanItem> items);
  absl::StatusOr<Glance> GlanceAt(const std::string& key) const;
  // Reads the key in pages. Returns ABORTED if the key changes meanwhile.
  absl::StatusOr<KeyCopy> ReadUnchanged(Glance glance) const;
  // Reads the key in one transaction. Returns ABORTED if its type is not `type` any more.
  absl::StatusOr<KeyCopy> ReadAtOnce(const std::string& key, const std::string& type) const;
  absl::StatusOr<KeyCopy> ReadChanging(const std::string& key) const;

  const Redis redis_;
  LostMajorities& lost_;
  // One element for each key read ahead. Nullopt means that the key needs its own request.
  std::deque<std::optional<Glance>> ahead_;
};

}  // namespace henge::cli
