#include "platform/os/finishes_within.h"

#include <future>
#include <memory>
#include <thread>
#include <utility>

namespace henge {

bool FinishesWithin(Duration patience, std::function<void()> work) {
  auto end = std::make_shared<std::promise<void>>();
  const std::future<void> ended = end->get_future();
  std::thread([end, work = std::move(work)] {
    work();
    end->set_value();
  }).detach();
  return ended.wait_for(patience) == std::future_status::ready;
}

}  // namespace henge
