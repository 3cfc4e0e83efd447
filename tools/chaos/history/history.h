// A history: what clients sent and saw, and the faults around them. docs/reference/histories.md describes its file.
//
// Plain values.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace henge::chaos {

inline constexpr int kHistoryFormat = 1;

// An instant counts from any origin, on one clock for the whole history.
using Micros = std::chrono::microseconds;

inline double InSeconds(Micros time) { return std::chrono::duration<double>(time).count(); }

// The promises by which a key is judged.
enum class Model : uint8_t { kValues, kCounter, kSet, kQueue, kRegister, kLock, kWatch, kCache, kBank, kSession };
inline constexpr std::array<std::string_view, 10> kModelNames = {"values", "counter", "set",   "queue", "register",
                                                                 "lock",   "watch",   "cache", "bank",  "session"};

enum class Verb : uint8_t { kGet, kPut, kDelete, kTouch, kAdd, kRemove, kPush, kPop, kCas, kAcquire, kSee, kTransfer };
inline constexpr std::array<std::string_view, 12> kVerbNames = {"get",  "put", "delete", "touch",   "add", "remove",
                                                                "push", "pop", "cas",    "acquire", "see", "transfer"};

// kDeclined: served, but without effect, as a compare-and-set that finds another value. kFailed: an error, and surely
// no effect. kUnknown: it may take effect at any time after its start, or never.
enum class ResultKind : uint8_t { kOk, kDeclined, kFailed, kUnknown };
inline constexpr std::array<std::string_view, 4> kResultKindNames = {"ok", "declined", "failed", "unknown"};

inline std::string NameOf(Model model) { return std::string(kModelNames[static_cast<size_t>(model)]); }
inline std::string NameOf(Verb verb) { return std::string(kVerbNames[static_cast<size_t>(verb)]); }
inline std::string NameOf(ResultKind ending) { return std::string(kResultKindNames[static_cast<size_t>(ending)]); }

struct Operation {
  int64_t client = 0;
  Micros start{0};
  Micros end{0};
  Model model = Model::kValues;
  Verb verb = Verb::kGet;
  ResultKind ending = ResultKind::kOk;
  bool is_final = false;  // a read of a cluster at rest
  bool retried = false;   // so a put may have made two versions (P8)
  bool shipped = false;   // another site has confirmed all writes that were acknowledged by `end`
  std::string key;
  std::string value;
  std::vector<std::string> values;  // that a read or a pop has shown, or that a write replaces; two accounts
  std::optional<int64_t> number;    // added to a counter, or read; the token of a lock; of a transfer
  Micros duration{0};               // the TTL of a write; how long after `end` the client relied on a lock
  std::string note;                 // for people: the node, the error
  uint64_t line = 0;                // of the file

  bool ok() const { return ending == ResultKind::kOk; }
  bool served() const { return ok() || ending == ResultKind::kDeclined; }
  bool may_apply() const { return ok() || ending == ResultKind::kUnknown; }
  bool reads() const { return verb == Verb::kGet || verb == Verb::kSee; }
  bool shows_values() const { return (reads() || verb == Verb::kPop) && model != Model::kCounter; }
};

inline constexpr size_t kBankAccountsMax = 16;

// The lower one comes first.
using AccountPair = std::pair<size_t, size_t>;
// Nothing unless it is a transfer between two different accounts.
std::optional<AccountPair> AccountsOf(const Operation& operation);

struct FaultSpan {
  std::string text;
  Micros start{0};
  Micros end{0};
  Micros clock_jump{0};  // by which a server's clock was wrong meanwhile
};

// The site that took all writes until `time` was lost then. Later operations go to a site that has survived.
struct SiteLoss {
  std::string site;
  Micros time{0};
  Micros recovery_point{0};  // as the survivor has told it
};

// A finding of the recording program, beyond the operations. No checker can confirm it.
struct Observation {
  std::string claim;
  bool holds = true;
  std::string detail;
  bool too_slow = false;  // the machine was so before any fault, which may be why the claim doesn't hold
};

// Of one server process.
struct UsageSample {
  std::string node;
  Micros time{0};
  int64_t memory_bytes = 0;
  int64_t descriptors = 0;
  int64_t disk_bytes = 0;  // of its data directory; 0: not known
};

using Settings = std::vector<std::pair<std::string, std::string>>;

struct History {
  std::string title;
  Settings settings;
  std::deque<Operation> operations;
  std::vector<FaultSpan> faults;
  std::vector<Observation> observations;
  std::vector<UsageSample> usage;
  std::optional<SiteLoss> site_loss;
  Micros origin{0};  // the first start of an operation
};

// For people: `put "b" in place of "a": ok`. Long texts and lists are cut, but nothing is escaped.
std::string Describe(const Operation& operation);
std::string Quote(std::string_view text);

}  // namespace henge::chaos
