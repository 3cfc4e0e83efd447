// Makes the calls of ../README.md with the C++ SDK. Owned by main(), whose thread runs each line.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <nlohmann/json.hpp>

#include "henge/client.h"
#include "henge/lock.h"
#include "henge/watch.h"

namespace henge::caller {

using Json = nlohmann::json;

struct Line {
  std::string call;
  CallOptions options;
  std::string word;

  // Returns that part of the word, or an empty one.
  std::string Part(size_t index) const;
  std::vector<std::string> Parts() const;
};

// Abseil has no form of this that Debian 12 offers and Debian 13 doesn't deprecate.
std::string BytesOfHex(const std::string& hex);

struct Ending {
  absl::Status status;
  Outcome outcome = Outcome::kNotApplied;
  Json result = nullptr;
  std::optional<std::string> context = {};

  std::string Text() const;
};

// What the client's threads report. Thread-safe.
class Reports {
 public:
  void Listen(ClientOptions* options);
  Json TakeHooked();
  Json TakeLogged();

  void Expect(int calls);
  void Count(const Ending& ending);
  Json TakeTally(Millis timeout);

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::string> hooked_;
  std::vector<std::string> logged_;
  std::map<std::string, int> endings_;
  int open_ = 0;
};

// Returns nullopt if the call is not one on keys.
std::optional<Ending> CallOnKeys(Client& client, const Line& line);
// The same for transactions, and for what tells more of ranges and batches than their keys.
std::optional<Ending> CallOnSeveralKeys(Client& client, const Line& line);
void BeginTransaction(Client& client, const Line& line, const std::function<void(Ending)>& done);
// Begins one of the calls of the line `many`, except for a lock.
void Begin(Client& client, const Line& line, const std::function<void(Ending)>& done);

class Caller {
 public:
  Caller(Client client, Reports& reports) : client_(std::move(client)), reports_(reports) {}
  ~Caller() { client_.Close().IgnoreError(); }  // discarded: this is no IO thread

  std::string Answer(const Line& line);

 private:
  struct Watched;

  Ending Call(const Line& line);
  Ending TakeLock(const Line& line);
  Ending BeginWatch(const Line& line);
  void BeginMany(const Line& line);

  Client client_;
  Reports& reports_;
  Ending last_;
  std::string context_;
  std::string message_;
  std::mutex mutex_;
  std::map<std::string, Lock> locks_;  // guarded by mutex_
  std::map<std::string, std::shared_ptr<Watched>> watched_;
  std::vector<Watch> watches_;
  std::vector<std::jthread> threads_;
};

}  // namespace henge::caller
