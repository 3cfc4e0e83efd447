// Tracks the open connections or streams of one front end, so that a shutdown can close each of them gracefully.
//
// Thread-safe; the front end owns it. It keeps a session alive from Add() until Remove() or Close().
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "absl/status/status.h"

namespace henge {

// `Session` must have a method Finish(status), which sends the queued replies and then ends the session.
template <class Session>
class OpenSessions {
 public:
  // Registers `session`. Returns UNAVAILABLE after Close().
  absl::Status Add(const std::shared_ptr<Session>& session) {
    const std::lock_guard lock(mutex_);
    if (closed_) return ShuttingDown();
    sessions_.emplace(session.get(), session);
    return absl::OkStatus();
  }

  void Remove(Session* session) {
    typename Sessions::node_type removed;  // destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    removed = sessions_.extract(session);
  }

  // Finishes all sessions. Call it after Node::Drain(), when every admitted request has its reply.
  void Close() {
    Sessions sessions;
    {
      const std::lock_guard lock(mutex_);
      closed_ = true;
      sessions.swap(sessions_);
    }
    for (const auto& [key, session] : sessions) session->Finish(ShuttingDown());
  }

 private:
  using Sessions = std::map<Session*, std::shared_ptr<Session>>;

  static absl::Status ShuttingDown() { return absl::UnavailableError("this node is shutting down: use another one"); }

  std::mutex mutex_;
  // Protected by mutex_:
  Sessions sessions_;
  bool closed_ = false;
};

}  // namespace henge
