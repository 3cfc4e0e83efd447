#include "redis/model/types/member_index.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "redis/model/types/cell.h"

namespace henge {
namespace member_index_test {

class MemberIndexTest : public ::testing::Test {
 protected:
  void Put(const std::string& name, const std::string& value) {
    Cell cell;
    cell.parts.emplace_back().bytes = value;
    Element::Ptr element = Element::Make(index_.type(), name, cell, 0);
    EXPECT_EQ(index_.Put(*element), elements_[name].get());
    elements_[name] = std::move(element);
  }
  void Erase(const std::string& name) {
    const auto found = elements_.find(name);
    ASSERT_EQ(index_.Find(name), found == elements_.end() ? nullptr : found->second.get());
    if (found == elements_.end()) return;
    index_.Erase(*found->second);
    elements_.erase(found);
  }
  std::vector<std::string> Names(bool backwards) const {
    std::vector<std::string> names;
    index_.Walk(backwards ? index_.size() - 1 : 0, backwards, [&names](const Element& member) {
      names.emplace_back(member.name());
      return true;
    });
    return names;
  }
  void ExpectSorted() const {
    std::set<std::pair<double, std::string>> sorted;
    for (const auto& [name, element] : elements_) sorted.emplace(element->score(), name);
    std::vector<std::string> names;
    for (const auto& [score, name] : sorted) {
      ASSERT_EQ(index_.At(names.size()).name(), name);
      ASSERT_EQ(index_.RankOf(*index_.Find(name)), names.size());
      names.push_back(name);
    }
    EXPECT_EQ(Names(/*backwards=*/false), names);
    EXPECT_EQ(Names(/*backwards=*/true), std::vector<std::string>(names.rbegin(), names.rend()));
  }

  MemberIndex index_{KeyType::kSortedSet};
  std::map<std::string, Element::Ptr> elements_;
};

TEST_F(MemberIndexTest, RanksHoldWhileATreeOfThreeLevelsGrowsAndShrinks) {
  constexpr int kNames = 9000;
  std::mt19937 random(1);
  for (const uint32_t puts_of_ten : {9, 5, 1}) {
    for (int i = 0; i < 2 * kNames; ++i) {
      const std::string name = absl::StrCat(random() % kNames);
      random() % 10 < puts_of_ten ? Put(name, absl::StrCat(static_cast<int>(random() % 99) - 50, ".5")) : Erase(name);
    }
    ExpectSorted();
  }
  while (!index_.empty()) Erase(std::string(index_.At(0).name()));
  EXPECT_TRUE(elements_.empty());
}

TEST_F(MemberIndexTest, BothZerosAreOneScoreBetweenTheInfinities) {
  Put("d", "-inf"), Put("c", "-0"), Put("b", "0"), Put("a", "inf");
  EXPECT_EQ(Names(/*backwards=*/false), (std::vector<std::string>{"d", "b", "c", "a"}));
  EXPECT_EQ(index_.CountBelow(0.0, ""), 1U);
  EXPECT_EQ(index_.CountUpTo(-0.0), 3U);
  EXPECT_EQ(index_.CountUpTo(INFINITY), 4U);
}

TEST_F(MemberIndexTest, AListFollowsTheBytesOfItsNames) {
  index_ = MemberIndex(KeyType::kList);
  for (const char* name : {"\xff", "", "a", "12345678\x80", "12345678", "123456789"}) Put(name, "");
  Put(std::string("a\0", 2), "");
  ExpectSorted();
}

TEST_F(MemberIndexTest, AScanMeetsEachLastingMemberOnce) {
  for (int i = 0; i < 500; ++i) Put(absl::StrCat(i), "1");
  std::multiset<std::string> met;
  uint64_t cursor = 0;
  do {
    std::vector<const Element*> page;
    cursor = index_.Scan(cursor, 7, &page);
    ASSERT_LE(page.size(), 7U);
    for (const Element* member : page) met.emplace(member->name());
    Erase(std::string(page.at(0)->name()));
    Put(absl::StrCat("new", cursor), "2");
  } while (cursor != 0);
  for (int i = 0; i < 500; ++i) EXPECT_EQ(met.count(absl::StrCat(i)), 1U);
}

}  // namespace member_index_test
}  // namespace henge
