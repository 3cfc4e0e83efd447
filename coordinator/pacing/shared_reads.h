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

#include "core/model/messages/messages.h"
#include "core/runtime/executor.h"
#include "core/runtime/task.h"

namespace henge {

class SharedReads {
 public:
  // The part of one read. Without a reply it has to run.
  struct Share {
    std::unique_ptr<ClientReply> reply;
    std::vector<Completion<Share>> followers;
  };

  explicit SharedReads(Executor& loop) : loop_(loop) {}

  // 0 for a request that must run by itself.
  static uint64_t HashOf(const ClientRequest& request);
  // None if it should run at once. `request` stays until the result has come.
  std::optional<Completion<Share>> Join(uint64_t hash, const ClientRequest& request, MonotonicTime now,
                                        MonotonicTime deadline);
  // A read has run.
  void End(uint64_t hash, Share share, const ClientReply& reply);

 private:
  struct Recent {
    uint64_t hash = 0;
    MonotonicTime came;
    bool is_small = false;  // its last reply could be shared
  };
  struct Group {
    const ClientRequest* question = nullptr;
    MonotonicTime deadline;                // the earliest
    std::vector<Completion<Share>> reads;  // the first one has that deadline
  };

  Executor& loop_;
  std::array<Recent, 256> recent_ = {};
  const std::shared_ptr<std::map<uint64_t, Group>> waiting_ = std::make_shared<std::map<uint64_t, Group>>();
};

}  // namespace henge
