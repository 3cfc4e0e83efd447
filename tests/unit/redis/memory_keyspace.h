// A Keyspace in memory, which fails the test if a command breaks its contract, and a fixture that runs commands on it.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/model/messages/resp_value.h"
#include "redis/command_runner.h"
#include "redis/model/types/cell.h"

namespace henge {

class MemoryKeyspace final : public Keyspace {
 public:
  struct Value {
    KeyType type = KeyType::kNone;
    std::string text = {};
    MemberIndex members = MemberIndex();
    int64_t expires_at_ms = 0;
    CacheMarks marks = {};

    bool IsLiveAt(int64_t now) const { return type != KeyType::kNone && (expires_at_ms == 0 || expires_at_ms > now); }
  };

  MemoryKeyspace() {
    for (int i = 0; i < kRedisDatabases; ++i) databases[i] = {.number = i, .role = Role::kWrite};
  }

  int64_t now_ms() const override { return time_ms; }
  uint64_t Random() override { return (seed = seed * 6364136223846793005 + 1) >> 16; }
  const JobDatabase& database() const override { return databases[selected_]; }
  bool Select(int number) override {
    if (number != unreachable) selected_ = number;
    return number != unreachable;
  }

  KeyType TypeOf(std::string_view key) override { return At(key).type; }
  void Delete(std::string_view key) override { Change(key, TypeOf(key)) = {}; }
  int64_t ExpiresAt(std::string_view key) override { return At(key).expires_at_ms; }
  void SetExpiry(std::string_view key, int64_t at_ms) override { Change(key, TypeOf(key)).expires_at_ms = at_ms; }
  int64_t VersionOf(std::string_view key) override { return versions_[selected_][std::string(key)]; }
  bool HasChanged(std::string_view key, int64_t version) override { return VersionOf(key) != version; }
  std::vector<std::string> AllKeys() override {
    std::vector<std::string> all;
    for (const auto& [key, value] : values[selected_]) {
      if (value.IsLiveAt(time_ms)) all.push_back(key);
    }
    return all;
  }

  std::string_view Text(std::string_view key) override { return At(key).text; }
  void SetText(std::string_view key, std::string text) override {
    Change(key, KeyType::kString).text = std::move(text);
    merge = "newest";
  }
  void SetBits(std::string_view key, std::string text) override {
    SetText(key, std::move(text));
    merge = "or";
  }
  void Add(std::string_view key, int64_t delta) override {
    SetText(key, Sum(Text(key), delta));
    merge = "sum";
  }

  bool is_cache() const override { return true; }
  CacheMarks MarksOf(std::string_view key) override { return At(key).marks; }
  void SetMarks(std::string_view key, const CacheMarks& marks) override {
    if (TypeOf(key) != KeyType::kNone) Change(key, TypeOf(key)).marks = marks;
  }

  void SetRegisters(std::string_view key, std::string text) override {
    SetText(key, std::move(text));
    merge = "maximum";
  }

  const MemberIndex& Members(std::string_view key) override {
    EXPECT_TRUE(TypeOf(key) != KeyType::kString) << key;
    return At(key).members;
  }
  void SetMember(std::string_view key, KeyType type, std::string_view name, std::string_view value,
                 Winner winner) override {
    if (aborted()) return;
    MemberIndex& members = Change(key, type).members;
    if (members.empty()) members = MemberIndex(type);
    const Element* old = members.Find(name);
    Cell cell;
    CellPart& part = cell.parts.emplace_back();
    part.place = old != nullptr ? old->place() : writes;
    part.bytes = value;
    members.Put(*elements_.emplace_back(Element::Make(type, name, cell, 0)));
    merge = winner == Winner::kNewest ? "newest" : "greatest";
  }
  void AddToMember(std::string_view key, KeyType type, std::string_view name, int64_t delta) override {
    const Element* old = Members(key).Find(name);
    SetMember(key, type, name, Sum(old != nullptr ? old->value() : "", delta), Winner::kNewest);
    merge = "sum";
  }
  void DeleteMember(std::string_view key, std::string_view name) override {
    const Element* old = Members(key).Find(name);
    if (old == nullptr || aborted()) return;
    Value& value = Change(key, TypeOf(key));
    value.members.Erase(*old);
    if (value.members.empty()) value = {};
  }
  void SetFieldExpiry(std::string_view key, std::string_view name, int64_t expires_at_ms) override {
    MemberIndex& members = Change(key, KeyType::kHash).members;
    Cell cell;
    members.Find(name)->Unpack(&cell);
    cell.parts.back().expiry = {stamp_, expires_at_ms};
    members.Put(*elements_.emplace_back(Element::Make(KeyType::kHash, name, cell, 0)));
  }
  Origin OriginOfNextWrite(std::string_view /*key*/) override { return {NextStamp(), writer, alone}; }

  void Publish(ChannelMessage message) override { messages.push_back(message.channel + " " + message.payload); }
  void Abort(std::string error) override { abort_error = std::move(error); }
  bool aborted() const override { return !abort_error.empty(); }

  int64_t time_ms = 1'000'000;
  uint64_t seed = 1;
  uint64_t writer = 1;
  std::optional<MemberId> alone;
  uint64_t writes = 0;  // Counts the writes of keys and of members.
  int unreachable = -1;
  std::array<JobDatabase, kRedisDatabases> databases;
  std::array<std::map<std::string, Value>, kRedisDatabases> values;
  // The rule by which the latest write would merge with a concurrent write on another replica, such as "sum".
  std::string merge;
  std::vector<std::string> messages;
  std::string abort_error;  // The error of an abort. In this keyspace an abort undoes nothing.

 private:
  static std::string Sum(std::string_view text, int64_t delta) {
    return std::to_string((text.empty() ? 0 : std::stoll(std::string(text))) + delta);
  }
  Value& At(std::string_view key) {
    EXPECT_TRUE(database().role >= Role::kRead) << key;
    Value& value = values[selected_][std::string(key)];
    if (!value.IsLiveAt(time_ms)) value = {};
    return value;
  }
  Value& Change(std::string_view key, KeyType type) {
    Value& value = At(key);
    EXPECT_TRUE(database().role >= Role::kWrite) << key;
    EXPECT_TRUE(type != KeyType::kNone && (value.type == type || value.type == KeyType::kNone)) << key;
    ++versions_[selected_][std::string(key)];
    ++writes;
    stamp_ = NextStamp();
    value.type = type;
    return value;
  }

  uint64_t NextStamp() const { return std::max(stamp_ + 1, static_cast<uint64_t>(time_ms) << 16); }

  std::vector<Element::Ptr> elements_;  // Owns every element ever made, so that a test can copy `values`.
  uint64_t stamp_ = 0;
  int selected_ = 0;
  std::array<std::map<std::string, int64_t>, kRedisDatabases> versions_;
};

// Runs commands on a MemoryKeyspace. Replies are returned with spaces for their line ends, and an abort as "ABORT "
// followed by its error.
class CommandFixture : public ::testing::Test {
 protected:
  std::string Words(const CommandWords& words) {
    std::string reply;
    runner_.Run(words, keys_, protocol_, &reply);
    return Shown(reply);
  }
  std::string Line(const std::string& line) { return Words(absl::StrSplit(line, ' ')); }
  std::string Eval(const std::string& script) { return Words({"EVAL", script, "0"}); }
  std::string Exec(std::vector<CommandWords> commands, std::vector<KeyVersion> watched = {}) {
    std::string reply;
    runner_.RunTransaction({{}, std::move(commands), true, std::move(watched), protocol_}, keys_, &reply);
    return Shown(reply);
  }
  void Expect(std::initializer_list<std::pair<const char*, const char*>> dialogue) {
    for (const auto& [line, reply] : dialogue) EXPECT_EQ(Line(line), reply) << line;
  }

  MemoryKeyspace keys_;
  RespVersion protocol_ = RespVersion::kTwo;
  RespValue reply_;  // The latest reply.
  Duration clock_step_{0};
  CommandRunner runner_{[this, now = MonotonicTime()]() mutable { return now += clock_step_; }};

 private:
  std::string Shown(const std::string& reply) {
    if (keys_.aborted()) return "ABORT " + std::exchange(keys_.abort_error, "");
    const absl::StatusOr<RespValue> parsed = ParseRespValue(reply);
    EXPECT_TRUE(parsed.ok()) << "not exactly one reply: " << reply;
    reply_ = parsed.value_or(RespValue());
    return absl::StrReplaceAll(reply.substr(0, reply.size() - 2), {{"\r\n", " "}});
  }
};

}  // namespace henge
