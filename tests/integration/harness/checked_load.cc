#include "tests/integration/harness/checked_load.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace henge::chaos {
namespace {

constexpr int kCheckedClients = 16;
constexpr int kCheckedKeys = 30;  // of each client
constexpr int kRequestsOfRewrite = 2;
constexpr size_t kFaultsMax = 10;

}  // namespace

absl::Status CheckedLoad::Start(const std::string& endpoints) {
  const absl::StatusOr<Client> client = Client::Connect(endpoints);
  if (!client.ok()) return client.status();
  for (int i = 0; i < kCheckedClients; ++i) threads_.emplace_back([this, i, client = *client] { Run(i, client); });
  return absl::OkStatus();
}

void CheckedLoad::Stop() {
  stop_ = true;
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

void CheckedLoad::Run(int number, Client client) {
  std::vector<std::string> values(kCheckedKeys);
  const auto key_of = [number](size_t i) { return absl::StrCat("checked-", number, "-", i); };
  auto due = std::chrono::steady_clock::now();
  for (uint64_t i = 0; !stop_; ++i) {
    Rewrite(client, key_of(i % kCheckedKeys), &values[i % kCheckedKeys]);
    // What a busy machine has held up is not made up for: the next rate may be lower.
    const auto pause =
        std::chrono::nanoseconds(std::chrono::seconds(kCheckedClients * kRequestsOfRewrite)) / rate_.load();
    due = std::max(due + pause, std::chrono::steady_clock::now());
    std::this_thread::sleep_until(due);
  }
  for (size_t i = 0; i < kCheckedKeys; ++i) Check(client, key_of(i), values[i]);
}

void CheckedLoad::Rewrite(Client& client, const std::string& key, std::string* value) {
  const CallOptions strict{.quorum = Quorum::Default().Strict()};
  const absl::StatusOr<ReadResult> read = client.Get(key, strict);
  ++requests_;
  if (!read.ok()) return AddFault(absl::StrCat("read of ", key, ": ", read.status().ToString()));
  const std::vector<std::string> wanted = value->empty() ? std::vector<std::string>() : std::vector{*value};
  if (read->values != wanted) {
    AddFault(absl::StrCat(key, " is '", absl::StrJoin(read->values, ","), "', its last write was '", *value, "'"));
  }
  const std::string next = absl::StrCat("v", requests_.load());
  const WriteResult written = client.Put(key, next, read->context, strict);
  ++requests_;
  if (!written.ok()) return AddFault(absl::StrCat("write of ", key, ": ", written.status.ToString()));
  *value = next;
}

void CheckedLoad::Check(Client& client, const std::string& key, const std::string& value) {
  if (value.empty()) return;
  const auto owners = static_cast<uint32_t>(client.Owners(key).size());
  const absl::StatusOr<ReadResult> read = client.Get(key, {.quorum = Quorum::Of(owners).Strict()});
  if (!read.ok()) return AddFault(absl::StrCat("last read of ", key, ": ", read.status().ToString()));
  if (read->values != std::vector{value}) AddFault(absl::StrCat(key, " has lost its last write '", value, "'"));
}

void CheckedLoad::AddFault(std::string fault) {
  const std::lock_guard lock(mutex_);
  if (faults_.size() < kFaultsMax) faults_.push_back(std::move(fault));
}

std::vector<std::string> CheckedLoad::faults() {
  const std::lock_guard lock(mutex_);
  return faults_;
}

}  // namespace henge::chaos
