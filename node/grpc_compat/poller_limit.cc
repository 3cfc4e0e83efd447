#include "node/grpc_compat/poller_limit.h"

#include <condition_variable>
#include <mutex>
#include <thread>

#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/security/credentials.h>

#include "build_choices.h"

namespace henge {

#if HENGE_PARKED_POLLER

namespace {

// gRPC takes half of the cores, but never less than two threads.
constexpr unsigned kCoresForTwoThreads = 5;
constexpr char kNowhere[] = "unix:/nonexistent/henge";

}  // namespace

// A call that fails at once. Its callback then keeps the thread that runs it.
class PollerLimit::Parking {
 public:
  // The callback must not own this object. With it, it would release the channel on gRPC's own thread, and gRPC crashes
  // if that was the last one of the process.
  void Park() {
    stub_.UnaryCall(&context_, "/henge.v1.None/None", {}, &request_, &reply_, [this](grpc::Status) { Hold(); });
  }

  void Release() {
    std::unique_lock lock(mutex_);
    released_ = true;
    changed_.notify_all();
    changed_.wait(lock, [this] { return over_; });
  }

 private:
  void Hold() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return released_; });
    over_ = true;
    changed_.notify_all();
  }

  grpc::TemplatedGenericStub<grpc::ByteBuffer, grpc::ByteBuffer> stub_{
      grpc::CreateChannel(kNowhere, grpc::InsecureChannelCredentials())};
  grpc::ClientContext context_;
  grpc::Slice nothing_;
  grpc::ByteBuffer request_{&nothing_, 1};  // a buffer without slices is no message
  grpc::ByteBuffer reply_;

  std::mutex mutex_;
  std::condition_variable changed_;
  // Protected by mutex_:
  bool released_ = false;
  bool over_ = false;
};

PollerLimit::PollerLimit() {
  if (std::thread::hardware_concurrency() > kCoresForTwoThreads) return;
  parking_ = std::make_unique<Parking>();
  parking_->Park();
}

PollerLimit::~PollerLimit() {
  if (parking_ != nullptr) parking_->Release();
}

#else

class PollerLimit::Parking {};

PollerLimit::PollerLimit() = default;
PollerLimit::~PollerLimit() = default;

#endif

}  // namespace henge
