// The mailboxes of the clients that MONITOR this node. While there are none, a command pays only one atomic load.
//
// Thread-safe. The PortContext owns it.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "node/frontend/resp/mailbox.h"

namespace henge {

class Monitors {
 public:
  bool any() const { return any_.load(std::memory_order_relaxed); }

  void Add(std::shared_ptr<Mailbox> mailbox) {
    const std::lock_guard lock(mutex_);
    const uint64_t id = mailbox->id();
    mailboxes_[id] = std::move(mailbox);
    any_ = true;
  }

  void Remove(uint64_t id) {
    const std::lock_guard lock(mutex_);
    mailboxes_.erase(id);
    any_ = !mailboxes_.empty();
  }

  void Show(std::string line) {
    const auto message = std::make_shared<const ChannelMessage>(ChannelMessage{.payload = std::move(line)});
    const std::lock_guard lock(mutex_);
    for (const auto& [id, mailbox] : mailboxes_) mailbox->Deliver(message, nullptr);
  }

 private:
  std::atomic<bool> any_ = false;
  std::mutex mutex_;
  std::map<uint64_t, std::shared_ptr<Mailbox>> mailboxes_;  // protected by mutex_
};

}  // namespace henge
