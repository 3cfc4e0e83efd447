#include "node/frontend/memcached/memcached_session.h"

#include <unistd.h>

#include <chrono>
#include <utility>

#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "core/model/messages/bucket_sight.h"
#include "node/frontend/memcached/binary_call.h"
#include "node/shards/version.h"
#include "redis/reply_writer.h"

namespace henge {
namespace {

constexpr size_t kMemcachedBatchCallsMax = 1024;
constexpr size_t kMemcachedBatchBytesMax = size_t{1} << 20;

bool AsksForStats(const MemcachedCall& call) {
  return call.form == MemcachedCall::Form::kStats || call.form == MemcachedCall::Form::kResetStats;
}

// Returns a replacement for `call` that replies with `status` and `text`, without asking a sequencer.
MemcachedCall AnsweredWith(const MemcachedCall& call, BinaryStatus status, std::string text) {
  MemcachedCall answered{.text = std::move(text), .binary = call.binary};
  if (answered.binary.has_value()) answered.binary->status = status;
  return answered;
}

}  // namespace

MemcachedMetrics MemcachedPort::Sum() const {
  MemcachedMetrics sum;
  for (const MemcachedMetrics& of_thread : metrics) sum.Add(of_thread);
  return sum;
}

MemcachedSession::MemcachedSession(MemcachedPort& port, size_t thread, SessionHost& host, ConnectionFacts facts)
    : PortSession("memcached", port.node.door(), host, std::move(facts), port.metrics[thread].evicted),
      port_(port),
      metrics_(port.metrics[thread]) {}

bool MemcachedSession::Advance(size_t capacity) {
  if (stranger_ && IsAuthenticated()) stranger_ = false;
  for (size_t step = 0; phase_ == Phase::kOpen && !waiting_; ++step) {
    if (output_.size() >= capacity || step == kMemcachedBatchCallsMax) return true;
    if (answered_ == batch_.size()) ReadBatch();
    if (batch_.empty()) break;
    batch_[answered_].asks ? Submit() : Answer(batch_[answered_++].call, "");
  }
  return false;
}

void MemcachedSession::ReadBatch() {
  batch_ = std::vector<Queued>();
  answered_ = batch_bytes_ = 0;
  while (batch_.size() < kMemcachedBatchCallsMax && batch_bytes_ < kMemcachedBatchBytesMax) {
    std::optional<MemcachedCall> call = parser_.Next(stranger_);
    if (!call.has_value()) return;
    if (call->form == MemcachedCall::Form::kMechanisms || call->form == MemcachedCall::Form::kLogin) LogIn(&*call);
    if (stranger_) Introduce(&*call);
    const bool asks = !call->words.empty();
    for (const std::string& word : call->words) batch_bytes_ += sizeof(std::string) + word.size();
    if (asks) unsent_.push_back(std::exchange(call->words, {}));
    if (AsksForStats(batch_.emplace_back(Queued{*std::move(call), asks}).call)) return;
  }
}

void MemcachedSession::Introduce(MemcachedCall* call) {
  using Form = MemcachedCall::Form;
  if (AsksForStats(*call)) *call = AnsweredWith(*call, BinaryStatus::kAuthFailure, "CLIENT_ERROR unauthenticated");
  if (call->form != Form::kStore) return;
  const std::string_view value = call->words[2];
  const size_t space = value.find(' ');
  // A login fails while earlier commands wait in unsent_, because those commands would run with the new user's rights.
  const bool known = unsent_.empty() && space != std::string_view::npos &&
                     Authenticate(value.substr(0, space), value.substr(space + 1));
  *call = {.text = known ? "STORED" : "CLIENT_ERROR authentication failure", .quiet = call->quiet};
}

// Without an access file, replies that the SASL commands are unknown. Clients that have a password then continue
// without logging in.
void MemcachedSession::LogIn(MemcachedCall* call) {
  if (port_.node.door().rules() == nullptr) {
    *call = AnsweredWith(*call, BinaryStatus::kUnknownCommand, "Unknown command");
  } else if (call->form == MemcachedCall::Form::kMechanisms) {
    *call = AnsweredWith(*call, BinaryStatus::kOk, "PLAIN");
  } else {
    // A PLAIN message has three parts: the identity to act as, the user and the token.
    const std::vector<std::string> parts = absl::StrSplit(call->words[2], absl::MaxSplits('\0', 2));
    const bool known = unsent_.empty() && parts.size() == 3 && Authenticate(parts[1], parts[2]);
    *call = known ? AnsweredWith(*call, BinaryStatus::kOk, "Authenticated")
                  : AnsweredWith(*call, BinaryStatus::kAuthFailure, "Auth failure.");
  }
}

void MemcachedSession::Submit() {
  const size_t count = unsent_.size();
  const RingPtr ring = port_.node.ring();
  const Bucket* const bucket = ring->state().FindBucket(port_.bucket);
  absl::StatusOr<Pass<CommandRequest>> pass = port_.node.door().Admit(
      caller(), CommandRequest{.bucket = port_.bucket, .commands = std::exchange(unsent_, {}), .client = client()});
  // The node is not serving. Closing the connection makes the client try another server, whereas an error reply would
  // reach its application.
  if (absl::IsUnavailable(pass.status())) return End();
  // The dispatcher refuses a client without a role, which must not learn the bucket's name here.
  if (pass.ok() && (bucket == nullptr || !bucket->cache.has_value()) &&
      BucketSight(port_.node.door().rules() != nullptr, caller().principal).Shows(port_.bucket)) {
    pass = absl::NotFoundError(absl::StrCat("there is no cache '", port_.bucket,
                                            "': set memcached_bucket, or run 'henge bucket create ", port_.bucket,
                                            " --kind cache --max-memory 64MiB'"));
  }
  waiting_ = true;
  if (pass.ok()) return host_.Submit(facts_.id, *std::move(pass));
  const std::string error =
      ErrorReply(absl::IsUnauthenticated(pass.status()) ? "CLIENT_ERROR unauthenticated"
                                                        : absl::StrCat("ERR ", pass.status().message()));
  host_.Resume(facts_.id,
               [count, error](PortSession& session) { session.OnReply({.replies = std::vector(count, error)}); });
}

void MemcachedSession::OnReply(CommandReply reply) {
  waiting_ = false;
  const auto owed = std::ranges::count(std::span(batch_).subspan(answered_), true, &Queued::asks);
  // With a wrong number of replies, the client could not match them to its commands.
  if (reply.replies.empty() || std::cmp_not_equal(reply.replies.size() + reply.rest.size(), owed)) return Abort();
  for (const std::string& one : reply.replies) {
    while (!batch_[answered_].asks) Answer(batch_[answered_++].call, "");
    Answer(batch_[answered_++].call, one);
  }
  unsent_ = std::move(reply.rest);
}

void MemcachedSession::Answer(const MemcachedCall& call, std::string_view reply) {
  using Form = MemcachedCall::Form;
  if (call.form != Form::kValue) ++metrics_.commands;
  if (AsksForStats(call)) return AnswerStats(call);
  const bool failed = !get_failed_ && !WriteMemcachedReply(call, reply, &output_);
  if (failed) ++metrics_.errors;
  get_failed_ = call.form == Form::kValue && (get_failed_ || failed);
  if (call.form == Form::kBroken) ++metrics_.broken;
  if (call.form == Form::kBroken || call.form == Form::kQuit) End();
}

void MemcachedSession::AnswerStats(const MemcachedCall& call) {
  if (call.form == MemcachedCall::Form::kResetStats) {
    const Need need{"stats reset", Role::kWrite, port_.bucket};
    const absl::Status allowed =
        WithoutHiddenName(port_.node.door().CheckRight(caller(), need), caller().principal, need);
    if (!allowed.ok()) {
      return Answer(AnsweredWith(call, BinaryStatus::kAuthFailure, absl::StrCat("CLIENT_ERROR ", allowed.message())),
                    "");
    }
  }
  waiting_ = true;
  port_.node.CollectFigures([&host = host_, id = facts_.id, call](NodeFigures node) {
    host.Resume(id, StepOf<MemcachedSession>([call, metrics = std::move(node.figures)](MemcachedSession& own) {
                  own.WriteStats(call, metrics);
                }));
  });
}

// Writes the reply to `stats` or `stats reset`. A reset only records the counters, and `stats` subtracts those values.
void MemcachedSession::WriteStats(const MemcachedCall& call, const FigureList& node) {
  waiting_ = false;
  const bool resets = call.form == MemcachedCall::Form::kResetStats;
  const auto add = [&](const char* name, const absl::AlphaNum& value) {
    if (resets) return;
    if (call.binary.has_value()) return WriteBinaryStat(call, name, StdText(value.Piece()), &output_);
    absl::StrAppend(&output_, "STAT ", name, " ", value, "\r\n");
  };
  const auto count = [&](const char* name, uint64_t total) {
    const std::lock_guard lock(port_.mutex);
    uint64_t& at_reset = port_.at_reset[name];
    if (resets) at_reset = total;
    add(name, total - std::min(at_reset, total));
  };
  // A client without a role in the cache sees it as empty. Its `stats reset` was refused, so it changes no counter.
  const bool is_shown = BucketSight(port_.node.door().rules() != nullptr, caller().principal).Shows(port_.bucket);
  const auto of_cache = [&](const char* name) { return is_shown ? node.Of(name, port_.bucket) : uint64_t{0}; };
  const MemcachedMetrics port = port_.Sum();
  add("pid", getpid());
  add("uptime", (port_.clock.Now() - port_.started_at) / std::chrono::seconds(1));
  add("time", port_.clock.WallNow().time_since_epoch() / std::chrono::seconds(1));
  add("version", kMemcachedVersion);
  add("henge_version", kHengeVersion);
  add("threads", port_.metrics.size());
  add("curr_connections", uint64_t{port.connections});
  count("total_connections", port.accepted);
  count("bytes_read", port.received);
  count("bytes_written", port.sent);
  count("cmd_get", of_cache("henge_cache_hits_total") + of_cache("henge_cache_misses_total"));
  count("get_hits", of_cache("henge_cache_hits_total"));
  count("get_misses", of_cache("henge_cache_misses_total"));
  count("evictions", of_cache("henge_cache_evictions_total"));
  count("reclaimed", of_cache("henge_cache_expired_total"));
  add("curr_items", of_cache("henge_cache_keys"));
  add("bytes", of_cache("henge_cache_bytes"));
  add("limit_maxbytes", of_cache("henge_cache_limit_bytes"));
  if (call.binary.has_value()) return WriteBinaryStat(call, "", "", &output_);
  output_ += resets ? "RESET\r\n" : "END\r\n";
}

}  // namespace henge
