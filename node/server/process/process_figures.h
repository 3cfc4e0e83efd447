// The resources that the process has of its machine. Filled in when somebody asks.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/figures.h"
#include "core/base/quick_build.h"
#include "platform/net/listen_address.h"
#include "platform/os/file_limit.h"
#include "platform/os/process_usage.h"
#include "platform/os/usable_cpu.h"
#include "platform/os/usable_memory.h"
#include "platform/runtime/loop_executor.h"

namespace henge {

struct ProcessFigures : FigureSet {
  // Takes about 4 ms for each thousand files that are open. `is_insecure`: as IsExposed(). `client_listen`: where it
  // listens for clients, with the port that was bound.
  ProcessFigures(uint64_t files_max, bool is_insecure, const std::string& client_listen) {
    open = CountOpenFiles();
    open_max = files_max;
    memory = ReadProcessUsage().resident_bytes;
    memory_max = UsableMemoryBytes();
    client_connections = CountConnectionsTo(client_listen);
    insecure = is_insecure ? 1 : 0;
    cores = static_cast<uint64_t>(UsableCores() * 1000);
    quick_build = kIsQuickBuild ? 1 : 0;
  }

  Gauge open{this, "process_open_fds", "Files and connections that the process has open."};
  Gauge open_max{this, "process_max_fds", "Maximum number of open file descriptors."};
  Gauge memory{this, "henge_memory_used_bytes", "Resident memory."};
  Gauge memory_max{this, "henge_memory_limit_bytes", "Memory limit of the process, from the machine or the cgroup."};
  Gauge client_connections{this, "henge_client_connections", "Connections that clients have open."};
  Gauge insecure{this, "henge_insecure", "1: whoever reaches this node can read and write all data."};
  Gauge cores{this, "henge_cpu_millicores", "CPU time that the process may use, in thousandths of a core."};
  Gauge quick_build{this, "henge_quick_build", "1: this program is slower than the optimised one of scripts/build."};
};

struct LoopFigures : FigureSet {
  LoopFigures(size_t shard, const LoopExecutor& loop)
      : busy(this, "henge_loop_busy_microseconds_total",
             "Time that the thread of a shard has worked, or waited for a core.", {"shard", std::to_string(shard)}),
        idle(this, "henge_loop_idle_microseconds_total", "Time that it has waited for work.",
             {"shard", std::to_string(shard)}) {
    busy += loop.busy_us();
    idle += loop.idle_us();
  }

  Counter busy;
  Counter idle;
};

}  // namespace henge
