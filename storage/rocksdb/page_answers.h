// The pages on their way to the loops. Internal to storage.
//
// A scan asks for many small pages at once. Each post may wake a loop, which then sends that answer as a message of its
// own, so they are posted together. Owned by one worker of the store, for one batch of its work.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/runtime/executor.h"
#include "storage/records/store_engine.h"

namespace henge {

class PageAnswers {
 public:
  void Add(Executor* loop, StoreEngine::ScanDone done, absl::StatusOr<StoreEngine::Page> page) {
    if (page.ok()) {
      for (const auto& item : page->items) bytes_ += item.second.object.size();
    }
    OfLoop* mine = nullptr;
    for (OfLoop& one : loops_) {
      if (one.loop == loop) mine = &one;
    }
    if (mine == nullptr) mine = &loops_.emplace_back(OfLoop{loop, {}});
    mine->answers.push_back({std::move(done), std::move(page)});
    if (++pages_ >= kPagesTogetherMax || bytes_ >= kPagesTogetherBytesMax) Post();
  }

  void Post() {
    for (OfLoop& one : loops_) {
      one.loop->Post([answers = std::move(one.answers)]() mutable {
        for (Answer& answer : answers) answer.done(std::move(answer.page));
      });
    }
    loops_.clear();
    pages_ = 0;
    bytes_ = 0;
  }

 private:
  // So many pages are answered together, but the first ones must not wait for long.
  static constexpr size_t kPagesTogetherMax = 16;
  static constexpr size_t kPagesTogetherBytesMax = size_t{256} << 10;

  struct Answer {
    StoreEngine::ScanDone done;
    absl::StatusOr<StoreEngine::Page> page;
  };
  struct OfLoop {
    Executor* loop;
    std::vector<Answer> answers;
  };

  std::vector<OfLoop> loops_;  // in the order in which they asked
  size_t pages_ = 0;
  size_t bytes_ = 0;
};

}  // namespace henge
