#include "node/server/startup/own_name.h"

#include <atomic>
#include <future>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace henge {
namespace own_name_test {

using testing::ElementsAre;

constexpr char kAddress[] = "a.henge.test:7400";

class EventNames final : public Tracer {
 public:
  bool Enabled(Severity) const override { return true; }
  void Event(Severity, std::string_view event, std::initializer_list<TraceField>) override {
    names.emplace_back(event);
  }
  std::vector<std::string> names;
};

struct OwnNameTest : testing::Test {
  OwnName Make(OwnName::Lookup lookup) {
    return {stop, log, [this](const std::string& phase) { phases.push_back(phase); }, std::move(lookup)};
  }

  StopEvent stop;
  EventNames log;
  std::vector<std::string> phases;
};

TEST_F(OwnNameTest, AKnownNameIsNotWaitedFor) {
  EXPECT_TRUE(Make([](const std::string&) { return absl::OkStatus(); }).Await({kAddress}).ok());
  EXPECT_THAT(phases, ElementsAre());
}

TEST_F(OwnNameTest, ANameThatComesLateIsSaidOnce) {
  std::atomic<int> looks = 0;
  OwnName name = Make([&looks](const std::string&) {
    return ++looks < 3 ? absl::NotFoundError("Name or service not known") : absl::OkStatus();
  });
  EXPECT_TRUE(name.Await({kAddress, "a.henge.test:7401"}).ok());
  EXPECT_EQ(phases.front(), "waiting until its own name a.henge.test is known");
  EXPECT_EQ(phases.back(), "starting");
  EXPECT_THAT(log.names, ElementsAre("StartWaitsForName"));
}

TEST_F(OwnNameTest, TheBindWaitsToo) {
  int binds = 0;
  const absl::StatusOr<int> bound = Make([](const std::string&) {
                                      return absl::OkStatus();
                                    }).Listen(kAddress, [&binds](const std::string&) -> absl::StatusOr<int> {
    if (++binds == 1) return absl::NotFoundError("another server doesn't know the name yet");
    return 7;
  });
  ASSERT_TRUE(bound.ok()) << bound.status();
  EXPECT_EQ(*bound, 7);
}

TEST_F(OwnNameTest, AWrongAddressIsNotWaitedFor) {
  OwnName name(stop, log, [](const std::string&) {});
  EXPECT_EQ(name.Await({"10.0.0.256:7400"}).code(), absl::StatusCode::kInvalidArgument);
  EXPECT_TRUE(name.Await({"127.0.0.1:7400", "[::1]:7401"}).ok());
}

// The lookup outlives the wait, as one at a DNS server that keeps silent.
TEST_F(OwnNameTest, TheProcessEndsWhileTheLookupHangs) {
  std::promise<void> end;
  OwnName name = Make([ended = end.get_future().share()](const std::string&) {
    ended.wait();
    return absl::OkStatus();
  });
  stop.Set({false, "SIGTERM"});
  EXPECT_EQ(name.Await({kAddress}).code(), absl::StatusCode::kCancelled);
  end.set_value();
}

}  // namespace own_name_test
}  // namespace henge
