// Tells when all further requests of one command would fail, because of the cluster and not of the records.
//
// Pure; for import and verify, which make many requests at once.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"

namespace henge::cli {

// Whether a request failed because of the cluster, so that those for other keys of the bucket fail as well. The bucket
// is missing or closed to this client, or too few nodes answer.
bool IsOfCluster(const absl::Status& status);

class RunHealth {
 public:
  explicit RunHealth(size_t in_flight_max) : in_flight_max_(in_flight_max) {}

  // How many requests may be in flight: few until one has succeeded, so that a run without hope makes few. The window
  // of the SDK is no substitute: it shrinks only when a node has no room.
  size_t window() const;

  // The end of the request for a line. Returns whether the record itself is at fault, which is worth a message;
  // troubles of the cluster would repeat themselves, and trouble() keeps the first.
  // `share` is the part of the bytes in flight that the request may take. Few large ones fit, so each counts more.
  bool Note(uint64_t line, const absl::Status& status, double share = 0);
  // All requests have ended.
  void End();

  // Not OK: there is no use in going on, and this is why. The bucket is then missing or closed to this client, or as
  // many requests as may be in flight have failed since the last success.
  const absl::Status& verdict() const { return verdict_; }

  struct Trouble {
    uint64_t line = 0;  // the first one
    absl::Status status;
    uint64_t lines = 0;
  };
  const Trouble& trouble() const { return trouble_; }

 private:
  const size_t in_flight_max_;
  bool any_success_ = false;
  size_t in_a_row_ = 0;  // troubles since the last success
  Trouble trouble_;
  absl::Status verdict_;
};

}  // namespace henge::cli
