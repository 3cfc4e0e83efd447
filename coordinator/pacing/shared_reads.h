// Lets equal reads of one turn share their work, so that a hot key costs little more than its replies.
//
// A read that repeats a recent one waits for the end of its turn. Then one of each kind runs, so it begins after all of
// them came. If it fails, or its reply is large, the others run by themselves.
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
  // The part of one read. Without a reply it has to run.
  struct Share {
    std::unique_ptr<SequencedReply> reply;
    std::vector<Completion<Share>> followers;
  };

  explicit SharedReads(Executor& loop) : loop_(loop) {}

  // Both stay until the read's share has come.
  struct Read {
    const ClientRequest* request = nullptr;
    const CommandJob* job = nullptr;  // of a kQuery
  };
  // 0 for a request that must run by itself.
  static uint64_t HashOf(Read read);
  // None if it should run at once.
  std::optional<Completion<Share>> Join(uint64_t hash, Read read, MonotonicTime now, MonotonicTime deadline);
  // A read has run. `result` is that of a job.
  void End(uint64_t hash, Share share, const ClientReply& reply, const JobResult* result = nullptr);

 private:
  struct Recent {
    uint64_t hash = 0;
    MonotonicTime came;
    bool is_small = false;  // its last reply could be shared
  };
  struct Group {
    Read question;
    MonotonicTime deadline;                // the earliest
    std::vector<Completion<Share>> reads;  // the first one has that deadline
  };

  Executor& loop_;
  std::array<Recent, 256> recent_ = {};
  const std::shared_ptr<std::map<uint64_t, Group>> waiting_ = std::make_shared<std::map<uint64_t, Group>>();
};

}  // namespace henge
