// The plain port stands for one Redis. So a command about clients goes to the ports of all members as a question, and
// each answers for its own connections. The cluster port asks only its own node, since its clients ask all.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "coordinator/channels/port_questions.h"
#include "node/frontend/resp/port_context.h"
#include "node/frontend/sockets/port_session.h"

namespace henge {

// Each member has a range of the ids of clients, and of the slow log's entries. They stay exact as doubles.
inline constexpr uint64_t kIdsOfMember = 100'000'000'000;
inline uint64_t FirstIdOf(MemberId member) { return member.value() * kIdsOfMember; }
inline MemberId MemberOfClient(uint64_t id) { return MemberId(static_cast<uint32_t>(id / kIdsOfMember)); }

// Suspends the running command until the ports that it covers have answered.
using AnswersStep = absl::AnyInvocable<void(RespSession&, const PortAnswers&)>;
void AskPorts(RespSession& session, ChannelCall question, AnswersStep then);
// Asks the one port that may have the client `question.session`. `done` runs on the control loop.
void AskPortOfClient(PortContext& port, ChannelCall question, PortQuestions::Done done);
int64_t SumOfCounts(const PortAnswers& answers);

// The answers of this node. Each is in the file of its command.
void ListClientsHere(SessionHost& host, const ChannelCall& question, PortAnswerFn done);
void KillClientsHere(SessionHost& host, const ChannelCall& question, PortAnswerFn done);
bool UnblockClientHere(RespSession& client, const ChannelCall& question);
bool RedirectHere(RespSession& client, const ChannelCall& question);
ChannelAnswer ListSlowCommandsHere(PortContext& port, const ChannelCall& question);
void ConfigureHere(PortContext& port, const ChannelCall& question);

// Owned by the RespServer; control loop only.
class MemberPort final : public PortService {
 public:
  MemberPort(PortContext& port, SessionHost& host) : port_(port), host_(host) {}

  void Answer(const ChannelCall& question, PortAnswerFn done) override;
  void CountClients(MemberSummary* summary) override;

 private:
  // Collects this node's commands for a client of another member.
  struct RemoteMonitor {
    std::shared_ptr<Mailbox> mailbox;
    TimerId end;
  };

  // The answer counts the client if it exists, and `use` returns true.
  void VisitClient(const ChannelCall& question, bool (*use)(RespSession&, const ChannelCall&), PortAnswerFn done);
  ChannelAnswer TakeMonitoredCommands(uint64_t client);

  PortContext& port_;
  SessionHost& host_;
  std::map<uint64_t, RemoteMonitor> monitors_;
};

}  // namespace henge
