// The C++ client of a Henge cluster.
//
//   auto client = henge::Client::Connect("127.0.0.1:7400");
//   if (!client.ok()) ...
//   client->Put("greeting", "hello");           // replaces what the key holds
//   auto read = client->Get("greeting");        // read->values, read->context
//   client->Touch("session:5", {.ttl = std::chrono::minutes(30)});
//   client->Update("cart:17", [](const henge::ReadResult& now) { return henge::Change::Write(AddItem(now)); });
//   for (const henge::ScanItem& item : client->ScanAll()) ...
//
// A Client is a cheap handle to a shared set of connections, safe for use from many threads. It learns the ring from
// any node and follows its changes. Each request goes straight to an owner of its key, over one pipelined stream per
// node. The client retries what is safe to retry, within the call's deadline. It throws no exceptions.
//
// henge/range.h lists, counts and deletes the keys under a hash tag, and henge/transact.h changes several keys at once.
// henge/typed.h turns values into a program's types. henge/lock.h has locks and elections, henge/watch.h has watches,
// and henge/redis.h has the commands of Redis.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/tls.h"

namespace henge {
namespace sdk {
struct ClientParts;
}

// The inline namespace is the version of the ABI: callers write henge::Client, the linker sees henge::v0::Client.
inline namespace v0 {

using Millis = std::chrono::milliseconds;

// How many replicas must take part in one request.
struct Quorum {
  static Quorum Default() { return {}; }
  static Quorum One() { return {1, false}; }
  static Quorum Of(uint32_t replicas) { return {replicas, false}; }
  // Only owners of the key count, no fallbacks. A read answers only when N-R+1 owners hold its result durably.
  Quorum Strict() const { return {replicas, true}; }

  uint32_t replicas = 0;  // 0 = the bucket's default, which is a majority unless the bucket sets another
  bool strict = false;
};

// When a value expires; absent = never.
using Expiry = std::optional<std::chrono::system_clock::time_point>;
// How long a value lasts from `now` on; absent if it lasts forever, or if `now` is unknown.
inline std::optional<Millis> TimeLeft(const Expiry& expiry, const Expiry& now) {
  if (!expiry.has_value() || !now.has_value()) return std::nullopt;
  return std::chrono::duration_cast<Millis>(*expiry - *now);
}

struct CallOptions {
  std::string bucket = "default";
  Quorum quorum;
  std::optional<Millis> timeout;  // total, retries included; absent = ClientOptions::timeout
  // For puts and touches: expire so long after the write, by the cluster's clock; 0 = never, which only puts may say.
  // Prefer it to expires_at, which this machine's clock decides. Without either the bucket's TTL holds.
  std::optional<Millis> ttl;
  Expiry expires_at;  // for puts and touches; OUT_OF_RANGE if that time has passed
  // For puts without a context: the value replaces nothing, and becomes a sibling of what is there.
  // Only for keys that are new, or whose concurrent values are wanted.
  bool blind = false;
  // For writes to a shared bucket: wait until so many other sites have the write, but not beyond the timeout. The write
  // is OK with fewer, too, since this site has it and goes on shipping it: compare Facts::sites.
  uint32_t sites = 0;
};

// The cluster's report on how it served one request.
struct Facts {
  uint64_t state_version = 0;
  uint32_t needed = 0;              // the quorum
  uint32_t answered = 0;            // reads: replicas that answered in time; replacing writes: owners seen
  uint32_t stale = 0;               // reads: of those, how many were behind
  uint32_t primaries = 0;           // writes: owners with a durable copy; reads: owners that answered
  uint32_t fallbacks = 0;           // writes: fallbacks with a durable copy; reads: fallbacks among those that answered
  uint32_t durable = 0;             // writes: nodes with a durable copy
  bool fallback_available = false;  // whether the cluster has members that could stand in
  uint32_t coordinator = 0;         // member id
  bool without_owner = false;       // no owner answered: the call saw what fallbacks hold, and others may exist
  int attempts = 1;                 // by this client
  bool linearizable = false;        // the bucket is
  bool typed = false;               // likewise
  uint32_t sites = 0;               // writes with CallOptions::sites: other sites with a durable copy
  bool partial = false;  // a sloppy call saw fewer than R owners: values that only the others hold appear later
  bool leased = false;   // conditional writes: a majority of the owners has let this write alone through
  // A page of a range, or a batch of gets, in a typed bucket: it shows one instant, with whole transactions and with
  // each write that was acknowledged before it began.
  bool snapshot = false;
};

// The result of a read. `values` has one entry per live sibling, the newest first: none if the key is absent or
// deleted, several if writers were concurrent. Pass `context` to the write that replaces them, even if there is no
// value.
struct ReadResult {
  std::vector<std::string> values;
  std::string context;
  Facts facts;
  std::vector<Expiry> expiries;  // of each value; empty if none of them expires
  Expiry read_at;                // by the cluster's clock; absent if no value expires
  uint64_t version = 0;          // of the value, in a linearizable bucket: each write to the key makes a greater one

  Expiry expires_at(size_t value = 0) const { return value < expiries.size() ? expiries[value] : std::nullopt; }
  // How long the value lasts from the read on, whatever this machine's clock shows; absent = forever.
  std::optional<Millis> time_left(size_t value = 0) const { return TimeLeft(expires_at(value), read_at); }

  bool found() const { return !values.empty(); }
  bool has_conflict() const { return values.size() > 1; }
};

// Whether a mutation has taken effect, as far as it is known.
enum class Outcome { kApplied, kNotApplied, kUnknown };

struct WriteResult {
  absl::Status status;
  Outcome outcome = Outcome::kUnknown;
  std::string context;  // for the next write: it covers this one, and no value that the writer has not seen
  uint32_t siblings = 0;
  Facts facts;  // of a write that failed: how far the last node came that tried it
  // No owner of the key was in reach. So the value replaced only what fallbacks hold, and may get siblings.
  bool blind = false;
  // In a linearizable bucket: the version of this write. After ABORTED that of `present`, and 0 if there is none.
  uint64_t version = 0;
  std::optional<std::string> present = {};  // after ABORTED in a linearizable bucket: the value that the key has
  int64_t number = 0;                       // of an increment: the new value

  bool ok() const { return status.ok(); }
};

// The condition of a write. Unchanged(), and Absent() for a put, are for all kinds of bucket. Versioned ones serve no
// other.
struct WriteCondition {
  static WriteCondition Absent() { return {}; }
  // From a read or a write of the key. A key without a value has version 0.
  static WriteCondition Version(uint64_t version) { return {version, std::nullopt}; }
  static WriteCondition Value(std::string value) { return {0, std::move(value)}; }
  // Nobody has written the key since the read or write that returned `context`. The key may have had no value then.
  static WriteCondition Unchanged(std::string context) { return {0, std::nullopt, std::move(context)}; }

  uint64_t version = 0;
  std::optional<std::string> value;
  std::optional<std::string> context = {};
};

// The decision of an Update function. The new value expires when the old one would have, unless the change or
// CallOptions::expires_at says otherwise. A touch between the read and the write doesn't count.
struct Change {
  static Change Write(std::string value) { return {Kind::kWrite, std::move(value), {}}; }
  static Change Write(std::string value, Expiry expires_at) {
    return {Kind::kWrite, std::move(value), std::make_optional(expires_at)};
  }
  static Change Delete() { return {Kind::kDelete, {}, {}}; }
  static Change Nothing() { return {Kind::kNothing, {}, {}}; }
  // As Nothing(), and the update fails with `why`.
  static Change Fail(absl::Status why) { return {Kind::kNothing, {}, {}, std::move(why)}; }

  enum class Kind { kWrite, kDelete, kNothing } kind = Kind::kNothing;
  std::string value;
  std::optional<Expiry> expires_at;
  absl::Status failure = {};
};
using UpdateFunction = std::function<Change(const ReadResult&)>;

// Turns several concurrent versions into one; called by Update with at least two values. The result must hold each
// change that is in any of them, and hold it once: a union does that, a sum does not.
using Resolver = std::function<absl::StatusOr<std::string>(const std::vector<std::string>& values)>;

// A call is tried again until its deadline, as long as that may help.
struct RetryPolicy {
  Millis backoff_base{25};
  Millis backoff_max{1000};
  // If no call to a node has succeeded for this long, the calls that wait for it are retried on other nodes. New calls
  // avoid it too, but for a few that test whether it is back. 0 = calls wait until their deadline.
  // After a lost connection, a touch and a last-writer-wins write with a context wait as long before they go to another
  // node. The first one may still make them, and would undo later writes. If they have no such time, they fail. A put
  // or a delete without a context waits only for a few of the node's usual answers.
  Millis patience{500};
  // All calls of a client share these tokens, which keep retries from feeding an overload. A retry takes retry_cost, if
  // the failed attempt made the cluster work, and waits if there are too few. Successes and time give them back.
  int quota_tokens = 500;
  int retry_cost = 14;
  // A call ends after so many attempts, even if it has time left. 0 = only the deadline ends it. Each step of an
  // Update counts by itself.
  int attempts_max = 0;
};

enum class LogLevel : uint8_t { kInfo, kWarning };
// Gets lines about lost nodes, ended watches and lost locks. They name no key and no value. It runs on the client's IO
// threads, and must not block.
using LogFunction = std::function<void(LogLevel level, std::string_view line)>;

// The views are valid only while the hook runs.
struct CallInfo {
  std::string_view operation;  // such as "get" or "update"; docs/reference/sdks/README.md lists all
  std::string_view bucket;
};
// A hook runs on the caller's thread as a call begins. The function that it returns may be null. Otherwise it runs
// after the call's last retry and before the caller has the result, mostly on an IO thread. It must not block.
using CallEnd = std::function<void(const absl::Status& status)>;
using CallHook = std::function<CallEnd(const CallInfo& call)>;

struct ClientOptions {
  TlsOptions tls;
  // A file with the token by which the nodes know this client, if it has no certificate. It is read again for each new
  // connection. While it can't be read, the last token counts. Only the file's owner and group may read it.
  std::string token_file;
  Millis timeout{5000};
  Millis connect_timeout{3000};
  RetryPolicy retry;
  // Calls at once, and bytes of their keys, values and contexts. A thread that starts more waits until some have ended,
  // also in the asynchronous forms. Completion functions never wait: their calls may go as far again beyond the bounds.
  size_t in_flight_max = 65536;
  size_t in_flight_bytes_max = size_t{256} << 20;
  int io_threads = 1;
  // Talk only to the endpoints, which forward requests for other owners' keys. For a look at one node, not for speed.
  bool endpoints_only = false;
  // As AdminOptions::cluster. 0 = the cluster that answers first; the client then stays with that one.
  uint64_t cluster = 0;
  TokenFunction token = {};  // in place of `token_file`
  // Connect() returns at once, even while the cluster is down. Each call waits for a connection within its timeout.
  bool lazy = false;
  LogFunction log = {};
  CallHook hook = {};
};

struct PutItem {
  std::string key;
  std::string value;
  std::string context;  // as for Client::Put
};

struct ScanItem {
  std::string key;
  std::vector<std::string> values;
  std::string context;
  std::vector<Expiry> expiries;  // of each value; empty if none of them expires
  Expiry read_at;                // by the cluster's clock; absent if no value of the page expires
  uint64_t version = 0;          // in a linearizable bucket
  // In a typed bucket: "string", "hash", "set", "zset", "list" or "stream". Only a string has a value. The key expires
  // at expires_at().
  std::string type = {};
  std::vector<std::pair<std::string, std::string>> fields = {};  // of a hash: all, or none
  // The item has none of the collection's members: read them with Redis commands, which may find that none is left. Set
  // for a hash of over 3 MiB, and for all other collections. Also set for a string of over 3 MiB, which has no value.
  bool members_omitted = false;
  // The item is from a range with RangeOptions::keys_only. The key has a value, but all other fields are empty.
  bool key_only = false;

  // As in ReadResult.
  Expiry expires_at(size_t value = 0) const { return value < expiries.size() ? expiries[value] : std::nullopt; }
  std::optional<Millis> time_left(size_t value = 0) const { return TimeLeft(expires_at(value), read_at); }
};
struct ScanPage {
  std::vector<ScanItem> items;
  std::string cursor;  // start of the next page; stays valid, also in another process
  bool done = false;
  double progress = 0;  // 0..1, the share of the ring that has been scanned
};
struct ScanOptions {
  std::string bucket = "default";
  std::string prefix;
  uint32_t page_bytes = 1 << 20;
  uint32_t replicas = 0;  // how many owners of each key must answer; 0 = the bucket's R
  std::optional<Millis> timeout;
  bool strict = false;  // as for a strict read; a strict bucket is always scanned so
  // A parallel scan reads only this part, counted from 0, of so many. Each part has its own cursor, and each key is in
  // exactly one part. More than one part needs a cluster of release 0.6.
  uint32_t part = 0;
  uint32_t parts = 1;
};

class ScanRange;

struct NodeAddress {
  uint32_t member = 0;
  std::string name;
  std::string address;  // client port
  std::string zone;
};

class Client {
 public:
  // `endpoints`: host:port, or several separated by commas; any node will do. Waits up to connect_timeout for one that
  // answers. FAILED_PRECONDITION if they belong to different clusters.
  static absl::StatusOr<Client> Connect(std::string_view endpoints, ClientOptions options = {});

  Client(const Client&);
  Client& operator=(const Client&);
  Client(Client&&) noexcept;
  Client& operator=(Client&&) noexcept;
  // The end of the last copy cancels the calls in flight, and ends the client's threads.
  ~Client();

  // Closes all copies of the client. New calls, watches, waits for locks and blocked commands end with CANCELLED. Other
  // calls get up to `grace` to end. Then the locks are released, after their `on_lost`, and the connections closed.
  // FAILED_PRECONDITION on an IO thread.
  absl::Status Close(Millis grace = std::chrono::seconds(5));

  // A read of an absent key is OK with no values.
  absl::StatusOr<ReadResult> Get(std::string_view key, CallOptions options = {});
  // Replaces what `context` covers. Without a context it replaces what the key holds, which is all that a read would
  // show. If too few owners are in reach, a sloppy put is made all the same (Facts::partial). A put with a context
  // fails with FAILED_PRECONDITION if the key has too many other versions. In a linearizable bucket it is a
  // compare-and-set. A typed bucket ignores the context: use PutIf there.
  WriteResult Put(std::string_view key, std::string_view value, std::string_view context = {},
                  CallOptions options = {});
  // As Put. Without a context it needs an owner of the key: otherwise their values would come back.
  WriteResult Delete(std::string_view key, std::string_view context = {}, CallOptions options = {});

  // Gives the values of the key the expiry in `options`, or else the bucket's TTL from now on. They are not read or
  // written, so a touch never competes with a put. A put or a delete at the same time replaces them all the same, and
  // contexts stay good. Of several touches the last one decides. NOT_FOUND if the key has no value any more.
  WriteResult Touch(std::string_view key, CallOptions options = {});
  // As Touch: the values never expire.
  WriteResult Persist(std::string_view key, CallOptions options = {});

  // ABORTED if the condition doesn't hold; in a linearizable bucket WriteResult::present then shows the key. In a
  // versioned bucket the outcome is then kUnknown if an earlier attempt got no answer, since its version may turn up.
  // Each call takes effect at most once, however often the client retries it. In a sloppy bucket the condition is
  // checked against a majority of the owners while one is in reach (Facts::leased), and otherwise against those that
  // are.
  WriteResult PutIf(std::string_view key, std::string_view value, WriteCondition condition, CallOptions options = {});
  WriteResult DeleteIf(std::string_view key, WriteCondition condition, CallOptions options = {});
  // Adds to a value that is a decimal integer; see WriteResult::number. A key without a value counts as 0, and only
  // such a key gets the expiry of `options`. FAILED_PRECONDITION: the value is no such number. OUT_OF_RANGE: overflow.
  // Typed buckets serve it, too.
  WriteResult Increment(std::string_view key, int64_t delta = 1, CallOptions options = {});

  std::future<absl::StatusOr<ReadResult>> GetFuture(std::string_view key, CallOptions options = {});
  std::future<WriteResult> PutFuture(std::string_view key, std::string_view value, std::string_view context = {},
                                     CallOptions options = {});
  std::future<WriteResult> DeleteFuture(std::string_view key, std::string_view context = {}, CallOptions options = {});
  std::future<WriteResult> TouchFuture(std::string_view key, CallOptions options = {});
  std::future<WriteResult> PersistFuture(std::string_view key, CallOptions options = {});

  // As above; `done` runs once, on an IO thread of the client: it must not block, and may start new calls.
  void GetAsync(std::string_view key, CallOptions options, std::function<void(absl::StatusOr<ReadResult>)> done);
  void PutAsync(std::string_view key, std::string_view value, std::string_view context, CallOptions options,
                std::function<void(WriteResult)> done);
  void DeleteAsync(std::string_view key, std::string_view context, CallOptions options,
                   std::function<void(WriteResult)> done);
  void TouchAsync(std::string_view key, CallOptions options, std::function<void(WriteResult)> done);
  void PersistAsync(std::string_view key, CallOptions options, std::function<void(WriteResult)> done);
  void PutIfAsync(std::string_view key, std::string_view value, WriteCondition condition, CallOptions options,
                  std::function<void(WriteResult)> done);
  void DeleteIfAsync(std::string_view key, WriteCondition condition, CallOptions options,
                     std::function<void(WriteResult)> done);
  void IncrementAsync(std::string_view key, int64_t delta, CallOptions options, std::function<void(WriteResult)> done);

  // Each item has its own result, in the order of the arguments. All are under way at once. Of several puts of one key
  // without a context only the last is sent, and all of them get its result. With contexts, or if they are blind, they
  // may leave siblings. In a typed bucket, up to 1,000 gets read one instant (Facts::snapshot) if their keys have one
  // hash tag, or if the bucket is a together one.
  std::vector<absl::StatusOr<ReadResult>> BatchGet(const std::vector<std::string>& keys, CallOptions options = {});
  std::vector<WriteResult> BatchPut(std::vector<PutItem> items, CallOptions options = {});
  std::future<std::vector<absl::StatusOr<ReadResult>>> BatchGetFuture(std::vector<std::string> keys,
                                                                      CallOptions options = {});
  std::future<std::vector<WriteResult>> BatchPutFuture(std::vector<PutItem> items, CallOptions options = {});
  void BatchGetAsync(std::vector<std::string> keys, CallOptions options,
                     std::function<void(std::vector<absl::StatusOr<ReadResult>>)> done);
  void BatchPutAsync(std::vector<PutItem> items, CallOptions options,
                     std::function<void(std::vector<WriteResult>)> done);

  // Reads the key, calls `fn` and writes its decision, if the key has not changed meanwhile. Otherwise it starts again,
  // so `fn` may run several times. `resolver` first turns concurrent versions into one; without a resolver, `fn` sees
  // them all.
  //
  // How often a change that was acknowledged counts:
  // - In a linearizable bucket exactly once. In a typed one too, unless both sides of a split write the key.
  // - In a strict bucket exactly once, whatever fails. All writers of the key must use Update, with the
  //   default quorums or larger ones. The same holds for strict quorums, if all writers use them.
  // - In a sloppy bucket exactly once while a majority of the key's owners is in reach (Facts::leased). Clients that
  //   are served by different sides of a failure write siblings. Each change is in one of them, and `resolver` has to
  //   keep them all. Without a resolver, a change is lost if `fn` ignores the value that it is in. After such a
  //   failure, `fn` may also get a value that has its change already. So make changes that count once even if they are
  //   made twice: add an item with an id of its own, not 1 to a sum.
  //
  // With Outcome::kUnknown the change is there once or not at all.
  WriteResult Update(std::string_view key, UpdateFunction fn, Resolver resolver = nullptr, CallOptions options = {});
  // `fn` and `resolver` run on an IO thread of the client: they must not block.
  std::future<WriteResult> UpdateFuture(std::string_view key, UpdateFunction fn, Resolver resolver = nullptr,
                                        CallOptions options = {});
  void UpdateAsync(std::string_view key, UpdateFunction fn, Resolver resolver, CallOptions options,
                   std::function<void(WriteResult)> done);

  // All live records of a bucket, in ring order.
  ScanRange ScanAll(ScanOptions options = {});
  // One page of them, after `cursor` ("" = from the start).
  absl::StatusOr<ScanPage> Scan(std::string_view cursor, ScanOptions options = {});
  std::future<absl::StatusOr<ScanPage>> ScanFuture(std::string_view cursor, ScanOptions options = {});
  void ScanAsync(std::string_view cursor, ScanOptions options, std::function<void(absl::StatusOr<ScanPage>)> done);

  // The members in the newest cluster state that this client knows. A lazy client knows none at first.
  std::vector<NodeAddress> Nodes() const;
  uint64_t state_version() const;
  uint64_t cluster_id() const;
  // The owners of `key` in a versioned or linearizable bucket, in preference order.
  std::vector<NodeAddress> Owners(std::string_view key) const;

 private:
  friend struct sdk::ClientParts;
  class Impl;
  explicit Client(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

// The records of a scan, fetched page by page while a loop runs over them. It can be run over once.
//
//   henge::ScanRange carts = client->ScanAll({.prefix = "cart:"});
//   for (const henge::ScanItem& item : carts) ...
//   if (!carts.status().ok()) ...                 // the loop ended early; carts.cursor() says where to go on
//
// Keys that are written or deleted meanwhile may be missing or not. Not thread-safe.
class ScanRange {
 public:
  class Iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = ScanItem;
    using difference_type = std::ptrdiff_t;
    using pointer = ScanItem*;
    using reference = ScanItem&;

    ScanItem& operator*() const { return range_->page_.items[range_->next_]; }
    ScanItem* operator->() const { return &**this; }
    Iterator& operator++() {
      ++range_->next_;
      range_->Load();
      return *this;
    }
    void operator++(int) { ++*this; }
    // Two iterators are equal if both are at the end, or neither is.
    bool operator==(const Iterator& other) const { return AtEnd() == other.AtEnd(); }

   private:
    friend class ScanRange;
    explicit Iterator(ScanRange* range) : range_(range) {}
    bool AtEnd() const { return range_ == nullptr || range_->next_ == range_->page_.items.size(); }
    ScanRange* range_;
  };

  // Starts at `cursor`, which may come from an earlier range.
  ScanRange(Client client, ScanOptions options, std::string cursor = "");

  Iterator begin();
  Iterator end() { return Iterator(nullptr); }

  // After the loop: OK if it has seen all records.
  const absl::Status& status() const { return status_; }
  // Where the present page begins. A later scan from here repeats that page.
  const std::string& cursor() const { return cursor_; }

 private:
  // Fetches pages until there is a record, or none is left.
  void Load();

  Client client_;
  ScanOptions options_;
  std::string cursor_;
  ScanPage page_;
  size_t next_ = 0;
  absl::Status status_;
};

// Built-in resolvers.
Resolver ResolveByLongest();       // the longest value, ties by bytes
Resolver ResolveByMax();           // the greatest value by bytes
Resolver ResolveByUnionOfLines();  // lines of all, sorted, each once
Resolver ResolveByFailing();       // ABORTED: the caller wants to see conflicts

// gRPC, which carries the requests, has a log of its own on standard error. It says little that the errors of a client
// don't say. This drops its lines in the whole process, unless the variable GRPC_VERBOSITY is set. Call it before the
// first client. The SDK itself never does. From 1.65 on gRPC uses Abseil's log, so this drops all lines of that.
void SilenceGrpcLog();

}  // namespace v0
}  // namespace henge
