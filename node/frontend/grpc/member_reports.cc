#include "node/frontend/grpc/member_reports.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <grpcpp/client_context.h>

#include "henge/v1/console.grpc.pb.h"
#include "node/frontend/grpc/orders/topology_calls.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

constexpr Duration kReportInterval = std::chrono::seconds(1);
constexpr auto kReportTime = std::chrono::milliseconds(1500);
// After which this node itself counts as silent: one of its loops hangs.
constexpr Duration kOwnAnswerTime = std::chrono::seconds(3);
// Longer than the page of the console waits between two looks.
constexpr Duration kPauseMin = std::chrono::seconds(4);
constexpr Duration kFirstAnswersTime = std::chrono::seconds(2);
constexpr char kNoAnswer[] = "it does not answer";

// For people, without gRPC's details.
std::string WhySilent(const absl::Status& outcome) {
  switch (outcome.code()) {
    case absl::StatusCode::kOk:
      return "";
    case absl::StatusCode::kDeadlineExceeded:
      return kNoAnswer;
    case absl::StatusCode::kUnimplemented:
      return "its version does not report to other members";
    default:
      return "there is no connection to it";
  }
}

}  // namespace

// One call to a peer.
struct MemberReports::Question {
  grpc::ClientContext context;
  v1::NodeStatusRequest request;
  std::shared_ptr<v1::NodeStatusReply> reply = std::make_shared<v1::NodeStatusReply>();
  std::unique_ptr<v1::Report::Stub> stub;
};

class MemberReports::Service : public v1::Report::WithCallbackMethod_GetStatus<v1::Report::Service> {
 public:
  Service(AdminServer& own, const PeerServer& callers) : own_(own), callers_(callers) {}

  grpc::ServerUnaryReactor* GetStatus(grpc::CallbackServerContext* context, const v1::NodeStatusRequest*,
                                      v1::NodeStatusReply* reply) override {
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    if (const absl::Status lapsed = callers_.CheckCertificate(*context); !lapsed.ok()) {
      reactor->Finish(ToGrpc(lapsed));
      return reactor;
    }
    own_.GetStatus(reply, [reactor] { reactor->Finish(grpc::Status::OK); });
    return reactor;
  }

 private:
  AdminServer& own_;
  const PeerServer& callers_;
};

MemberReports::MemberReports(Node& node, AdminServer& own, PeerHub& peers, const PeerServer& callers,
                             const Clock& clock)
    : node_(node), own_(own), peers_(peers), clock_(clock), service_(std::make_unique<Service>(own, callers)) {}

// gRPC may answer a cancelled call at once, on this thread.
MemberReports::~MemberReports() {
  std::unique_lock lock(mutex_);
  const std::map<MemberId, std::shared_ptr<Question>> open = questions_;
  lock.unlock();
  for (const auto& [member, question] : open) {
    if (question != nullptr) question->context.TryCancel();
  }
  lock.lock();
  answered_.wait(lock, [this] { return questions_.empty(); });
}

void MemberReports::Register(grpc::ServerBuilder* peers) { peers->RegisterService(service_.get()); }

MemberReports::Look MemberReports::Newest(const Ring& ring) {
  std::vector<MemberId> due;
  bool moves_due = false;
  {
    std::lock_guard lock(mutex_);
    const ClusterState& state = ring.state();
    std::erase_if(entries_, [&state](const auto& entry) { return state.FindMember(entry.first) == nullptr; });
    if (state.moves.empty()) moves_ = nullptr;
    if (const MonotonicTime now = clock_.Now(); asked_ == MonotonicTime() || now - asked_ >= kReportInterval) {
      const bool paused = asked_ == MonotonicTime() || now - asked_ >= kPauseMin;
      asked_ = now;
      if (paused) moves_current_ = false;
      for (const Member& member : state.members) {
        const bool first = paused || !entries_.contains(member.id);
        Entry& entry = entries_[member.id];
        if (first) {
          entry.current = false;
          wait_until_ = now + kFirstAnswersTime;
        }
        if (std::exchange(entry.waits, true)) continue;
        entry.asked = now;
        // A new entry may still have a question under way: another thread had a ring without this member.
        if (!questions_.contains(member.id)) due.push_back(member.id);
      }
      moves_due = !state.moves.empty() && !std::exchange(moves_wait_, true);
    }
  }
  for (MemberId member : due) AskMember(member);
  if (moves_due) AskForMoves();
  std::unique_lock lock(mutex_);
  answered_.wait_for(lock, wait_until_ - std::min(wait_until_, clock_.Now()), [this] {
    return (moves_current_ || !moves_wait_) &&
           std::ranges::all_of(entries_, [](const auto& entry) { return entry.second.current; });
  });
  Look look{.moves = moves_current_ ? moves_ : nullptr};
  for (const auto& [member, entry] : entries_) {
    MemberReport& report = look.members[member] = entry.report;
    if (!entry.current || (entry.waits && clock_.Now() - entry.asked > kOwnAnswerTime)) report.silent = kNoAnswer;
  }
  return look;
}

void MemberReports::AskMember(MemberId member) {
  if (member != node_.self()) return AskPeer(member);
  auto status = std::make_shared<v1::NodeStatusReply>();
  own_.GetStatus(status.get(), [this, member, status] { Note(member, absl::OkStatus(), status); });
}

void MemberReports::AskPeer(MemberId member) {
  const std::shared_ptr<grpc::Channel> channel = peers_.ChannelTo(member);
  if (channel == nullptr) return Note(member, absl::UnavailableError("no channel"), nullptr);
  auto question = std::make_shared<Question>();
  question->stub = v1::Report::NewStub(channel);
  question->context.set_deadline(std::chrono::system_clock::now() + kReportTime);
  {
    std::lock_guard lock(mutex_);
    questions_[member] = question;
  }
  question->stub->async()->GetStatus(
      &question->context, &question->request, question->reply.get(),
      [this, member, reply = question->reply](const grpc::Status& status) {
        // One of the two has moved.
        const bool other = status.ok() && MemberId(reply->member()) != member;
        Note(member, other ? absl::UnavailableError("another member answers at its address") : FromGrpc(status), reply);
      });
}

void MemberReports::AskForMoves() {
  auto moves = std::make_shared<v1::PlanReply>();
  GetProgressOf(node_, moves.get(), [this, moves] {
    std::lock_guard lock(mutex_);
    moves_ = moves;
    moves_wait_ = false;
    moves_current_ = true;
    answered_.notify_all();
  });
}

void MemberReports::Note(MemberId member, const absl::Status& outcome,
                         std::shared_ptr<const v1::NodeStatusReply> status) {
  {
    std::unique_lock lock(mutex_);
    if (const auto found = questions_.find(member); found != questions_.end()) {
      // The question holds a channel, which must be released before the destructor returns. gRPC crashes if one of its
      // own threads releases the last channel of the process.
      const std::shared_ptr<Question> answered = std::move(found->second);
      lock.unlock();
    }
  }
  std::lock_guard lock(mutex_);
  questions_.erase(member);
  if (const auto found = entries_.find(member); found != entries_.end()) {
    Entry& entry = found->second;
    entry.waits = false;
    entry.current = true;
    entry.report.silent = WhySilent(outcome);
    if (outcome.ok()) entry.report.status = std::move(status);
    if (outcome.ok()) entry.report.came = clock_.Now();
  }
  answered_.notify_all();
}

}  // namespace henge
