#include "node/frontend/memcached/memcached_session.h"

#include <unistd.h>

#include <chrono>
#include <utility>

#include "commands/reply_writer.h"
#include "node/shards/version.h"

namespace henge {
namespace {

constexpr size_t kMemcachedBatchCallsMax = 1024;
constexpr size_t kMemcachedBatchBytesMax = size_t{1} << 20;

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

bool MemcachedSession::Advance(size_t room) {
  if (stranger_ && IsAuthenticated()) stranger_ = false;
  for (size_t step = 0; phase_ == Phase::kOpen && !waiting_; ++step) {
    if (output_.size() >= room || step == kMemcachedBatchCallsMax) return true;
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
    if (stranger_) Introduce(&*call);
    const bool asks = !call->words.empty();
    for (const std::string& word : call->words) batch_bytes_ += sizeof(std::string) + word.size();
    if (asks) unsent_.push_back(std::exchange(call->words, {}));
    if (batch_.emplace_back(Queued{*std::move(call), asks}).call.form == MemcachedCall::Form::kStats) return;
  }
}

void MemcachedSession::Introduce(MemcachedCall* call) {
  using Form = MemcachedCall::Form;
  if (call->form == Form::kStats) *call = {.text = "CLIENT_ERROR unauthenticated"};
  if (call->form != Form::kStore) return;
  const std::string_view value = call->words[2];
  const size_t space = value.find(' ');
  // The commands before it must not run in its name.
  const bool known = unsent_.empty() && space != std::string_view::npos &&
                     Authenticate(value.substr(0, space), value.substr(space + 1));
  *call = {.text = known ? "STORED" : "CLIENT_ERROR authentication failure", .quiet = call->quiet};
}

void MemcachedSession::Submit() {
  const size_t count = unsent_.size();
  const RingPtr ring = port_.node.ring();
  const Bucket* const bucket = ring->state().FindBucket(port_.bucket);
  absl::StatusOr<Pass<CommandRequest>> pass =
      port_.node.door().Admit(caller(), CommandRequest{.bucket = port_.bucket, .commands = std::exchange(unsent_, {})});
  // Clients turn to another server when a connection ends, and pass an error on to their application.
  if (absl::IsUnavailable(pass.status())) return End();
  if (pass.ok() && (bucket == nullptr || !bucket->cache.has_value())) {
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
  // The client could no longer tell which reply belongs to which command.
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
  const bool failed = !get_failed_ && !WriteMemcachedReply(call, reply, &output_);
  if (failed) ++metrics_.errors;
  get_failed_ = call.form == Form::kValue && (get_failed_ || failed);
  if (call.form == Form::kBroken) ++metrics_.broken;
  if (call.form == Form::kBroken || call.form == Form::kQuit) End();
  if (call.form != Form::kStats) return;
  waiting_ = true;
  port_.node.CollectFigures([&host = host_, id = facts_.id](NodeFigures node) {
    host.Resume(id, StepOf<MemcachedSession>(
                        [metrics = std::move(node.figures)](MemcachedSession& own) { own.WriteStats(metrics); }));
  });
}

void MemcachedSession::WriteStats(const FigureList& node) {
  waiting_ = false;
  const auto add = [this](const char* name, const absl::AlphaNum& value) {
    absl::StrAppend(&output_, "STAT ", name, " ", value, "\r\n");
  };
  const auto of_cache = [&](const char* name) { return node.Of(name, port_.bucket); };
  const MemcachedMetrics port = port_.Sum();
  add("pid", getpid());
  add("uptime", (port_.clock.Now() - port_.started_at) / std::chrono::seconds(1));
  add("time", port_.clock.WallNow().time_since_epoch() / std::chrono::seconds(1));
  add("version", kMemcachedVersion);
  add("henge_version", kHengeVersion);
  add("threads", port_.metrics.size());
  add("curr_connections", uint64_t{port.connections});
  add("total_connections", uint64_t{port.accepted});
  add("bytes_read", uint64_t{port.received});
  add("bytes_written", uint64_t{port.sent});
  add("cmd_get", of_cache("henge_cache_hits_total") + of_cache("henge_cache_misses_total"));
  add("get_hits", of_cache("henge_cache_hits_total"));
  add("get_misses", of_cache("henge_cache_misses_total"));
  add("evictions", of_cache("henge_cache_evictions_total"));
  add("reclaimed", of_cache("henge_cache_expired_total"));
  add("curr_items", of_cache("henge_cache_keys"));
  add("bytes", of_cache("henge_cache_bytes"));
  add("limit_maxbytes", of_cache("henge_cache_limit_bytes"));
  output_ += "END\r\n";
}

}  // namespace henge
