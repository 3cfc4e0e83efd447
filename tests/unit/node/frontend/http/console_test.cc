#include "node/frontend/console/console.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <httplib.h>

#include <condition_variable>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/ring.h"
#include "node/frontend/console/page_files.h"
#include "node/frontend/http/admin_http.h"

namespace henge {
namespace console_test {

using testing::HasSubstr;
using testing::Not;

// Answers with what it was asked.
class FakeSource : public ConsoleSource {
 public:
  absl::StatusOr<std::string> ClusterJson(const ConsoleCaller& caller) override {
    return "cluster for " + caller.address + " at " + caller.node_address;
  }
  absl::StatusOr<std::string> RingJson() override { return "ring"; }
  absl::StatusOr<std::string> HotKeysJson(const ConsoleCaller&, const std::string&) override { return "{}"; }
  void TellKey(KeyQuestion question, absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) override {
    if (question.key == "slow") return Keep(std::move(done));
    if (question.authorization != "Bearer secret") return done(absl::PermissionDeniedError("no role"));
    done(question.bucket + "/" + question.key);
  }
  void TellSites(absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) override { done("sites"); }

  void AwaitSlow(size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this, count] { return slow_.size() == count; });
  }
  void AnswerSlow() {
    std::lock_guard lock(mutex_);
    for (auto& done : slow_) done("at last");
  }

 private:
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;

  void Keep(Done done) {
    std::lock_guard lock(mutex_);
    slow_.push_back(std::move(done));
    changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Done> slow_;  // protected by mutex_
};

class ConsoleTest : public ::testing::Test {
 protected:
  ConsoleTest() : http_(*AdminHttp::Start("127.0.0.1:0")) {
    const auto ring = std::make_shared<const Ring>(*MakeInitialState("token", 1, {{.name = "n1"}}));
    http_->Attach({.self = MemberId(1),
                   .ring = [ring] { return ring; },
                   .serving = [] { return absl::OkStatus(); },
                   .ready = [] { return absl::OkStatus(); },
                   .console = &source_});
  }
  ~ConsoleTest() override { http_->Detach("stopping"); }

  httplib::Result Get(const std::string& path, const httplib::Headers& headers = {}) const {
    return httplib::Client("http://" + http_->address()).Get(path.c_str(), headers);
  }

  FakeSource source_;
  std::unique_ptr<AdminHttp> http_;
};

TEST_F(ConsoleTest, ThePageAndItsFilesAreInTheProgram) {
  const httplib::Result page = Get("/");
  ASSERT_TRUE(page);
  EXPECT_THAT(page->get_header_value("Content-Type"), HasSubstr("text/html"));
  EXPECT_GT(PageFiles().size(), 5u);
  for (const PageFile& file : PageFiles()) {
    const httplib::Result answer = Get("/console/" + std::string(file.name));
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->status, 200) << file.name;
    EXPECT_EQ(answer->body, file.content);
  }
  for (const char* none : {"/console/none.js", "/none", "/api/v1/none"}) {
    const httplib::Result answer = Get(none);
    EXPECT_EQ(answer->status, 404);
    EXPECT_THAT(answer->body, testing::MatchesRegex("[^\n]+\n")) << none << ": an error has one line of text";
  }
}

TEST_F(ConsoleTest, TheSitesHaveARouteOfTheirOwn) { EXPECT_EQ(Get("/api/v1/sites")->body, "sites"); }

// The policy forbids what the page must not contain, or it would not work.
TEST_F(ConsoleTest, ThePageHasNoInlineScriptsOrStyles) {
  const std::string page = Get("/")->body;
  for (const char* inline_code : {"<style", " style=", " onclick=", " onload=", "javascript:", "http://", "https://"}) {
    EXPECT_THAT(page, Not(HasSubstr(inline_code)));
  }
  const std::string policy = Get("/")->get_header_value("Content-Security-Policy");
  EXPECT_THAT(policy, HasSubstr("default-src 'none'"));
  EXPECT_THAT(policy, Not(HasSubstr("unsafe")));
}

TEST_F(ConsoleTest, OtherOriginsGetNothing) {
  for (const char* path : {"/", "/console/main.js", "/api/v1/cluster", "/api/v1/ring", "/api/v1/key?key=k"}) {
    for (const httplib::Headers& headers :
         {httplib::Headers{{"Host", "evil.example.com"}}, httplib::Headers{{"Origin", "http://evil.example.com"}}}) {
      const httplib::Result answer = Get(path, headers);
      ASSERT_TRUE(answer);
      EXPECT_EQ(answer->status, 403) << path;
      EXPECT_FALSE(answer->has_header("Access-Control-Allow-Origin"));
    }
  }
  const httplib::Headers cross_site = {{"Sec-Fetch-Site", "cross-site"}};
  EXPECT_EQ(Get("/api/v1/cluster", cross_site)->status, 403);
  EXPECT_EQ(Get("/", cross_site)->status, 200) << "a link from elsewhere";
}

TEST_F(ConsoleTest, TheNodeAnswersTheCaller) {
  EXPECT_EQ(Get("/api/v1/cluster")->body, "cluster for 127.0.0.1 at 127.0.0.1");
  EXPECT_EQ(Get("/api/v1/ring")->body, "ring");
  const httplib::Result refused = Get("/api/v1/key?key=k");
  EXPECT_EQ(refused->status, 403);
  EXPECT_EQ(refused->body, "no role\n");
  const httplib::Headers token = {{"Authorization", "Bearer secret"}};
  EXPECT_EQ(Get("/api/v1/key?bucket=b&key=%3Cscript%3E%00", token)->body, std::string("b/<script>\0", 11));
  EXPECT_EQ(Get("/api/v1/key?bucket=b&key_base64=AP8%3D", token)->body, std::string("b/\0\xff", 4));
  EXPECT_EQ(Get("/api/v1/key?key_base64=!", token)->status, 400);
}

TEST_F(ConsoleTest, WithoutANodeTheReasonIsSaid) {
  http_->Detach("stopping");
  const httplib::Result answer = Get("/api/v1/cluster");
  EXPECT_EQ(answer->status, 503);
  EXPECT_EQ(answer->body, "the node is stopping\n");
  EXPECT_EQ(Get("/")->status, 200);
}

TEST_F(ConsoleTest, KeysThatTakeLongHoldUpNothingElse) {
  constexpr size_t kLooksMax = 4;
  std::vector<std::future<std::string>> looks;
  for (size_t i = 0; i < kLooksMax; ++i) {
    looks.push_back(std::async(std::launch::async, [this] { return Get("/api/v1/key?key=slow")->body; }));
  }
  source_.AwaitSlow(kLooksMax);
  EXPECT_EQ(Get("/api/v1/key?key=slow")->status, 429);
  EXPECT_EQ(Get("/api/v1/cluster")->status, 200);
  source_.AnswerSlow();
  for (std::future<std::string>& look : looks) EXPECT_EQ(look.get(), "at last");
}

}  // namespace console_test
}  // namespace henge
