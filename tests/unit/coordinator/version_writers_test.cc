#include "coordinator/model/version_writers.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/unit/coordinator/fakes.h"

namespace henge {
namespace version_writers_test {

using coordinator_test::MakeDot;
using coordinator_test::MakeObject;
using Fate = VersionWriters::Fate;

constexpr OpId kOne{1, 1};
constexpr OpId kOther{2, 2};
constexpr uint64_t kHash = 7;

// The second version of store 1. The first one is gone.
const Object kNow = MakeObject({{.store = 1, .counter = 2, .value = "b"}});

TEST(VersionWriters, P8WhatReplacedNothingLeavesNoDoubt) {
  VersionWriters writers;
  VersionVector seen;
  EXPECT_EQ(writers.FateOf(kOne, kHash, kNow, seen), Fate::kUnknown) << "nobody knows who made the first version";
  seen.Raise(MakeDot(1, 1).actor, 1);
  EXPECT_EQ(writers.FateOf(kOne, kHash, kNow, seen), Fate::kNotApplied);
  EXPECT_EQ(writers.FateOf(kOne, kHash, kNow, kNow.vv()), Fate::kNotApplied);
}

TEST(VersionWriters, P8KnowsWhoMadeAVersionThatWasReplaced) {
  VersionWriters writers;
  writers.Note(MakeObject({{.store = 1, .counter = 1, .value = "a", .op_id = kOne, .request_hash = kHash}}),
               /*settled=*/true);
  EXPECT_EQ(writers.FateOf(kOne, kHash, kNow, {}), Fate::kReplaced);
  EXPECT_EQ(writers.FateOf(kOther, kHash, kNow, {}), Fate::kNotApplied);
  EXPECT_EQ(writers.FateOf(kOne, kHash + 1, kNow, {}), Fate::kUnknown) << "the op id of another mutation";
}

// A writer that replaced two versions may have built on one of them only.
TEST(VersionWriters, AVersionThatStoodBesideAnotherMayHaveBeenLeftOut) {
  VersionWriters writers;
  writers.Note(MakeObject({{.store = 1, .counter = 1, .value = "a", .op_id = kOne, .request_hash = kHash},
                           {.store = 2, .counter = 1, .value = "c", .op_id = kOther}}),
               /*settled=*/true);
  writers.Note(MakeDot(1, 1), kOne, kHash, /*alone=*/true, /*settled=*/true);
  EXPECT_EQ(writers.FateOf(kOne, kHash, kNow, {}), Fate::kUnknown);
  EXPECT_EQ(writers.FateOf(kOther, kHash, kNow, {}), Fate::kNotApplied);
}

// A node made it and was cut off. Others wrote without it, and one of them has replaced both versions since.
TEST(VersionWriters, P43AVersionWithoutAnAckMayHaveBeenLeftOut) {
  VersionWriters writers;
  writers.Note(MakeDot(1, 1), kOne, kHash, /*alone=*/true, /*settled=*/false);
  EXPECT_EQ(writers.FateOf(kOne, kHash, kNow, {}), Fate::kUnknown);
  EXPECT_EQ(writers.FateOf(kOther, kHash, kNow, {}), Fate::kNotApplied);
  writers.Note(MakeDot(1, 1), kOne, kHash, /*alone=*/true, /*settled=*/true);
  EXPECT_EQ(writers.FateOf(kOne, kHash, kNow, {}), Fate::kReplaced);
}

TEST(VersionWriters, AHugeVectorIsNoReasonToSearchForever) {
  const Object forged = MakeObject({{.store = 1, .counter = UINT64_MAX, .value = "b"}});
  EXPECT_EQ(VersionWriters().FateOf(kOne, kHash, forged, {}), Fate::kUnknown);
  std::vector<coordinator_test::VersionSpec> many;
  for (uint64_t store = 1; store <= 1000; ++store) many.push_back({.store = store, .counter = 1});
  EXPECT_EQ(VersionWriters().FateOf(kOne, kHash, MakeObject(many), {}), Fate::kUnknown);
}

}  // namespace version_writers_test
}  // namespace henge
