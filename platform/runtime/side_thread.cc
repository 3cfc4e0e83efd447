#include "platform/runtime/side_thread.h"

#include <memory>
#include <utility>
#include <vector>

namespace henge {
namespace {

struct SideWork : WorkItem {
  Closure work;
};

}  // namespace

SideThread::SideThread(std::string name)
    : worker_(std::move(name), [this](std::vector<std::unique_ptr<WorkItem>> batch) {
        for (const std::unique_ptr<WorkItem>& item : batch) {
          waiting_.fetch_sub(1);
          static_cast<SideWork&>(*item).work();
        }
      }) {}

SideThread::~SideThread() { worker_.Stop(); }

bool SideThread::Run(Closure work) {
  if (waiting_.fetch_add(1) >= kWaitingMax) {
    waiting_.fetch_sub(1);
    return false;
  }
  auto item = std::make_unique<SideWork>();
  item->work = std::move(work);
  worker_.Submit(std::move(item));
  return true;
}

}  // namespace henge
