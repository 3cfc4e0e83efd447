// The console's part of the HTTP port: the page, and the JSON that it reads (docs/reference/console.md).
//
// Owned by AdminHttp, whose threads call it for senders that may read the port. Only a look at a key waits for other
// members. A few may go on at once, so that /livez always finds a thread.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <utility>

#include "node/frontend/console/console_source.h"

namespace httplib {
class Server;
struct Request;
struct Response;
}  // namespace httplib

namespace henge {

class Console {
 public:
  // Runs `use` with what the node shows. Returns why there is none, such as "starting", or an empty text.
  using Lender = std::function<std::string(const std::function<void(ConsoleSource&)>& use)>;
  explicit Console(Lender lend) : lend_(std::move(lend)) {}

  // Adds the pages to `server`, which ends before this object.
  void Register(httplib::Server* server);

 private:
  using Reader = std::function<absl::StatusOr<std::string>(ConsoleSource&, const ConsoleCaller& caller)>;
  void ShowJson(Reader read, const httplib::Request& in, httplib::Response* out);
  void ShowKey(const httplib::Request& in, httplib::Response* out);
  using Answer = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  // For an answer that a loop of the node gives.
  void ShowLater(const std::function<void(ConsoleSource&, Answer)>& ask, httplib::Response* out);

  const Lender lend_;
  std::atomic<int> looking_ = 0;  // threads that wait for a loop
};

}  // namespace henge
