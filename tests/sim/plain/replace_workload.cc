#include "tests/sim/plain/replace_workload.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"

namespace henge::sim {
namespace {

constexpr int kFirstReplacer = 130;  // The host number of this workload's first client.
// The first mutation id of this workload, far above those of other workloads.
constexpr uint64_t kFirstReplacerId = uint64_t{5} * 1000 * 1000 * 1000 * 1000;
// A conditional write that takes this long has met a fault, and is not retried yet.
constexpr Duration kRivalDelay = std::chrono::milliseconds(100);
// So many conditional puts of a run may be cut off after their mint.
constexpr int kTrapsMax = 2;
// Every simulated cluster has these buckets. The repeats make "default" more likely.
constexpr const char* kReplacedBuckets[] = {"default", "default", "default", "strict", "lww"};

}  // namespace

ReplaceWorkload::ReplaceWorkload(ReplaceWorkloadOptions options, uint64_t seed, Place place, const Monitor& monitor)
    : options_(options),
      seed_(seed),
      place_(std::move(place)),
      monitor_(monitor),
      random_(SimRandom(seed).Split("replaces")),
      tracer_(place_.scheduler, "world", place_.serious),
      trap_(place_.scheduler, place_.network),
      next_id_(kFirstReplacerId) {
  tracer_.ShowLines(place_.show);
  const auto new_client = [this](int number, double elsewhere) {
    return std::make_unique<RetryingClient>(
        RetryingClient::Place{place_.scheduler, place_.network, place_.ring, tracer_},
        ClientHost(kFirstReplacer + number), random_.Split("client", static_cast<uint64_t>(number)), elsewhere);
  };
  clients_.reserve(static_cast<size_t>(options_.clients));
  for (int c = 0; c < options_.clients; ++c) clients_.push_back(new_client(c, options_.elsewhere));
  if (options_.clients > 0) rival_ = new_client(options_.clients, /*elsewhere=*/1);
  for (int k = 0; options_.clients > 0 && k < options_.keys; ++k) {
    Key& key = keys_.emplace_back();
    key.bucket = kReplacedBuckets[random_.Below(std::size(kReplacedBuckets))];
    key.judged.key = absl::StrCat("plain-", seed % 97, "-", k);
    key.judged.last_writer_wins = key.bucket == "lww";
    key.by_receipts = !key.judged.last_writer_wins && random_.OneIn(5);
    key.writes_left = static_cast<int>((key.by_receipts ? 3 : 2) + random_.Below(3));
  }
}

void ReplaceWorkload::Start() {
  if (options_.clients > 0 && random_.OneIn(2)) {
    trap_.Install();
    traps_left_ = kTrapsMax;
  }
  running_ = options_.clients;
  for (const auto& client : clients_) Think(*client);
}

std::vector<RecordKey> ReplaceWorkload::Keys() const {
  std::vector<RecordKey> keys;
  keys.reserve(keys_.size());
  for (const Key& key : keys_) {
    keys.push_back({PartitionOf(key.judged.key), place_.ring()->state().FindBucket(key.bucket)->id, key.judged.key});
  }
  return keys;
}

void ReplaceWorkload::Think(RetryingClient& client) {
  place_.scheduler.After(random_.Exponential(options_.think_time_mean), [this, &client] { Write(client); });
}

// Returns the key to write next, or null if none is available. Most writes begin after the previous write of their key
// has ended, and some overlap that write. The choice sometimes skips a key, which spreads the key's writes over time so
// that a fault can fall between them.
ReplaceWorkload::Key* ReplaceWorkload::DrawKey() {
  Key* last = nullptr;
  for (Key& key : keys_) {
    if (key.writes_left == 0 || (key.writers > 0 && (key.by_receipts || !random_.OneIn(4)))) continue;
    last = &key;
    if (random_.OneIn(4)) break;
  }
  return last;
}

ClientRequest ReplaceWorkload::Plan(const Key& key, JudgedWrite* write) {
  const bool is_first = key.judged.writes.empty();
  write->id = next_id_++;
  write->deletes =
      key.by_receipts ? key.receipt != 0 && key.writes_left == 1 && random_.OneIn(2) : !is_first && random_.OneIn(3);
  write->replaces_all = !key.by_receipts;
  write->follows = key.receipt;
  ClientRequest request{
      .op = write->deletes ? ClientOp::kDelete : ClientOp::kPut, .bucket = key.bucket, .key = key.judged.key};
  request.op_id = {uint64_t{1} << 62 | seed_, write->id};
  if (!write->deletes) request.value = absl::StrCat(write->id);
  request.context = key.context;
  request.replace = write->replaces_all;
  if (is_first && random_.OneIn(2)) {
    const auto all = static_cast<uint32_t>(place_.ring()->Owners(PartitionOf(request.key)).size());
    request.consistency = {.quorum = all, .has_quorum = true};
  }
  return request;
}

void ReplaceWorkload::NoteOwners(Key* key) const {
  const RingPtr ring = place_.ring();
  const PartitionId partition = PartitionOf(key->judged.key);
  const size_t owners = std::max(ring->Owners(partition).size(), ring->Others(partition).size());
  key->judged.owners = std::max(key->judged.owners, static_cast<uint32_t>(owners));
}

void ReplaceWorkload::Write(RetryingClient& client) {
  Key* const key = DrawKey();
  if (key == nullptr) {
    --running_;
    return;
  }
  JudgedWrite write{.begun = place_.scheduler.now(), .over = place_.scheduler.now() + options_.timeout};
  ClientRequest request = Plan(*key, &write);
  --key->writes_left;
  ++key->writers;
  const bool reads_first = !key->by_receipts && !key->judged.writes.empty() && random_.OneIn(4);
  if (reads_first) return ReadThenWrite(client, key, write, std::move(request));
  Send(client, key, write, std::move(request));
}

void ReplaceWorkload::ReadThenWrite(RetryingClient& client, Key* key, JudgedWrite write, ClientRequest request) {
  const SimTime deadline = write.over;
  auto done = [this, &client, key, write = std::move(write),
               request = std::move(request)](RetryingClient::Result read) mutable {
    if (!read.answered) {
      --key->writers;
      return Think(client);
    }
    write.saw = std::move(read.reply.values);
    request.replace = false;
    request.if_unchanged = key->judged.last_writer_wins || !random_.OneIn(3);
    request.context = std::move(read.reply.context);
    // A write that the read has shown may still be under way. Its retry then comes between the read and this write.
    const Duration pause = key->writers > 1 ? random_.Between(Duration(0), options_.timeout / 2) : Duration(0);
    place_.scheduler.After(pause, [this, &client, key, write, request]() mutable {
      write.begun = place_.scheduler.now();
      write.over = write.begun + options_.timeout;
      if (request.if_unchanged && !write.deletes && traps_left_ > 0 && random_.OneIn(6)) {
        --traps_left_;
        trap_.Set(request.value);
      }
      if (request.if_unchanged) place_.scheduler.After(kRivalDelay, [this, key] { WriteAsRival(key); });
      Send(client, key, write, std::move(request));
    });
  };
  client.Start({.op = ClientOp::kGet, .bucket = key->bucket, .key = key->judged.key}, deadline, std::move(done));
}

// Changes the key while a conditional write hangs, so that its retry is refused.
void ReplaceWorkload::WriteAsRival(Key* key) {
  if (key->writers == 0) return;
  JudgedWrite write{.begun = place_.scheduler.now(), .over = place_.scheduler.now() + options_.timeout};
  ClientRequest request = Plan(*key, &write);
  ++key->writers;
  ++running_;
  Send(*rival_, key, write, std::move(request));
}

void ReplaceWorkload::ReadStrictly(RetryingClient& client, Key* key) {
  ClientRequest request{.op = ClientOp::kGet, .bucket = key->bucket, .key = key->judged.key};
  request.consistency.mode = QuorumMode::kStrict;
  const SimTime begun = place_.scheduler.now();
  client.Start(std::move(request), begun + options_.timeout, [this, &client, key, begun](RetryingClient::Result read) {
    if (read.answered) key->judged.strict_reads.push_back({begun, std::move(read.reply.values)});
    NoteOwners(key);
    Think(client);
  });
}

void ReplaceWorkload::Send(RetryingClient& client, Key* key, const JudgedWrite& write, ClientRequest request) {
  NoteOwners(key);
  key->judged.writes.push_back(write);
  auto done = [this, &client, key, place = key->judged.writes.size() - 1](RetryingClient::Result result) {
    JudgedWrite& ended = key->judged.writes[place];
    ended.outcome = result.reply.outcome;
    ended.facts = result.reply.facts;
    if (result.answered) ended.over = place_.scheduler.now();
    if (result.answered && key->by_receipts && place > 0 && !result.reply.context.empty()) {
      key->context = std::move(result.reply.context);
      key->receipt = ended.id;
    }
    --key->writers;
    NoteOwners(key);
    if (&client == rival_.get()) {
      --running_;
      return;
    }
    // The key was written a while ago, so a network partition may have ended since.
    Key& earlier = keys_[random_.Below(static_cast<size_t>(key - keys_.data()) + 1)];
    if (random_.OneIn(4)) return ReadStrictly(client, &earlier);
    Think(client);
  };
  client.Start(std::move(request), write.over, std::move(done));
}

uint64_t ReplaceWorkload::Finish(bool disk_lost, Violations* violations) {
  uint64_t acked = 0;
  for (Key& key : keys_) {
    JudgedKey& judged = key.judged;
    std::optional<ClientReply> last = clients_.front()->ReadFromAll(key.bucket, judged.key);
    if (!last.has_value()) {
      violations->push_back({"I17", absl::StrCat("no owner can read ", judged.key, " from all others")});
      continue;
    }
    judged.values = std::move(last->values);
    judged.disk_lost = disk_lost;
    for (JudgedWrite& write : judged.writes) {
      write.minted_twice = monitor_.DotsOf(write.id).size() > 1;
      acked += write.outcome == MutationOutcome::kApplied ? 1 : 0;
    }
    CheckReplacingWrites(judged, violations);
  }
  return acked;
}

}  // namespace henge::sim
