// SharedReads lets equal reads of one turn share one execution, so that a hot key costs little more than its replies.
//
// A read that repeats a recent read waits for the end of its turn. Then one read of each group of equal reads runs, so
// it begins after all of them have arrived. If it fails, or its reply is large, the others run by themselves.
//
// Owned by a Coordinator; runs on its loop.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/model/messages/sequenced_request.h"
#include "core/runtime/executor.h"
#include "core/runtime/task.h"

namespace henge {

class SharedReads {
 public:
  // What a waiting read receives: a copy of another read's `reply`, or no reply if it has to run itself. A read that
  // runs passes its result to its `followers` through End().
  struct Share {
    std::unique_ptr<SequencedReply> reply;
    std::vector<Completion<Share>> followers;
  };

  explicit SharedReads(Executor& loop) : loop_(loop) {}

  // Describes one read. Both pointers must stay valid until the read has received its Share.
  struct Read {
    const ClientRequest* request = nullptr;
    const CommandJob* job = nullptr;  // Set only for a kQuery.
  };
  // Returns a hash that equal reads share, or 0 for a request that must run by itself.
  static uint64_t HashOf(Read read);
  // Adds the read to its group, and returns the completion of its Share. Returns nullopt if the read should run at
  // once.
  std::optional<Completion<Share>> Join(uint64_t hash, Read read, MonotonicTime now, MonotonicTime deadline);
  // Reports the reply of a read that has run, and resumes its followers. `result` is set if the read was a job.
  void End(uint64_t hash, Share share, const ClientReply& reply, const JobResult* result = nullptr);

 private:
  struct Recent {
    uint64_t hash = 0;
    MonotonicTime came;
    bool is_small = false;  // True if the read's last reply could be shared.
  };
  struct Group {
    Read question;
    MonotonicTime deadline;                // The earliest deadline among `reads`.
    std::vector<Completion<Share>> reads;  // The first read is the one with the earliest deadline.
  };

  Executor& loop_;
  std::array<Recent, 256> recent_ = {};
  const std::shared_ptr<std::map<uint64_t, Group>> waiting_ = std::make_shared<std::map<uint64_t, Group>>();
};

}  // namespace henge
