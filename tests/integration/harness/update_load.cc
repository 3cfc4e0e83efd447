#include "tests/integration/harness/update_load.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

namespace henge::chaos {

UpdateLoad::UpdateLoad(const std::vector<Client>& clients, ChangeOnce change) : change_(std::move(change)) {
  for (int t = 0; t < kThreads; ++t) {
    threads_.emplace_back([this, t, client = clients.at(static_cast<size_t>(t))]() mutable { Run(client, t); });
  }
}

UpdateLoad::~UpdateLoad() {
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
    moved_on_.notify_all();
  }
  for (std::thread& thread : threads_) thread.join();
}

bool UpdateLoad::MayMake(int number) {
  std::unique_lock lock(mutex_);
  moved_on_.wait(lock, [&] { return stopped_ || number < allowed_; });
  return !stopped_;
}

void UpdateLoad::Run(Client& client, int thread) {
  for (int number = 0; number < kChangesOfEach && MayMake(number); ++number) {
    const WriteResult result = change_(client, thread, number);
    EXPECT_TRUE(result.ok() || result.outcome == Outcome::kUnknown) << result.status;
    std::lock_guard lock(mutex_);
    if (result.ok()) ++applied_;
    if (!result.ok() && result.outcome == Outcome::kUnknown) doubts_.push_back(result.status.ToString());
    ++ended_;
    moved_on_.notify_all();
  }
}

void UpdateLoad::During(int changes, const std::function<void()>& act) {
  {
    std::unique_lock lock(mutex_);
    allowed_ += changes;
    const int some = std::min(ended_ + kThreads / 2, kThreads * std::min(allowed_, kChangesOfEach));
    moved_on_.notify_all();
    moved_on_.wait(lock, [&] { return ended_ >= some; });
  }
  act();
}

void UpdateLoad::Finish() {
  {
    std::lock_guard lock(mutex_);
    allowed_ = kChangesOfEach;
    moved_on_.notify_all();
  }
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

std::vector<Client> ClientsOf(const std::string& endpoints) {
  std::vector<Client> clients;
  for (int t = 0; t < UpdateLoad::kThreads; ++t) {
    if (t % 2 == 0 && t > 0) {
      clients.push_back(clients.front());
      continue;
    }
    auto client = Client::Connect(endpoints);
    EXPECT_TRUE(client.ok()) << client.status();
    clients.push_back(*std::move(client));
  }
  return clients;
}

Change CountUp(const ReadResult& now) {
  return Change::Write(std::to_string(now.found() ? std::stoi(now.values[0]) + 1 : 1));
}

int CountIn(Client& client, const std::string& key, const CallOptions& options) {
  int count = -1;
  const auto look = [&count](const ReadResult& now) {
    count = now.found() ? std::stoi(now.values[0]) : 0;
    return Change::Nothing();
  };
  const WriteResult result = client.Update(key, look, nullptr, options);
  EXPECT_TRUE(result.ok()) << result.status;
  return count;
}

}  // namespace henge::chaos
