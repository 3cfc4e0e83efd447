#include "tools/chaos/drills/operator_tasks.h"

#include <algorithm>
#include <future>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "henge/admin.h"
#include "tools/chaos/cluster/topology_orders.h"

namespace henge::chaos {
namespace {

// The operator uses low database numbers, because the workloads take the highest.
constexpr int kLedgerDatabase = 1;
constexpr int kRestoredDatabase = 2;
constexpr int kConvertedDatabase = 3;
constexpr int kFlushedDatabase = 4;
constexpr char kLedgerBucket[] = "chaos-ledger";

constexpr int kLedgerAccounts = 400;
constexpr int64_t kLedgerBalance = 1000;
// More keys than FLUSHDB deletes one by one, so that the task tests the flush of a large database.
constexpr int kFlushedKeys = 2100;
constexpr uint32_t kUsualWeight = 100;
constexpr uint32_t kRaisedWeight = 106;

constexpr std::chrono::minutes kOperatorStepTimeMax{10};
constexpr std::chrono::seconds kOperatorTimeout{2};
constexpr std::chrono::seconds kLargeCallTimeout{20};
constexpr std::chrono::milliseconds kOperatorRetryPause{500};

// Returns `command` followed by `keys` numbered keys. If `value` is not empty, it follows each key.
std::vector<std::string> OnNumberedKeys(const char* command, const std::string& prefix, int keys,
                                        const std::string& value = "") {
  std::vector<std::string> words = {command};
  for (int key = 0; key < keys; ++key) {
    words.push_back(absl::StrCat(prefix, key));
    if (!value.empty()) words.push_back(value);
  }
  return words;
}

std::vector<std::string> OpeningOfAccounts() {
  return OnNumberedKeys("MSET", "account", kLedgerAccounts, absl::StrCat(kLedgerBalance));
}

absl::StatusOr<RespValue> WithoutErrorReply(absl::StatusOr<RespValue> reply) {
  if (reply.ok() && reply->kind == RespValue::Kind::kError) return absl::UnavailableError(reply->text);
  return reply;
}

}  // namespace

std::string Operator::NewName() { return absl::StrCat("chaos-", name_, "-", ++names_); }

int Operator::NextNode() {
  const Nodes nodes = cluster_.members();
  HENGE_CHECK(!nodes.empty());
  return nodes[++calls_ % nodes.size()];
}

absl::Status Operator::Insist(const std::function<absl::Status()>& attempt) {
  for (const TimeLimit limit = std::chrono::steady_clock::now() + kOperatorStepTimeMax;;) {
    absl::Status status = attempt();
    if (status.ok() || std::chrono::steady_clock::now() >= limit || cluster_.sandbox().removed()) return status;
    std::this_thread::sleep_for(kOperatorRetryPause);
  }
}

absl::Status Operator::RunHenge(const Words& arguments) {
  Words line = {henge_};
  line.insert(line.end(), arguments.begin(), arguments.end());
  line.push_back("--endpoint=" + cluster_.ClientAddress(NextNode()));
  if (const TlsOptions& tls = cluster_.tls(); !tls.ca.empty()) {
    line.insert(line.end(), {"--tls-ca=" + tls.ca, "--tls-cert=" + tls.certificate, "--tls-key=" + tls.key});
  }
  return cluster_.sandbox().RunTask(name_, std::move(line), kOperatorStepTimeMax);
}

absl::Status Operator::CreateDatabase(const std::string& bucket, int database) {
  const AdminOptions admin(kOperatorTimeout, cluster_.tls());
  BucketOptions options{.name = bucket, .kind = "typed"};
  options.mode = "strict";
  options.redis_db = database;
  for (const std::string& node : cluster_.ClientAddresses()) {
    HENGE_RETURN_IF_ERROR(Insist([&]() -> absl::Status {
      HENGE_ASSIGN_OR_RETURN(const std::vector<BucketView> known, ListBuckets(node, admin));
      if (std::ranges::count(known, bucket, &BucketView::name) > 0) return absl::OkStatus();
      if (const auto created = CreateBucket(node, options, admin); !created.ok()) return created.status();
      return absl::UnavailableError(absl::StrCat(node, " doesn't know the bucket ", bucket));
    }));
  }
  return absl::OkStatus();
}

absl::Status Operator::DropDatabase(const std::string& bucket) {
  return Insist([&] {
    const absl::Status dropped =
        DropBucket(cluster_.ClientAddress(NextNode()), bucket, {kOperatorTimeout, cluster_.tls()}).status();
    return absl::IsNotFound(dropped) ? absl::OkStatus() : dropped;
  });
}

absl::StatusOr<RespConnection> Operator::Connect(int database) {
  HENGE_ASSIGN_OR_RETURN(RespConnection connection,
                         RespConnection::Open(cluster_.RespPort(NextNode()), kOperatorTimeout));
  HENGE_RETURN_IF_ERROR(
      WithoutErrorReply(connection.Call({"SELECT", absl::StrCat(database)}, kOperatorTimeout)).status());
  return connection;
}

absl::StatusOr<RespValue> Operator::Call(int database, const Words& words, std::chrono::seconds timeout) {
  HENGE_ASSIGN_OR_RETURN(RespConnection connection, Connect(database));
  return WithoutErrorReply(connection.Call(words, timeout));
}

absl::StatusOr<RespValue> Operator::CallUntilAnswered(int database, const Words& words) {
  absl::StatusOr<RespValue> reply;
  HENGE_RETURN_IF_ERROR(Insist([&] {
    reply = Call(database, words, kLargeCallTimeout);
    return reply.status();
  }));
  return reply;
}

absl::Status Operator::CheckAccounts(int database, const std::string& after) {
  HENGE_ASSIGN_OR_RETURN(const RespValue accounts,
                         CallUntilAnswered(database, OnNumberedKeys("MGET", "account", kLedgerAccounts)));
  int64_t surplus = 0;
  int absent = kLedgerAccounts;
  for (const RespValue& account : accounts.elements) {
    int64_t balance = 0;
    if (!absl::SimpleAtoi(account.text, &balance)) continue;
    --absent;
    surplus += balance - kLedgerBalance;
  }
  if (absent == 0 && surplus == 0) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("after ", after, ", ", absent,
                                          " accounts are absent, and the sum of the others is off by ", surplus));
}

absl::Status Operator::CreateLastingBuckets() {
  HENGE_RETURN_IF_ERROR(CreateDatabase("chaos-scratch", kFlushedDatabase));
  HENGE_RETURN_IF_ERROR(CreateDatabase(kLedgerBucket, kLedgerDatabase));
  return CallUntilAnswered(kLedgerDatabase, OpeningOfAccounts()).status();
}

// Each transfer shares an account with the next transfer. So a backup that misses one transfer but has the next one
// holds half of the missed transfer, and its balances have a wrong sum.
void Operator::Transfer() {
  const Words words = {"EVAL", "redis.call('decr', KEYS[1]) redis.call('incr', KEYS[2])", "2",
                       absl::StrCat("account", calls_ % kLedgerAccounts),
                       absl::StrCat("account", (calls_ + 1) % kLedgerAccounts)};
  // discarded: the sum of the balances is the same whether or not the transfer has run.
  Call(kLedgerDatabase, words, kOperatorTimeout).IgnoreError();
}

absl::Status Operator::Flush() {
  // An unanswered MSET may still run after the FLUSHDB, and its keys would seem to have survived the flush. So each
  // attempt writes its own keys, and only those of the answered attempt are checked.
  std::string prefix;
  HENGE_RETURN_IF_ERROR(Insist([&] {
    prefix = NewName() + ":";
    return Call(kFlushedDatabase, OnNumberedKeys("MSET", prefix, kFlushedKeys, "value"), kLargeCallTimeout).status();
  }));
  HENGE_RETURN_IF_ERROR(CallUntilAnswered(kFlushedDatabase, {"FLUSHDB"}).status());
  HENGE_ASSIGN_OR_RETURN(const RespValue left,
                         CallUntilAnswered(kFlushedDatabase, OnNumberedKeys("EXISTS", prefix, kFlushedKeys)));
  return left.integer == 0 ? absl::OkStatus()
                           : absl::DataLossError(absl::StrCat(left.integer, " keys have outlasted a flush"));
}

absl::Status Operator::Convert() {
  const std::string bucket = NewName();
  HENGE_RETURN_IF_ERROR(CreateDatabase(bucket, kConvertedDatabase));
  HENGE_RETURN_IF_ERROR(CallUntilAnswered(kConvertedDatabase, OpeningOfAccounts()).status());
  // A reader blocks in XREAD during the conversion. A fault may break its connection, but otherwise it must receive the
  // stream entry that is added afterwards.
  absl::StatusOr<RespConnection> reader = Connect(kConvertedDatabase);
  std::future<bool> missed = std::async(std::launch::async, [&reader] {
    if (!reader.ok()) return false;
    const std::string block = absl::StrCat(std::chrono::milliseconds(kOperatorStepTimeMax).count());
    const auto read = reader->Call({"XREAD", "BLOCK", block, "STREAMS", "news", "0"}, 2 * kOperatorStepTimeMax);
    return read.ok() && read->kind == RespValue::Kind::kNull;
  });
  absl::Status status = Insist([&]() -> absl::Status {
    HENGE_ASSIGN_OR_RETURN(const std::vector<BucketView> known,
                           ListBuckets(cluster_.ClientAddress(NextNode()), {kOperatorTimeout, cluster_.tls()}));
    const auto found = std::ranges::find(known, bucket, &BucketView::name);
    return found != known.end() && found->placement == "spread"
               ? absl::OkStatus()
               : RunHenge({"bucket", "convert", bucket, "--placement=spread"});
  });
  if (status.ok()) status = CheckAccounts(kConvertedDatabase, "the conversion of " + bucket);
  status.Update(CallUntilAnswered(kConvertedDatabase, {"XADD", "news", "*", "field", "value"}).status());
  if (missed.get()) status.Update(absl::DataLossError("a blocked reader of " + bucket + " has missed its entry"));
  return status.ok() ? DropDatabase(bucket) : status;
}

absl::Status Operator::BackUpAndRestore() {
  const std::string bucket = NewName();
  HENGE_RETURN_IF_ERROR(CreateDatabase(bucket, kRestoredDatabase));
  std::string backup;
  HENGE_RETURN_IF_ERROR(Insist([&] {
    backup = NewName();
    absl::Status taken = RunHenge({"backup", "create", backup});
    // discarded: the failed attempt may have left no backup to delete.
    if (!taken.ok()) RunHenge({"backup", "delete", backup, "--yes"}).IgnoreError();
    return taken;
  }));
  // A failed restore leaves some records behind, so the next attempt gets a new bucket.
  std::string into = bucket;
  const auto restore = [&] {
    absl::Status restored = RunHenge({"backup", "restore", backup, absl::StrCat("--into=", kLedgerBucket, "=", into)});
    if (restored.ok()) return restored;
    HENGE_RETURN_IF_ERROR(DropDatabase(std::exchange(into, NewName())));
    HENGE_RETURN_IF_ERROR(CreateDatabase(into, kRestoredDatabase));
    return restored;
  };
  HENGE_RETURN_IF_ERROR(Insist(restore));
  HENGE_RETURN_IF_ERROR(CheckAccounts(kRestoredDatabase, "the restore of " + backup));
  // discarded: the deletion only saves disk space until the clean-up.
  RunHenge({"backup", "delete", backup, "--yes"}).IgnoreError();
  return DropDatabase(into);
}

absl::Status Operator::Move() {
  const TopologyOrder order{.action = TopologyOrder::Action::kSet,
                            .name = NodeName(0),
                            .weight = ++names_ % 2 == 0 ? kUsualWeight : kRaisedWeight};
  AskedNode node;
  HENGE_RETURN_IF_ERROR(Insist([&]() -> absl::Status {
    node = {cluster_.ClientAddress(NextNode()), cluster_.tls()};
    return ChangeTopology(node.endpoint, order, {kOperatorTimeout, node.tls}).status();
  }));
  HENGE_RETURN_IF_ERROR(Insist([&]() -> absl::Status {
    HENGE_ASSIGN_OR_RETURN(const PlanView plan, GetPlan(node.endpoint, {kOperatorTimeout, node.tls}));
    return plan.copies == 0 || plan.planned + plan.copying + plan.ending > 0 ? absl::OkStatus() : OrderPlan(node);
  }));
  return AwaitMoved(node, cluster_.members().size(), std::chrono::steady_clock::now() + kOperatorStepTimeMax);
}

absl::Status Operator::WriteLargeValue() {
  const std::string key = NewName();
  std::string value = key;
  value.resize(kTypedValueBytesMax, 'v');
  HENGE_RETURN_IF_ERROR(CallUntilAnswered(kLedgerDatabase, {"SET", key, value}).status());
  HENGE_ASSIGN_OR_RETURN(const RespValue read, CallUntilAnswered(kLedgerDatabase, {"GET", key}));
  if (read.text != value) return absl::DataLossError("the large value " + key + " is lost");
  return CallUntilAnswered(kLedgerDatabase, {"DEL", key}).status();
}

}  // namespace henge::chaos
