// Carts with siblings, deletes and expiry.
#include <deque>

#include "tools/chaos/workloads/worker.h"

namespace henge::chaos {
namespace {

constexpr Millis kShortTtl{1000};
constexpr Millis kLongTtl = std::chrono::hours(48);  // beyond the longest run

// Clients read a cart's siblings, and replace them all, or delete them. Some don't read first.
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

// Each key is written once, so that no later write hides a loss or a return.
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

}  // namespace henge::chaos
