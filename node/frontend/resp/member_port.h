// Runs commands about clients, such as CLIENT LIST, across the cluster. The plain (non-cluster) ports of all nodes
// together act as one Redis. So such a command goes to every member as a question, and each member answers for its own
// connections. At the cluster port the command covers only this node, because cluster clients ask every node
// themselves.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "coordinator/channels/port_questions.h"
#include "node/frontend/resp/port_context.h"
#include "node/frontend/sockets/port_session.h"

namespace henge {

// Each member has a range of this many ids for its clients and slow log entries. The ranges are small enough that a
// client which parses an id as a double loses no digits.
inline constexpr uint64_t kIdsOfMember = 100'000'000'000;
inline uint64_t FirstIdOf(MemberId member) { return member.value() * kIdsOfMember; }
inline MemberId MemberOfClient(uint64_t id) { return MemberId(static_cast<uint32_t>(id / kIdsOfMember)); }

// AskPorts() suspends the running command, sends `question` to all members, and runs `then` with their answers. At the
// cluster port it asks only this node.
using AnswersStep = absl::AnyInvocable<void(RespSession&, const PortAnswers&)>;
void AskPorts(RespSession& session, ChannelCall question, AnswersStep then);
// Sends `question` to the member whose id range contains the client `question.session`. `done` runs on the control
// loop.
void AskPortOfClient(PortContext& port, ChannelCall question, PortQuestions::Done done);
int64_t SumOfCounts(const PortAnswers& answers);

// These functions answer a member's question about this node's clients. Each is defined in the file of its command.
void ListClientsHere(SessionHost& host, const ChannelCall& question, PortAnswerFn done);
void KillClientsHere(SessionHost& host, const ChannelCall& question, PortAnswerFn done);
bool UnblockClientHere(RespSession& client, const ChannelCall& question);
bool RedirectHere(RespSession& client, const ChannelCall& question);
ChannelAnswer ListSlowCommandsHere(PortContext& port, const ChannelCall& question);
void ConfigureHere(PortContext& port, const ChannelCall& question);

// Answers the members' questions for this node's Redis port. The RespServer owns it, and it runs on the control loop.
class MemberPort final : public PortService {
 public:
  MemberPort(PortContext& port, SessionHost& host) : port_(port), host_(host) {}

  void Answer(const ChannelCall& question, PortAnswerFn done) override;
  void CountClients(MemberSummary* summary) override;

 private:
  // Collects this node's commands for a MONITOR client that is connected to another member.
  struct RemoteMonitor {
    std::shared_ptr<Mailbox> mailbox;
    TimerId end;
  };

  // Runs `use` on the client `question.session`. The answer's count is 1 if that client exists and `use` returns true.
  void VisitClient(const ChannelCall& question, bool (*use)(RespSession&, const ChannelCall&), PortAnswerFn done);
  ChannelAnswer TakeMonitoredCommands(uint64_t client);

  PortContext& port_;
  SessionHost& host_;
  std::map<uint64_t, RemoteMonitor> monitors_;
};

}  // namespace henge
