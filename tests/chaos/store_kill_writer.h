// The process that gets killed. It opens a real store, writes forever, and acknowledges through a pipe.
#pragma once

#include <cstdint>
#include <string>

#include "storage/records/store_engine.h"

namespace henge::chaos {

struct WriterOptions {
  std::string data_dir;
  uint64_t life = 0;
  uint64_t seed = 0;
  int ack_fd = 1;
  bool ack_early = false;  // planted bug: acknowledges before the commit
};

StoreOptions KillStoreOptions(std::string data_dir);

// Returns only if the store fails.
int RunWriter(const WriterOptions& options);

}  // namespace henge::chaos
