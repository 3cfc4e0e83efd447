#include "tests/sim/workloads/typed_ledger.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

// The script deliberately doesn't declare its second key.
constexpr char kEntryScript[] = "return {redis.call('incr', KEYS[1]), redis.call('hincrby', ARGV[1], ARGV[2], 1)}";

std::map<std::string, std::string> FieldsOfReply(const RespValue& reply) {
  std::map<std::string, std::string> fields;
  for (size_t i = 0; i + 1 < reply.elements.size(); i += 2) fields[reply.elements[i].text] = reply.elements[i + 1].text;
  return fields;
}

}  // namespace

void TypedLedger::Expect(bool holds, const char* invariant, const std::string& what) {
  if (!holds) violations_->push_back({invariant, absl::StrCat(count_, ": ", what)});
}

TypedStep TypedLedger::Enter(bool by_script) {
  const std::string name = absl::StrCat("e", ++names_);
  possible_.insert(name);
  CommandRequest request{.commands = {{"INCR", count_}, {"HINCRBY", runs_, name, "1"}}, .transaction = true};
  if (by_script) request = {.commands = {{"EVAL", kEntryScript, "1", count_, runs_, name}}};
  return {request, [this, name, before = exclusive_.count](const CommandEnd& end) {
            if (end.kind == CommandEnd::Kind::kRefused) possible_.erase(name);
            if (end.kind != CommandEnd::Kind::kAnswered) return;
            acknowledged_.entries.insert(name);
            ++acknowledged_.count;
            Expect(end.value.elements.at(1).integer == 1, "I30", name + " has run twice");
            if (!end.exclusive) return;
            const int64_t number = end.value.elements[0].integer;
            Expect(number > before, "I31", absl::StrCat(name, " got ", number, " after ", before));
            Expect(numbers_.insert(number).second, "I31", absl::StrCat(name, " got ", number, ", as another has"));
            exclusive_.count = std::max(exclusive_.count, number);
            exclusive_.entries.insert(name);
          }};
}

TypedStep TypedLedger::AddOrRemove(SimRandom& random) {
  std::vector<std::string> there;
  std::ranges::set_difference(acknowledged_.added, acknowledged_.removed, std::back_inserter(there));
  const bool adds = there.empty() || random.OneIn(2);
  const std::string name = adds ? absl::StrCat("m", ++names_) : there[random.Below(there.size())];
  if (!adds) contested_.insert(name);
  return {{.commands = {adds ? CommandWords{"HSET", members_, name, "x"} : CommandWords{"HDEL", members_, name}}},
          [this, name, adds](const CommandEnd& end) {
            if (end.kind != CommandEnd::Kind::kAnswered || end.value.integer != 1) return;
            (adds ? acknowledged_.added : acknowledged_.removed).insert(name);
            if (!end.exclusive) return;
            Expect((adds ? exclusive_.added : exclusive_.removed).insert(name).second, "I31", name + " went twice");
          }};
}

TypedStep TypedLedger::Read(bool at_rest) {
  return {{.commands = {{"GET", count_}, {"HGETALL", runs_}, {"HGETALL", members_}}, .transaction = true},
          [this, at_rest, known = at_rest ? acknowledged_ : exclusive_](const CommandEnd& end) {
            if (end.exclusive) Judge(known, end.value, at_rest);
          }};
}

void TypedLedger::Judge(const Known& known, const RespValue& shown, bool at_rest) {
  int64_t count = 0;
  const std::string& text = shown.elements.at(0).text;
  Expect(text.empty() || absl::SimpleAtoi(text, &count), "I30", text + " is no number");
  const char* const of_entries = at_rest ? "I30" : "I31";
  const char* const of_members = at_rest ? "I32" : "I31";
  Expect(count >= known.count, of_entries, absl::StrCat("shows ", count, " after ", known.count));
  Expect(count <= std::ssize(possible_), "I30", absl::StrCat("shows ", count, " of ", possible_.size(), " entries"));
  exclusive_.count = std::max(exclusive_.count, count);
  const std::map<std::string, std::string> runs = FieldsOfReply(shown.elements.at(1));
  for (const auto& [name, times] : runs) {
    Expect(times == "1", "I30", absl::StrCat(name, " has run ", times, " times"));
    Expect(possible_.contains(name), "I30", name + " was refused, and has run");
    exclusive_.entries.insert(name);
  }
  for (const std::string& name : known.entries) Expect(runs.contains(name), of_entries, name + " is missing");
  const std::map<std::string, std::string> members = FieldsOfReply(shown.elements.at(2));
  for (const std::string& name : known.added) {
    Expect(members.contains(name) || contested_.contains(name), of_members, name + " is missing");
  }
  for (const std::string& name : known.removed) Expect(!members.contains(name), of_members, name + " is back");
}

}  // namespace henge::sim
