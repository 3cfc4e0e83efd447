// Threads that change one key through the SDK at the same time, as far as the test allows it.
//
// Owned by the test. During() lets a fault begin or end while changes are under way.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "henge/client.h"

namespace henge::chaos {

class UpdateLoad {
 public:
  static constexpr int kThreads = 8;
  static constexpr int kChangesOfEach = 20;
  static constexpr int kChanges = kThreads * kChangesOfEach;

  // Makes the `number`-th change of a thread.
  using ChangeOnce = std::function<WriteResult(Client& client, int thread, int number)>;

  // One client for each thread; several of them may be handles of the same one.
  UpdateLoad(const std::vector<Client>& clients, ChangeOnce change);
  // Ends the threads after their present change.
  ~UpdateLoad();
  UpdateLoad(const UpdateLoad&) = delete;
  UpdateLoad& operator=(const UpdateLoad&) = delete;

  // Allows each thread `changes` more. Runs `act` once some of them have ended, while others are under way.
  void During(int changes, const std::function<void()>& act);
  // Allows all changes that are left, and waits for their end.
  void Finish();

  // After Finish().
  int applied() const { return applied_; }
  int unknown() const { return static_cast<int>(doubts_.size()); }
  // The error of each change with an unknown outcome.
  const std::vector<std::string>& doubts() const { return doubts_; }

 private:
  void Run(Client& client, int thread);
  // Returns false if the load ends before the thread may make that change.
  bool MayMake(int number);

  const ChangeOnce change_;
  std::mutex mutex_;
  std::condition_variable moved_on_;
  int allowed_ = 0;  // of each thread
  int ended_ = 0;    // of all threads
  int applied_ = 0;
  std::vector<std::string> doubts_;
  bool stopped_ = false;
  std::vector<std::thread> threads_;
};

// Clients of the nodes at `endpoints`, for UpdateLoad: every second thread has one of its own.
std::vector<Client> ClientsOf(const std::string& endpoints);

// Adds one to the number in a key.
Change CountUp(const ReadResult& now);
// The number from which the next CountUp of `key` would start.
int CountIn(Client& client, const std::string& key, const CallOptions& options);

}  // namespace henge::chaos
