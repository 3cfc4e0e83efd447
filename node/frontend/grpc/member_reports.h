// The members' reports on themselves, for the console of this node.
//
// Newest() returns what has come, and asks again if the last questions are a while ago. So members are asked only while
// somebody looks, and no more often if many do. After a pause it waits for the answers, two seconds at most, because
// old reports say nothing about now. Any thread but that of a loop. Owned by the process's set-up code, which ends the
// node's loops before this object.
#pragma once

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <grpcpp/server_builder.h>

#include "core/model/ring/ring.h"
#include "core/runtime/clock.h"
#include "henge/v1/admin.pb.h"
#include "node/frontend/grpc/admin_server.h"
#include "node/peer/peer_hub.h"
#include "node/shards/node.h"

namespace henge {

struct MemberReport {
  std::shared_ptr<const v1::NodeStatusReply> status;  // the newest; null: none has come yet
  MonotonicTime came;                                 // when it did
  std::string silent;                                 // why the last question got no answer; empty: it got one
};

class MemberReports {
 public:
  MemberReports(Node& node, AdminServer& own, PeerHub& peers, const PeerServer& callers, const Clock& clock);
  ~MemberReports();
  MemberReports(const MemberReports&) = delete;
  MemberReports& operator=(const MemberReports&) = delete;

  // Serves henge.v1.Report, by which the other members ask this one.
  void Register(grpc::ServerBuilder* peers);

  struct Look {
    std::map<MemberId, MemberReport> members;
    std::shared_ptr<const v1::PlanReply> moves;  // how far they are; null: nothing moves, or nobody has said yet
  };
  Look Newest(const Ring& ring);

 private:
  class Service;
  struct Question;
  struct Entry {
    MemberReport report;
    bool waits = false;    // for an answer
    MonotonicTime asked;   // when the question went out
    bool current = false;  // a question since the last pause has ended
  };

  void AskMember(MemberId member);
  void AskPeer(MemberId member);
  void AskForMoves();
  void Note(MemberId member, const absl::Status& outcome, std::shared_ptr<const v1::NodeStatusReply> status);

  Node& node_;
  AdminServer& own_;
  PeerHub& peers_;
  const Clock& clock_;
  std::unique_ptr<Service> service_;

  std::mutex mutex_;
  std::condition_variable answered_;
  // Protected by mutex_:
  MonotonicTime asked_;
  MonotonicTime wait_until_;  // for the first answers after a pause
  std::map<MemberId, Entry> entries_;
  std::map<MemberId, std::shared_ptr<Question>> questions_;  // to peers; null once answered
  std::shared_ptr<const v1::PlanReply> moves_;
  bool moves_wait_ = false;
  bool moves_current_ = false;
};

}  // namespace henge
