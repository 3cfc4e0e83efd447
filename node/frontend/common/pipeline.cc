#include "node/frontend/common/pipeline.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace henge {
namespace {

constexpr size_t kExpectedBatch = 16;

}  // namespace

// Where the large reads of one shard reserve room for their replies. Used on that shard's loop only.
class Pipeline::Outlet final : public ReplyOutlet {
 public:
  Outlet(Pipeline& pipeline, int shard) : pipeline_(pipeline), shard_(shard) {}

  Room Reserve(size_t bytes, MonotonicTime now) override {
    UnreadReplies& all = pipeline_.unread_.all();
    {
      const std::lock_guard lock(pipeline_.mutex_);
      if (pipeline_.aborted_) return Room::kClosed;
      const size_t held = pipeline_.unread_.bytes() + pipeline_.reserved_bytes_;
      const size_t most = std::min({all.reservable(), all.share_max(), pipeline_.limits_.reply_bytes_max});
      if (held > 0 && held + bytes > most && !HoldsUpTheOthers()) return Room::kLater;
    }
    // Without the lock: it may abort pipelines, this one too.
    const Room room = all.Reserve(bytes, now);
    if (room != Room::kReserved) return room;
    const std::lock_guard lock(pipeline_.mutex_);
    pipeline_.reserved_bytes_ += bytes;
    reserved_bytes_ += bytes;
    return room;
  }

  void Release(size_t bytes) override {
    pipeline_.unread_.all().Release(bytes);
    const std::lock_guard lock(pipeline_.mutex_);
    pipeline_.reserved_bytes_ -= bytes;
    reserved_bytes_ -= bytes;
  }

  bool has_one_caller() const override { return true; }

  // Whether this turn of the loop already ends with a wake-up.
  bool wakes = false;

 private:
  // Later replies may fill the room while the first request waits for it. No reading by the client frees it then.
  bool HoldsUpTheOthers() const {
    if (pipeline_.places_.empty() || pipeline_.taken_bytes_ > 0 || reserved_bytes_ > 0) return false;
    const Place& first = pipeline_.places_.front();
    return first.shard == shard_ && !first.reply.has_value();
  }

  Pipeline& pipeline_;
  const int shard_;
  size_t reserved_bytes_ = 0;
};

std::shared_ptr<Pipeline> Pipeline::Make(Node& node, UnreadReplies& unread, PipelineLimits limits,
                                         std::function<void()> wake) {
  return std::shared_ptr<Pipeline>(new Pipeline(node, unread, limits, std::move(wake)));
}

Pipeline::Pipeline(Node& node, UnreadReplies& unread, PipelineLimits limits, std::function<void()> wake)
    : node_(node),
      limits_(limits),
      wake_(std::move(wake)),
      batch_(node, kExpectedBatch),
      unread_(unread, [this](const absl::Status& why) { Abort(why); }) {
  outlets_.reserve(static_cast<size_t>(node.shard_count()));
  for (int shard = 0; shard < node.shard_count(); ++shard) outlets_.push_back(std::make_unique<Outlet>(*this, shard));
}

Pipeline::~Pipeline() = default;

bool Pipeline::HasRoom() const {
  const std::lock_guard lock(mutex_);
  return end_.ok() && places_.size() < limits_.requests_max && request_bytes_ < limits_.request_bytes_max &&
         unread_.bytes() < limits_.reply_bytes_max;
}

void Pipeline::Add(Pass<ClientRequest> pass, Encode encode) {
  const ClientRequest& request = pass.request();
  const size_t bytes = request.key.size() + request.value.size() + request.context.size();
  const std::lock_guard lock(mutex_);
  if (aborted_) return;
  const int shard = batch_.Add({std::move(pass), first_ + places_.size(), std::move(encode)});
  places_.push_back({.shard = shard, .request_bytes = bytes});
  request_bytes_ += bytes;
}

void Pipeline::AddAnswered(std::string reply) {
  const std::lock_guard lock(mutex_);
  if (aborted_) return;
  unread_.Add(reply.size());
  places_.push_back({.reply = std::move(reply)});
}

void Pipeline::HandOver() {
  batch_.HandOver(
      [self = shared_from_this()](int shard, std::vector<Call> calls) { self->Serve(shard, std::move(calls)); });
  unread_.KeepBound();
}

void Pipeline::Serve(int shard, std::vector<Call> calls) {
  for (Call& call : calls) {
    node_.shard(shard).HandleClient(
        std::move(call.pass),
        [self = shared_from_this(), shard, number = call.number, encode = std::move(call.encode)](
            ClientReply reply) mutable { self->Answer(shard, number, encode(std::move(reply))); },
        outlets_[static_cast<size_t>(shard)].get());
  }
}

void Pipeline::Answer(int shard, uint64_t number, std::string reply) {
  {
    const std::lock_guard lock(mutex_);
    if (!aborted_) {
      Place& place = places_[number - first_];
      request_bytes_ -= place.request_bytes;
      unread_.Add(reply.size());
      place.reply = std::move(reply);
    }
  }
  // One wake-up for all replies of the turn. The closure also keeps the outlet until the request has released its room.
  Outlet& outlet = *outlets_[static_cast<size_t>(shard)];
  if (std::exchange(outlet.wakes, true)) return;
  node_.executor(shard).AtTurnEnd(TurnPhase::kSend, [self = shared_from_this(), &outlet] {
    outlet.wakes = false;
    self->unread_.KeepBound();
    self->wake_();
  });
}

std::string Pipeline::TakeReplies() {
  std::string replies;
  const std::lock_guard lock(mutex_);
  for (; !places_.empty() && places_.front().reply.has_value(); ++first_) {
    std::string& next = *places_.front().reply;
    if (replies.empty()) {
      replies = std::move(next);
    } else {
      replies += next;
    }
    places_.pop_front();
  }
  taken_bytes_ += replies.size();
  return replies;
}

void Pipeline::NoteSent(size_t bytes) {
  const std::lock_guard lock(mutex_);
  // The node takes each call for a sign that the client reads.
  if (aborted_ || bytes == 0) return;
  HENGE_CHECK(bytes <= taken_bytes_);
  taken_bytes_ -= bytes;
  unread_.Remove(bytes);
}

void Pipeline::Finish(const absl::Status& why) {
  HENGE_CHECK(!why.ok());
  {
    const std::lock_guard lock(mutex_);
    end_.Update(why);
  }
  wake_();
}

void Pipeline::Abort(const absl::Status& why) {
  HENGE_CHECK(!why.ok());
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(aborted_, true)) return;
    end_ = why;
    places_.clear();
    unread_.Remove(unread_.bytes());
  }
  wake_();
}

absl::Status Pipeline::ended() const {
  const std::lock_guard lock(mutex_);
  return aborted_ || (places_.empty() && taken_bytes_ == 0) ? end_ : absl::OkStatus();
}

}  // namespace henge
