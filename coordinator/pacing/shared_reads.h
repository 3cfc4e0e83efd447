// SharedReads lets identical reads that arrive in one iteration of the event loop share one execution, so that a hot
// key costs little more than its replies.
//
// A read that repeats a recent read waits for the end of the loop's iteration. Then one read of each group of identical
// reads runs. It begins after the whole group has arrived, so its result is fresh for all of them. If that read fails,
// or its reply is large, the others run by themselves.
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
  // What a waiting read receives: a copy of an identical read's `reply`, or no reply if the read has to run itself. The
  // read that runs for a group also gets the group's other reads as `followers`, and passes its result to them through
  // End().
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
  // Adds the read to the group of identical reads. The returned completion later delivers a reply, or tells the read to
  // run. Returns nullopt if the read should run at once.
  std::optional<Completion<Share>> Join(uint64_t hash, Read read, MonotonicTime now, MonotonicTime deadline);
  // Reports the reply of a read that has run, and resumes the identical reads that wait for it. `result` is set if the
  // read was a job of Redis commands.
  void End(uint64_t hash, Share share, const ClientReply& reply, const JobResult* result = nullptr);

 private:
  struct Recent {
    uint64_t hash = 0;
    MonotonicTime came;
    // True if the last reply to this read was successful and small enough to be copied to identical reads.
    bool is_small = false;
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
