// How many files and connections this process may have open, and how a node divides them.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"

namespace henge {

// Raises the soft limit to the hard one. Returns the limit that now holds.
uint64_t RaiseFileLimit();

// How many descriptors this process has open; 0 if the system doesn't say.
uint64_t CountOpenFiles();

// The system gives each new descriptor the lowest free number. A node therefore refuses a connection whose number is
// not below a bound. The numbers from there on stay free for the store, whatever clients do.
struct FileShares {
  int record_tables = 0;  // files that the store of records keeps open
  int hint_tables = 0;    // as well, of hints
  int backup_tables = 0;  // as well, of a backup that is restored
  int client_bound = 0;   // descriptors of clients' connections are below it
  int peer_bound = 0;     // and those of peers' connections below this
};

// RESOURCE_EXHAUSTED if `limit` is too low for a node of a cluster that begins with `members`. Each of its
// `shards` has a connection to each of them.
absl::StatusOr<FileShares> ShareFiles(uint64_t limit, size_t members, int shards = 1);

}  // namespace henge
