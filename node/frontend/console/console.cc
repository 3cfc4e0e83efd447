#include "node/frontend/console/console.h"

#include <httplib.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "node/frontend/console/page_files.h"

namespace henge {
namespace {

constexpr int kLooksMax = 4;
// Longer than the replicas of a key may take.
constexpr auto kLookTime = std::chrono::seconds(7);
constexpr char kJson[] = "application/json";
constexpr char kPlain[] = "text/plain; charset=utf-8";

int HttpCodeOf(absl::StatusCode code) {
  switch (code) {
    case absl::StatusCode::kInvalidArgument:
      return 400;
    case absl::StatusCode::kUnauthenticated:
      return 401;
    case absl::StatusCode::kPermissionDenied:
      return 403;
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kResourceExhausted:
      return 429;
    case absl::StatusCode::kUnavailable:
      return 503;
    case absl::StatusCode::kDeadlineExceeded:
      return 504;
    default:
      return 500;
  }
}

void Refuse(const absl::Status& why, httplib::Response* out) {
  out->status = HttpCodeOf(why.code());
  out->set_content(absl::StrCat(why.message(), "\n"), kPlain);
}

// An answer that a loop gives later, or never.
struct PendingAnswer {
  std::mutex mutex;
  std::condition_variable changed;
  std::optional<absl::StatusOr<std::string>> answer;

  // Does nothing after the first answer.
  void Answer(absl::StatusOr<std::string> with) {
    std::lock_guard lock(mutex);
    if (answer.has_value()) return;
    answer = std::move(with);
    changed.notify_one();
  }
};

absl::StatusOr<KeyQuestion> QuestionOf(const httplib::Request& in) {
  KeyQuestion question{.bucket = in.get_param_value("bucket"),
                       .key = in.get_param_value("key"),
                       .caller = {in.remote_addr, in.local_addr},
                       .authorization = in.get_header_value("Authorization")};
  if (!in.has_param("key_base64")) return question;
  if (absl::Base64Unescape(in.get_param_value("key_base64"), &question.key)) return question;
  return absl::InvalidArgumentError("key_base64 is not base64");
}

void ShowFile(const std::string& name, httplib::Response* out) {
  const std::span<const PageFile> files = PageFiles();
  const auto file = std::find_if(files.begin(), files.end(), [&name](const auto& one) { return one.name == name; });
  if (file == files.end()) return Refuse(absl::NotFoundError("there is no such file"), out);
  out->set_content(file->content.data(), file->content.size(), std::string(file->type));
}

}  // namespace

void Console::Register(httplib::Server* server) {
  using httplib::Request;
  using httplib::Response;
  server->Get("/", [](const Request&, Response& out) { ShowFile("index.html", &out); });
  server->Get(R"(/console/([a-z_]+\.[a-z]+))", [](const Request& in, Response& out) { ShowFile(in.matches[1], &out); });
  server->Get("/api/v1/cluster", [this](const Request& in, Response& out) {
    ShowJson([](ConsoleSource& source, const ConsoleCaller& caller) { return source.ClusterJson(caller); }, in, &out);
  });
  server->Get("/api/v1/ring", [this](const Request& in, Response& out) {
    ShowJson([](ConsoleSource& source, const ConsoleCaller&) { return source.RingJson(); }, in, &out);
  });
  server->Get("/api/v1/hot-keys", [this](const Request& in, Response& out) {
    const std::string token = in.get_header_value("Authorization");
    ShowJson([&](ConsoleSource& source, const ConsoleCaller& caller) { return source.HotKeysJson(caller, token); }, in,
             &out);
  });
  server->Get("/api/v1/key", [this](const Request& in, Response& out) { ShowKey(in, &out); });
  server->Get("/api/v1/sites", [this](const Request&, Response& out) {
    ShowLater([](ConsoleSource& source, Answer answer) { source.TellSites(std::move(answer)); }, &out);
  });
}

void Console::ShowJson(Reader read, const httplib::Request& in, httplib::Response* out) {
  absl::StatusOr<std::string> json;
  const std::string phase = lend_([&](ConsoleSource& source) { json = read(source, {in.remote_addr, in.local_addr}); });
  if (!phase.empty()) return Refuse(absl::UnavailableError(absl::StrCat("the node is ", phase)), out);
  if (!json.ok()) return Refuse(json.status(), out);
  out->set_content(*json, kJson);
}

void Console::ShowKey(const httplib::Request& in, httplib::Response* out) {
  absl::StatusOr<KeyQuestion> question = QuestionOf(in);
  if (!question.ok()) return Refuse(question.status(), out);
  ShowLater([&](ConsoleSource& source, Answer answer) { source.TellKey(*std::move(question), std::move(answer)); },
            out);
}

void Console::ShowLater(const std::function<void(ConsoleSource&, Answer)>& ask, httplib::Response* out) {
  const int others = looking_.fetch_add(1);
  const std::shared_ptr<void> at_end(nullptr, [this](void*) { --looking_; });
  if (others >= kLooksMax) return Refuse(absl::ResourceExhaustedError("others look at keys now: ask again"), out);
  auto pending = std::make_shared<PendingAnswer>();
  const std::string phase = lend_([&](ConsoleSource& source) {
    // A node that ends drops the question. The end of the process then waits for this thread.
    const std::shared_ptr<PendingAnswer> asked(pending.get(), [pending](PendingAnswer* dropped) {
      dropped->Answer(absl::UnavailableError("the node is stopping"));
    });
    ask(source, [asked](absl::StatusOr<std::string> answer) { asked->Answer(std::move(answer)); });
  });
  if (!phase.empty()) return Refuse(absl::UnavailableError(absl::StrCat("the node is ", phase)), out);
  std::unique_lock lock(pending->mutex);
  pending->changed.wait_for(lock, kLookTime, [&pending] { return pending->answer.has_value(); });
  if (!pending->answer.has_value()) {
    return Refuse(absl::DeadlineExceededError("this node has not answered for 7 s"), out);
  }
  if (!pending->answer->ok()) return Refuse(pending->answer->status(), out);
  out->set_content(**pending->answer, kJson);
}

}  // namespace henge
