// The plain values of a history: what clients sent and saw, and the faults around them. docs/reference/histories.md
// describes the file format.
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

// A duration or an instant. All instants of a history come from one clock, whose origin is arbitrary.
using Micros = std::chrono::microseconds;

inline double InSeconds(Micros time) { return std::chrono::duration<double>(time).count(); }

// The kind of data in a key, which selects the guarantees that the checker tests for it.
enum class Model : uint8_t {
  kValues,
  kCounter,
  kSet,
  kQueue,
  kRegister,
  kLock,
  kWatch,
  kCache,
  kBank,
  kSession,
  kShop
};
inline constexpr std::array<std::string_view, 11> kModelNames = {
    "values", "counter", "set", "queue", "register", "lock", "watch", "cache", "bank", "session", "shop"};

enum class Verb : uint8_t { kGet, kPut, kDelete, kTouch, kAdd, kRemove, kPush, kPop, kCas, kAcquire, kSee, kTransfer };
inline constexpr std::array<std::string_view, 12> kVerbNames = {"get",  "put", "delete", "touch",   "add", "remove",
                                                                "push", "pop", "cas",    "acquire", "see", "transfer"};

// The outcome of an operation. kDeclined means served without effect, like a compare-and-set that finds another value.
// kFailed means an error that surely had no effect. kUnknown means that the operation may take effect at any time after
// its start, or never.
enum class Ending : uint8_t { kOk, kDeclined, kFailed, kUnknown };
inline constexpr std::array<std::string_view, 4> kEndingNames = {"ok", "declined", "failed", "unknown"};

inline std::string NameOf(Model model) { return std::string(kModelNames[static_cast<size_t>(model)]); }
inline std::string NameOf(Verb verb) { return std::string(kVerbNames[static_cast<size_t>(verb)]); }
inline std::string NameOf(Ending ending) { return std::string(kEndingNames[static_cast<size_t>(ending)]); }

struct Operation {
  int64_t client = 0;
  Micros start{0};
  Micros end{0};
  Model model = Model::kValues;
  Verb verb = Verb::kGet;
  Ending ending = Ending::kOk;
  // True for a final read: one made after all writes have ended and the replicas have converged.
  bool is_final = false;
  bool retried = false;  // True if the client retried. A retried put may have made two versions (P8).
  bool shipped = false;  // True if another site confirmed all writes that were acknowledged by `end`.
  std::string key;
  std::string value;
  // For a read or a pop, the values that it returned. For a write, the values that it replaces. For a transfer, its two
  // accounts.
  std::vector<std::string> values;
  // The amount added to or read from a counter, the token of a lock, or the number of a transfer or of a shop's
  // transaction.
  std::optional<int64_t> number;
  Micros duration{0};  // The TTL of a write, or how long after `end` the client relied on a lock.
  std::string note;    // Text for people, such as the node and the error.
  uint64_t line = 0;   // The operation's line in the history file.

  bool ok() const { return ending == Ending::kOk; }
  bool served() const { return ok() || ending == Ending::kDeclined; }
  bool may_apply() const { return ok() || ending == Ending::kUnknown; }
  bool reads() const { return verb == Verb::kGet || verb == Verb::kSee; }
  bool shows_values() const { return (reads() || verb == Verb::kPop) && model != Model::kCounter; }
};

inline constexpr size_t kBankAccountsMax = 16;

// Two account numbers, the lower one first.
using AccountPair = std::pair<size_t, size_t>;
// Returns the accounts of a transfer between two different accounts, and nullopt for any other operation.
std::optional<AccountPair> AccountsOf(const Operation& operation);

struct FaultSpan {
  std::string text;
  Micros start{0};
  Micros end{0};
  Micros clock_jump{0};  // How far a server's clock was wrong during the fault.
};

// The loss, at `time`, of the site that took all writes until then. Later operations go to a surviving site.
struct SiteLoss {
  std::string site;
  Micros time{0};
  Micros recovery_point{0};  // The time up to which the surviving site reported having all writes of the lost site.
};

// A pass-or-fail finding that the recording program made itself. The checkers can't confirm it from the operations.
struct Observation {
  std::string claim;
  bool holds = true;
  std::string detail;
  // True if the machine was too slow even before any fault, which may be why the observation failed.
  bool too_slow = false;
};

// One sample of the resources that a server process uses.
struct UsageSample {
  std::string node;
  Micros time{0};
  int64_t memory_bytes = 0;
  int64_t descriptors = 0;
  int64_t disk_bytes = 0;  // The size of the node's data directory, or 0 if unknown.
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
  Micros origin{0};  // The earliest start time of an operation.
};

// Describes an operation for people, as in `put "b" in place of "a": ok`. Truncates long texts and lists, but escapes
// nothing.
std::string Describe(const Operation& operation);
std::string Quote(std::string_view text);

}  // namespace henge::chaos
