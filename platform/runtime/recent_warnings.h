// The newest kinds of warnings in the log, for the console. Thread-safe; owned by the log.
//
// Everybody who sees the console sees these, so an entry keeps no field of its event but the member's name.
#pragma once

#include <algorithm>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"

namespace henge {

class RecentWarnings {
 public:
  static constexpr size_t kKindsMax = 16;

  struct Kind {
    std::string event;
    std::string peer;  // empty: the event is about no other member
    uint64_t count = 0;
    MonotonicTime last;
  };

  void Add(std::string_view event, std::string peer, MonotonicTime now) {
    std::lock_guard lock(mutex_);
    auto kind = std::find_if(kinds_.begin(), kinds_.end(),
                             [&](const Kind& one) { return one.event == event && one.peer == peer; });
    if (kind == kinds_.end()) {
      if (kinds_.size() == kKindsMax) kinds_.pop_back();
      kind = kinds_.insert(kinds_.end(), {.event = std::string(event), .peer = std::move(peer)});
    }
    ++kind->count;
    kind->last = now;
    std::rotate(kinds_.begin(), kind, kind + 1);
  }

  // The newest first.
  std::vector<Kind> List() const {
    std::lock_guard lock(mutex_);
    return kinds_;
  }

 private:
  mutable std::mutex mutex_;
  std::vector<Kind> kinds_;  // protected by mutex_
};

}  // namespace henge
