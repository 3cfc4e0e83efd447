// The workloads on plain values: shopping carts with siblings, deletes, expiry, login sessions, and keys that are
// written once and kept (receipts).
#include <deque>

#include "core/base/check.h"
#include "tools/chaos/workloads/worker.h"

namespace henge::chaos {
namespace {

constexpr Millis kShortTtl{1000};
constexpr Millis kLongTtl = std::chrono::hours(48);  // Outlasts the longest run.
constexpr Millis kSessionTtl{3000};                  // Far shorter than a network partition in a drill.
constexpr Millis kSiteWaitTime{1000};
constexpr uint64_t kReceiptsPerWait = 8;

// Reads a cart's siblings, and then replaces or deletes them all. Some writes skip the read.
class CartWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    const std::string key = AnyKey();
    const uint64_t dice = session_.Below(100);
    if (dice < 5) return Write(Verb::kTouch, key, {}, "");
    if (dice < 30) return Write(Verb::kPut, key, {}, "");
    std::string context;
    const Operation read = session_.Get(key, &context);
    if (!read.ok() || dice < 60) return;
    if (dice < 90 || !read.values.empty()) Write(dice < 90 ? Verb::kPut : Verb::kDelete, key, read.values, context);
  }

 private:
  void Write(Verb verb, const std::string& key, const std::vector<std::string>& seen, const std::string& context) {
    Operation write = session_.Begin(verb, key, verb == Verb::kPut ? session_.UniqueValue() : "");
    write.values = seen;
    CallOptions call = session_.call();
    call.blind = verb == Verb::kPut;
    if (verb == Verb::kTouch) call.ttl = kLongTtl;
    session_.End(write, verb == Verb::kPut      ? session_.sdk().Put(key, write.value, context, call)
                        : verb == Verb::kDelete ? session_.sdk().Delete(key, context, call)
                                                : session_.sdk().Touch(key, call));
    session_.Record(write);
  }
};

// A base for workers that put each key only once, so that no later put hides a lost or resurrected value.
class OnceWorker : public Worker {
 public:
  using Worker::Worker;

 protected:
  struct Written {
    std::string value;
    std::string context;
  };

  void Put(Millis ttl) {
    const std::string value = session_.UniqueValue();
    Operation put = session_.Begin(Verb::kPut, prefix_ + value, value);
    put.duration = ttl;
    WriteResult result;
    if (session_.speaks_grpc()) {
      result = session_.sdk().Put(put.key, value, "", {.bucket = session_.call().bucket, .ttl = ttl, .blind = true});
      session_.End(put, result);
    } else if (ttl == Millis(0)) {
      session_.Send(put, {"SET", put.key, value});
    } else {
      session_.Send(put, {"SET", put.key, value, "PX", absl::StrCat(ttl.count())});
    }
    session_.Record(put);
    if (put.ok()) recent_.push_back({value, result.context});
    if (std::ssize(recent_) > keys_) recent_.pop_front();
  }

  std::deque<Written>::iterator AnyRecent() {
    HENGE_CHECK(!recent_.empty());
    return recent_.begin() + static_cast<int>(session_.Below(recent_.size()));
  }

  std::deque<Written> recent_;
};

class DeleteWorker final : public OnceWorker {
 public:
  using OnceWorker::OnceWorker;

  void Step() override {
    const uint64_t dice = session_.Below(100);
    if (recent_.empty() || dice < 30) return Put(Millis(0));
    const auto chosen = AnyRecent();
    if (dice >= 50) {
      Read(prefix_ + chosen->value);
      return;
    }
    Operation removal = session_.Begin(Verb::kDelete, prefix_ + chosen->value);
    removal.values = {chosen->value};
    if (session_.speaks_grpc()) {
      session_.End(removal, session_.sdk().Delete(removal.key, chosen->context, session_.call()));
    } else {
      session_.Send(removal, {"DEL", removal.key});
    }
    session_.Record(removal);
    recent_.erase(chosen);
  }
};

class ExpiryWorker final : public OnceWorker {
 public:
  using OnceWorker::OnceWorker;

  void Step() override {
    const uint64_t dice = session_.Below(100);
    if (recent_.empty() || dice < 25) return Put(dice < 5 ? kLongTtl : kShortTtl);
    Read(prefix_ + AnyRecent()->value);
  }
};

// Keeps one login session, a key with a TTL, alive by renewing it. Also reads the session of the previous client, which
// works at another site. During a network partition the renewals don't reach the reader's site, so that session looks
// expired there. The read must not make it expire at its own site too.
class SessionWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    Renew(kSessionTtl);
    Read(absl::StrCat(prefix_, session_.client() - 1));
  }

  // Renews the session with a long TTL, because the final reads come much later.
  void Finish() override { Renew(kLongTtl); }

 private:
  void Renew(Millis ttl) {
    const std::string key = absl::StrCat(prefix_, session_.client());
    Operation write =
        lives_ ? session_.Begin(Verb::kTouch, key) : session_.Begin(Verb::kPut, key, session_.UniqueValue());
    write.duration = ttl;
    const CallOptions call{.bucket = session_.call().bucket, .ttl = ttl, .blind = !lives_};
    if (session_.speaks_grpc()) {
      session_.End(write, lives_ ? session_.sdk().Touch(key, call) : session_.sdk().Put(key, write.value, "", call));
    } else if (lives_) {
      session_.Send(write, {"PEXPIRE", key, absl::StrCat(ttl.count())});
    } else {
      session_.Send(write, {"SET", key, write.value, "PX", absl::StrCat(ttl.count())});
    }
    session_.Record(write);
    if (write.served()) lives_ = write.ok();
  }

  bool lives_ = false;
};

// Writes each key once and keeps it, so that the final reads show exactly which writes were lost with a site.
class ReceiptWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    const std::string value = session_.UniqueValue();
    Operation put = session_.Begin(Verb::kPut, prefix_ + value, value);
    session_.Send(put, {"SET", put.key, value});
    if (put.ok() && session_.Below(kReceiptsPerWait) == 0) {
      Operation unrecorded = session_.Begin(Verb::kPut, put.key);
      put.shipped = session_.Send(unrecorded, {"WAITSITES", "1", absl::StrCat(kSiteWaitTime.count())}) > 0;
    }
    session_.Record(put);
  }
};

}  // namespace

std::unique_ptr<Worker> MakeCartWorker(Session& session, int keys) {
  return std::make_unique<CartWorker>(session, "cart:", keys);
}

std::unique_ptr<Worker> MakeDeleteWorker(Session& session, int keys) {
  return std::make_unique<DeleteWorker>(session, "delete:", keys);
}

std::unique_ptr<Worker> MakeExpiryWorker(Session& session, int keys) {
  return std::make_unique<ExpiryWorker>(session, "expiry:", keys);
}

std::unique_ptr<Worker> MakeSessionWorker(Session& session, int keys) {
  // Each protocol has its own key prefix, because the protocols use different buckets and a history doesn't record the
  // bucket.
  return std::make_unique<SessionWorker>(session, session.speaks_grpc() ? "login:" : "session:", keys);
}

std::unique_ptr<Worker> MakeReceiptWorker(Session& session, int keys) {
  return std::make_unique<ReceiptWorker>(session, "receipt:", keys);
}

}  // namespace henge::chaos
