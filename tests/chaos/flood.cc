#include "tests/chaos/flood.h"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include <grpcpp/client_context.h>
#include <grpcpp/support/client_callback.h>

#include "absl/strings/str_cat.h"
#include "node/rpc/status_convert.h"
#include "tests/integration/harness/raw_client.h"
#include "tools/bench/random.h"

namespace henge::chaos {
namespace {

using std::chrono::duration;
using std::chrono::microseconds;
using std::chrono::nanoseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;

constexpr auto kTick = std::chrono::milliseconds(1);
// What may wait on a stream that the node doesn't read. Real clients would wait no longer either.
constexpr int kGatheredMax = 4096;
// An id is the instant at which its request was due, in nanoseconds since the start, and a number below this one.
constexpr uint64_t kIdsPerInstant = 1 << 20;

class FloodStream : public grpc::ClientBidiReactor<v1::ClientFrame, v1::ServerFrame> {
 public:
  FloodStream(const FloodOptions& options, const std::string& address, steady_clock::time_point began, uint64_t seed)
      : options_(options), began_(began), client_(address), rng_(seed), value_(options.value_bytes, 'v') {
    context_.set_wait_for_ready(true);
    client_.kv().async()->Session(&context_, this);
    AddHold();  // of Add and Send, until End
    StartRead(&incoming_);
    StartCall();
  }

  // From now on each answer starts a request, or not.
  void SetClosed(bool closed) { closed_.store(closed); }

  // Adds requests that are due at `due`. Send() must follow.
  void Add(steady_clock::time_point due, int count) {
    std::lock_guard lock(mutex_);
    for (int i = 0; i < count; ++i) AddOne(due);
  }

  void Send() {
    {
      std::lock_guard lock(mutex_);
      if (writing_ || ended_ || gathering_.requests_size() == 0) return;
      writing_ = true;
      outgoing_.Swap(&gathering_);
      gathering_.Clear();
    }
    StartWrite(&outgoing_);  // it may run OnWriteDone
  }

  void End() {
    context_.TryCancel();
    RemoveHold();
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return done_; });
  }

  uint64_t served() const { return served_.load(std::memory_order_relaxed); }
  absl::Status status() const {
    std::lock_guard lock(mutex_);
    return status_;
  }
  // After End().
  const std::vector<FloodSecond>& seconds() const { return seconds_; }

 private:
  void OnWriteDone(bool ok) override {
    {
      std::lock_guard lock(mutex_);
      writing_ = false;
      if (!ok) ended_ = true;
    }
    Send();
  }

  void OnReadDone(bool ok) override {
    if (!ok) return;
    const steady_clock::time_point now = steady_clock::now();
    {
      std::lock_guard lock(mutex_);
      for (const v1::Reply& reply : incoming_.replies()) Count(reply, now);
      if (closed_.load(std::memory_order_relaxed)) {
        for (int i = 0; i < incoming_.replies_size(); ++i) AddOne(now);
      }
    }
    Send();
    StartRead(&incoming_);
  }

  void OnDone(const grpc::Status& status) override {
    std::lock_guard lock(mutex_);
    ended_ = done_ = true;
    if (status.error_code() != grpc::StatusCode::CANCELLED) status_ = FromGrpc(status);
    changed_.notify_all();
  }

  FloodSecond& At(steady_clock::time_point when) {
    const auto second = static_cast<size_t>(std::chrono::duration_cast<std::chrono::seconds>(when - began_).count());
    if (second >= seconds_.size()) seconds_.resize(second + 1);
    return seconds_[second];
  }

  void AddOne(steady_clock::time_point due) {
    FloodSecond& row = At(due);
    ++row.offered;
    if (ended_ || gathering_.requests_size() >= kGatheredMax) {
      ++row.unsent;
      return;
    }
    v1::Request* request = gathering_.add_requests();
    const auto since = static_cast<uint64_t>(nanoseconds(due - began_).count());
    request->set_id(since * kIdsPerInstant + number_++ % kIdsPerInstant);
    request->set_bucket(options_.bucket);
    request->set_key(absl::StrCat("flood:", rng_.Below(static_cast<uint64_t>(options_.keys))));
    request->set_budget_us(static_cast<uint64_t>(microseconds(options_.patience).count()));
    const bool reads = rng_.Fraction() < options_.read_share;
    request->set_op(reads ? v1::OP_GET : v1::OP_PUT);
    if (!reads) request->set_value(value_);
  }

  void Count(const v1::Reply& reply, steady_clock::time_point now) {
    const steady_clock::time_point due = began_ + nanoseconds(reply.id() / kIdsPerInstant);
    const auto micros = static_cast<uint32_t>(std::chrono::duration_cast<microseconds>(now - due).count());
    const auto code = static_cast<absl::StatusCode>(reply.code());
    FloodSecond& row = At(now);
    if (code == absl::StatusCode::kResourceExhausted) {
      ++row.refused;
      if (reply.retry_after_ms() == 0) ++row.refused_without_hint;
      row.refused_us.push_back(micros);
    } else if (code != absl::StatusCode::kOk && code != absl::StatusCode::kNotFound) {
      ++row.failed;
    } else if (now - due > options_.patience) {
      ++row.late;
    } else {
      ++row.ok;
      row.ok_us.push_back(micros);
      served_.fetch_add(1, std::memory_order_relaxed);
    }
  }

  const FloodOptions& options_;
  const steady_clock::time_point began_;
  RawClient client_;
  grpc::ClientContext context_;
  v1::ServerFrame incoming_;
  v1::ClientFrame outgoing_;
  std::atomic<bool> closed_ = false;
  std::atomic<uint64_t> served_ = 0;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  // Protected by mutex_:
  bench::Rng rng_;
  const std::string value_;
  uint64_t number_ = 0;
  v1::ClientFrame gathering_;
  bool writing_ = false;
  bool ended_ = false;  // it takes no more requests
  bool done_ = false;
  absl::Status status_;
  std::vector<FloodSecond> seconds_;
};

void Append(const std::vector<uint32_t>& from, std::vector<uint32_t>* to) {
  to->insert(to->end(), from.begin(), from.end());
}

}  // namespace

void FloodSecond::Merge(const FloodSecond& other) {
  offered += other.offered;
  unsent += other.unsent;
  ok += other.ok;
  refused += other.refused;
  refused_without_hint += other.refused_without_hint;
  late += other.late;
  failed += other.failed;
  Append(other.ok_us, &ok_us);
  Append(other.refused_us, &refused_us);
}

class Flood::Impl {
 public:
  explicit Impl(FloodOptions options) : options_(std::move(options)), began_(steady_clock::now()) {
    for (int i = 0; i < options_.streams_per_node; ++i) {
      for (const std::string& address : options_.endpoints) {
        streams_.push_back(std::make_unique<FloodStream>(options_, address, began_, options_.seed + streams_.size()));
      }
    }
  }
  ~Impl() { Finish(); }

  double Run(const FloodPhase& phase) {
    const steady_clock::time_point from = steady_clock::now();
    const steady_clock::time_point half = from + phase.length / 2;
    uint64_t before = 0;
    bool halved = false;
    for (const auto& stream : streams_) stream->SetClosed(phase.in_flight > 0);
    uint64_t sent = 0;
    for (steady_clock::time_point now = from; now < from + phase.length; now = steady_clock::now()) {
      const double due =
          phase.in_flight > 0 ? phase.in_flight : duration<double>(now - from).count() * phase.per_second;
      if (due > static_cast<double>(sent)) sent += Spread(now, static_cast<uint64_t>(due) - sent);
      if (!halved && now >= half) before = Served(), halved = true;
      std::this_thread::sleep_until(now + kTick);
    }
    for (const auto& stream : streams_) stream->SetClosed(false);
    return static_cast<double>(Served() - before) / duration<double>(steady_clock::now() - half).count();
  }

  std::vector<FloodSecond> Finish() {
    for (const auto& stream : streams_) {
      if (absl::Status status = stream->status(); status_.ok()) status_ = std::move(status);
      stream->End();
      if (stream->seconds().size() > rows_.size()) rows_.resize(stream->seconds().size());
      for (size_t i = 0; i < stream->seconds().size(); ++i) rows_[i].Merge(stream->seconds()[i]);
    }
    streams_.clear();
    return rows_;
  }

  absl::Status status() const { return status_; }

 private:
  // In portions, so that no stream gets all requests of a tick.
  uint64_t Spread(steady_clock::time_point due, uint64_t count) {
    const uint64_t each = (count + streams_.size() - 1) / streams_.size();
    for (uint64_t left = count; left > 0; next_ = (next_ + 1) % streams_.size()) {
      const uint64_t part = std::min(each, left);
      streams_[next_]->Add(due, static_cast<int>(part));
      streams_[next_]->Send();
      left -= part;
    }
    return count;
  }

  uint64_t Served() const {
    uint64_t sum = 0;
    for (const auto& stream : streams_) sum += stream->served();
    return sum;
  }

  const FloodOptions options_;
  const steady_clock::time_point began_;
  std::vector<std::unique_ptr<FloodStream>> streams_;
  size_t next_ = 0;
  std::vector<FloodSecond> rows_;
  absl::Status status_;
};

Flood::Flood(FloodOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}
Flood::~Flood() = default;
double Flood::Run(const FloodPhase& phase) { return impl_->Run(phase); }
std::vector<FloodSecond> Flood::Finish() { return impl_->Finish(); }
absl::Status Flood::status() const { return impl_->status(); }

}  // namespace henge::chaos
