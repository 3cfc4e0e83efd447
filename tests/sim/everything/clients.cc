// The non-blocking clients of the simulator's profile `everything`. They transfer money between accounts, write keys of
// their own, send pipelines and write large values.
#include "absl/strings/numbers.h"
#include "tests/sim/everything/actors.h"

namespace henge::sim {
namespace {

constexpr int kBankAccounts = 10;
constexpr int64_t kOpeningBalance = 1000;
// The number of items that each pipeline appends to a list. It is high enough that the list soon spans several records.
constexpr int kGrowthOfPipeline = 20;
// How long after its client has given up a forwarded write may still begin to run (T8).
constexpr Duration kAttemptLifeMax = std::chrono::seconds(5);
constexpr Duration kVersionedTimeout = std::chrono::seconds(5);

int64_t NumberIn(const RespValue& value) {
  int64_t number = 0;
  return absl::SimpleAtoi(value.text, &number) ? number : 0;
}

Task<void> Think(Stage* stage, int mean_ms) {
  return stage->Sleep(stage->random.Exponential(std::chrono::milliseconds(mean_ms)));
}

// Returns `command` followed by all account keys with the hash tag `tag`. The last account gets no transfers, so a
// replica can get it only when existing data is copied. That account thus reveals an incomplete copy.
std::string OnAllAccounts(const char* command, const std::string& tag, const std::string& suffix = "") {
  std::string words = command;
  for (int account = 0; account <= kBankAccounts; ++account)
    absl::StrAppend(&words, " ", tag, "account", account, suffix);
  return words;
}

void CheckBank(Stage* stage, const std::string& name, const RespValue& accounts) {
  int64_t sum = 0;
  for (const RespValue& account : accounts.elements) {
    if (account.kind == RespValue::Kind::kNull) return stage->Report("I31", "an account of " + name + " is absent");
    sum += NumberIn(account) - kOpeningBalance;
  }
  if (sum != 0) stage->Report("I36", absl::StrCat("the sum of ", name, " is off by ", sum));
}

// Runs transfers and audits. Some transfers use increments, and others write a value computed under WATCH.
Task<void> UseBank(Stage* stage, std::string bucket) {
  PortClient client{std::move(bucket), stage->AnyNode()};
  while (stage->clients_work()) {
    co_await Think(stage, stage->result.meetings.IsUnderWay(Happening::kBadLink) ? 10 : 30);
    const std::string tag = stage->random.OneIn(2) ? stage->tags.back() : stage->AnyTag();
    const std::string from = absl::StrCat(tag, "account", stage->random.Below(kBankAccounts));
    const std::string credit = absl::StrCat(";incrby ", tag, "account", stage->random.Below(kBankAccounts), " 7");
    const uint64_t dice = stage->random.Below(8);
    std::string commands = absl::StrCat("decrby ", from, " 7", credit);
    if (dice == 0) commands = absl::StrCat("watch ", from, ";get ", from);
    if (dice > 5) commands = OnAllAccounts("mget", tag);
    const Stage::Reply reply = co_await stage->Call(&client, commands);
    if (reply.has_value() && dice > 5) CheckBank(stage, client.bucket + tag, *reply);
    if (!reply.has_value() || dice != 0) continue;
    const std::vector<KeyVersion> watched(1, {-1, from, reply->elements.at(0).integer});
    commands = absl::StrCat("set ", from, " ", NumberIn(reply->elements.at(1)) - 7, credit);
    co_await stage->Call(&client, commands, watched);
  }
}

// Tracks the writes of a key's only client. The writes are numbered from 1.
struct OwnWrites {
  void Check(Stage* stage, const std::string& name, int64_t seen) const {
    if (seen >= acked && seen <= sent) return;
    const auto left = may_begin_until.find(seen);
    if (left != may_begin_until.end() && acked_sent_at < left->second) return;
    stage->Report(left == may_begin_until.end() ? "I31" : "I48",
                  absl::StrCat(name, " shows write ", seen, " after write ", acked, " was acknowledged"));
  }

  int64_t sent = 0;
  int64_t acked = 0;
  SimTime acked_sent_at;
  std::map<int64_t, SimTime> may_begin_until;  // Maps each unanswered write to the last time at which it may begin.
};

Task<void> UseOwnKey(Stage* stage, std::string bucket, std::string key) {
  PortClient client{std::move(bucket), stage->AnyNode()};
  OwnWrites writes;
  while (stage->clients_work()) {
    co_await Think(stage, 100);
    const Stage::Reply read = co_await stage->Call(&client, "get " + key);
    const bool is_miss = read.has_value() && read->kind == RespValue::Kind::kNull && client.bucket == kPagesBucket;
    if (read.has_value() && !is_miss) writes.Check(stage, client.bucket + key, NumberIn(*read));
    if (stage->random.OneIn(3)) client.node = stage->AnyNode();
    const SimNode& node = stage->scene.node(client.node);
    const bool was_frozen = node.paused();
    const SimTime sent_at = stage->now();
    const std::string command = absl::StrCat("set ", key, " ", ++writes.sent);
    const Stage::Reply written = co_await stage->Call(&client, command);
    if (written.has_value()) {
      writes.acked = writes.sent;
      writes.acked_sent_at = sent_at;
    } else {
      // A node that was frozen the whole time can't have forwarded the write, so the write can't begin later.
      writes.may_begin_until[writes.sent] = was_frozen && node.paused() ? sent_at : stage->now() + kAttemptLifeMax;
    }
  }
}

// Returns a pipeline that adds to a counter and a list for each tag, and then reads all counters in one command.
std::string GrowingPipeline(const std::vector<std::string>& tags) {
  std::string commands;
  std::string read = "mget";
  for (const std::string& tag : tags) {
    absl::StrAppend(&commands, "incrby ", tag, "sum ", kGrowthOfPipeline, ";rpush ", tag, "list");
    for (int item = 0; item < kGrowthOfPipeline; ++item) absl::StrAppend(&commands, " item", item);
    commands += ';';
    absl::StrAppend(&read, " ", tag, "sum");
  }
  return commands + read;
}

// Checks that no command of a pipeline is lost or runs twice (I30). This must hold even if the bucket is converted to
// another placement meanwhile, so that a retry groups the commands by different partitions.
Task<void> UsePipelines(Stage* stage) {
  PortClient client{.bucket = kBankBucket, .node = stage->AnyNode(), .pipelines = true};
  const std::string commands = GrowingPipeline(stage->tags);
  std::vector<int64_t> sizes(2 * stage->tags.size());
  for (int64_t sent = kGrowthOfPipeline; stage->clients_work(); sent += kGrowthOfPipeline) {
    co_await Think(stage, stage->result.meetings.IsUnderWay(Happening::kConversion) ? 40 : 200);
    const Stage::Reply reply = co_await stage->Call(&client, commands);
    for (size_t i = 0; reply.has_value() && i < sizes.size(); ++i) {
      const int64_t least = sizes[i] + kGrowthOfPipeline;
      sizes[i] = reply->elements.at(i).integer;
      if (sizes[i] < least || sizes[i] > sent)
        stage->Report("I30", absl::StrCat("reply ", i, " of a pipeline is ", sizes[i], ", not ", least, " to ", sent));
      if (i % 2 == 0 && NumberIn(reply->elements.back().elements.at(i / 2)) < sizes[i])
        stage->Report("I31", absl::StrCat("the read of a pipeline has missed its write ", i));
    }
  }
}

Task<std::optional<ClientReply>> AskVersioned(Stage* stage, ClientRequest request) {
  const std::string key = request.key;
  request.patient = true;
  const auto asking =
      stage->AskNode<ClientReply>(stage->AnyNode(), request.budget, [&request](SimNode& node, auto answer) {
        absl::StatusOr<Pass<ClientRequest>> pass = node.node().door().Admit({"simulated", ""}, std::move(request));
        if (pass.ok()) node.node().Serve(*std::move(pass), answer);
      });
  std::optional<ClientReply> reply = co_await asking;
  if (reply.has_value() && reply->status.ok()) co_return reply;
  if (!stage->plan.has_faults()) stage->Report("I47", "a request has failed without a fault: " + key);
  co_return std::nullopt;
}

Task<std::optional<ClientReply>> AskVersioned(Stage* stage, ClientOp op, const std::string& key) {
  return AskVersioned(
      stage, stage->scene.RequestOf(op, key, op == ClientOp::kPut ? key : "", {.patience = kVersionedTimeout}));
}

// Checks that a strict read shows the last acknowledged strict put, even if the replica count N changed between the put
// and the read (I20).
Task<void> UseOwnVersionedKey(Stage* stage, std::string key) {
  Ask ask{.strict = true, .patience = kVersionedTimeout};
  int64_t acked = 0;
  for (int64_t number = 1; stage->clients_work(); ++number) {
    ClientRequest put = stage->scene.RequestOf(ClientOp::kPut, key, absl::StrCat(number), ask);
    const std::optional<ClientReply> written = co_await AskVersioned(stage, std::move(put));
    if (written.has_value()) acked = number;
    co_await Think(stage, 100);
    if (acked == 0) continue;
    ClientRequest get =
        stage->scene.RequestOf(ClientOp::kGet, key, "", {.strict = true, .patience = kVersionedTimeout});
    const std::optional<ClientReply> read = co_await AskVersioned(stage, std::move(get));
    if (!read.has_value()) continue;
    ask.context = read->context;
    const auto is_current = [acked](const std::string& value) {
      int64_t shown = 0;
      return absl::SimpleAtoi(value, &shown) && shown >= acked;
    };
    if (std::ranges::none_of(read->values, is_current))
      stage->Report("I20", absl::StrCat("a strict read of ", key, " has missed write ", acked));
  }
}

Task<void> PutVersions(Stage* stage) {
  for (int number = 0; stage->clients_work(); ++number) {
    co_await Think(stage, 200);
    const std::string key = absl::StrCat(stage->AnyTag(), "version", number);
    const std::optional<ClientReply> put = co_await AskVersioned(stage, ClientOp::kPut, key);
    if (put.has_value()) stage->versioned_keys.push_back(key);
  }
}

}  // namespace

Task<void> FillBuckets(Stage* stage) {
  const std::array buckets = {kBankBucket, kWideBucket};
  for (const char* const bucket : buckets) {
    PortClient client{bucket};
    for (const std::string& tag : stage->tags) {
      const std::string command = OnAllAccounts("mset", tag, absl::StrCat(" ", kOpeningBalance));
      co_await stage->Insist(&client, command);
    }
  }
  PortClient client{kJobsBucket};
  co_await stage->Insist(&client, "xgroup create jobs workers 0 mkstream");
}

void StartClients(Stage* stage) {
  for (const char* const bucket : {kBankBucket, kWideBucket}) stage->Start("a teller", UseBank(stage, bucket));
  for (const char* const bucket : {kBankBucket, kWideBucket, kPagesBucket, kControlBucket}) {
    const std::string& tag = std::string_view(bucket) == kControlBucket ? stage->tags.front() : stage->AnyTag();
    stage->Start("a writer", UseOwnKey(stage, bucket, tag + "own"));
  }
  stage->Start("the puts", PutVersions(stage));
  if (!stage->plan.replica_changes.empty())
    stage->Start("the strict puts", UseOwnVersionedKey(stage, stage->AnyTag() + "strict"));
  if (stage->plan.tablets > 0) stage->Start("the pipelines", UsePipelines(stage));
  StartWaitingClients(stage);
}

void OpenShops(Stage* stage) {
  SimRandom random = SimRandom(stage->plan.seed).Split("shops");
  // The last tag is the one whose tablet splits most often.
  const std::string tag = random.OneIn(2) ? stage->tags.back() : stage->tags[random.Below(stage->tags.size())];
  const auto until_alone = [stage] { return stage->has_served_alone ? std::nullopt : std::optional<uint64_t>(0); };
  const auto between_flushes = [stage] {
    return stage->flushes_begun == stage->flushes_ended ? std::optional(stage->flushes_ended) : std::nullopt;
  };
  // The first two are converted, split and restored. The next two stay together, so their keys need no hash tag.
  const std::vector<Shelf> shelves = {
      {kBankBucket, tag + "bank-"},        {kWideBucket, tag + "wide-"},
      {kJobsBucket, "jobs-", until_alone}, {kScratchBucket, "scratch-", between_flushes},
      {"default", tag + "default-"},       {kLwwBucket, tag + "lww-"}};
  const auto shelf = [&shelves](size_t number, const char* use) {
    Shelf chosen = shelves[number];
    chosen.prefix += use;
    return chosen;
  };
  const ShopPlan plan{.orders = {shelf(random.Below(2), "shop"), shelf(2 + random.Below(2), "shop")},
                      .purges = {shelf(random.Below(shelves.size()), "purge")},
                      .claims = {shelf(4, "claim"), shelf(5, "claim")}};
  const bool is_calm = !stage->plan.has_faults();
  ShopPlace place{.scheduler = stage->scene.scheduler(),
                  .network = stage->scene.network(),
                  .nodes = stage->scene.nodes(),
                  .ring = [stage] { return stage->ring(); },
                  .monitor = stage->scene.monitor(),
                  .tracer = stage->tracer,
                  .is_open = [stage] { return stage->clients_work(); },
                  .violations = stage->result.violations,
                  .counts = stage->result.shops,
                  .timeout = is_calm ? kCalmTimeout : stage->plan.client_timeout,
                  .think_time_mean = std::chrono::milliseconds(60),
                  .is_calm = is_calm};
  stage->shops = std::make_unique<Shops>(std::move(place), plan, stage->plan.seed);
  stage->Start("the shops", stage->shops->Work());
}

Task<void> WriteLargeValue(Stage* stage, int node) {
  const std::array buckets = {kBankBucket, kWideBucket, kJobsBucket};
  PortClient client{buckets[stage->random.Below(buckets.size())], node, std::chrono::seconds(10)};
  const std::string key = absl::StrCat(stage->AnyTag(), "large", ++stage->names);
  const std::string value(stage->plan.large_bytes, 'v');
  std::string command = absl::StrCat("set ", key, " ", value);
  const Stage::Reply written = co_await stage->Call(&client, std::move(command));
  if (!written.has_value()) co_return;
  client.node = stage->AnyNode();
  const RespValue read = co_await stage->Insist(&client, "get " + key);
  const bool may_be_alone = client.bucket == kJobsBucket && stage->plan.has_faults();
  if (read.text != value && !may_be_alone) stage->Report("I31", "the large value " + key + " is lost");
}

Task<void> AuditBanks(Stage* stage, std::string bucket) {
  PortClient client{std::move(bucket), stage->AnyNode(), std::chrono::seconds(1)};
  for (const std::string& tag : stage->tags) {
    const std::string command = OnAllAccounts("mget", tag);
    const RespValue accounts = co_await stage->Insist(&client, command);
    CheckBank(stage, client.bucket + tag, accounts);
  }
}

Task<void> JudgeBuckets(Stage* stage) {
  while (stage->scene.Hints() > 0) co_await stage->Sleep(std::chrono::milliseconds(200));
  co_await AuditBanks(stage, kBankBucket);
  co_await AuditBanks(stage, kWideBucket);
  for (const std::string& key : stage->versioned_keys) {
    std::optional<ClientReply> read;
    while (!read.has_value()) read = co_await AskVersioned(stage, ClientOp::kGet, key);
    if (read->values != std::vector(1, key)) stage->Report("I1", "the put of " + key + " is lost");
  }
  co_await JudgeWaitingClients(stage);
}

}  // namespace henge::sim
