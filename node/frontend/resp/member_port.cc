#include "node/frontend/resp/member_port.h"

#include <utility>

#include "coordinator/watch/key_tracker.h"
#include "node/frontend/resp/resp_session.h"

namespace henge {
namespace {

// This node stops collecting commands for a MONITOR client of another member if that member has not polled for this
// long.
constexpr Duration kRemoteMonitorLife = 3 * kChannelTimeout;

void AskOnControlLoop(PortContext& port, ChannelCall question, std::optional<MemberId> only, PortQuestions::Done done) {
  port.WithChannels([question = std::move(question), only, done = std::move(done)](ChannelHub& hub) mutable {
    hub.questions().Ask(question, only, std::move(done));
  });
}

}  // namespace

void AskPorts(RespSession& session, ChannelCall question, AnswersStep then) {
  std::optional<MemberId> only;
  if (session.at_cluster_port()) only = session.port().node.self();
  AskOnControlLoop(session.port(), std::move(question), only, session.Await<PortAnswers>(std::move(then)));
}

void AskPortOfClient(PortContext& port, ChannelCall question, PortQuestions::Done done) {
  const MemberId member = MemberOfClient(question.session);
  AskOnControlLoop(port, std::move(question), member, std::move(done));
}

int64_t SumOfCounts(const PortAnswers& answers) {
  int64_t sum = 0;
  for (const auto& [member, answer] : answers) {
    for (const uint32_t count : answer.counts) sum += count;
  }
  return sum;
}

void MemberPort::Answer(const ChannelCall& question, PortAnswerFn done) {
  using Op = ChannelCall::Op;
  switch (question.op) {
    case Op::kListClients:
      return ListClientsHere(host_, question, std::move(done));
    case Op::kKillClients:
      return KillClientsHere(host_, question, std::move(done));
    case Op::kUnblockClient:
      return VisitClient(question, UnblockClientHere, std::move(done));
    case Op::kFindClient:
    case Op::kInvalidate:
      return VisitClient(question, RedirectHere, std::move(done));
    case Op::kListSlowCommands:
      return done(ListSlowCommandsHere(port_, question));
    case Op::kResetSlowLog:
      port_.slow_log.Clear();
      return done({});
    case Op::kConfigure:
      ConfigureHere(port_, question);
      return done({});
    case Op::kMonitor:
      return done(TakeMonitoredCommands(question.session));
    default:
      return done({});
  }
}

void MemberPort::CountClients(MemberSummary* summary) {
  for (int thread = 0; thread < port_.node.shard_count(); ++thread) {
    const RespFigures& figures = port_.stats.OfThread(thread).figures;
    summary->clients += figures.connections;
    summary->blocked_clients += figures.blocked;
  }
  summary->clients_max = port_.options.connections_max;
  summary->tracking_clients = port_.node.tracker().metrics().clients;
  summary->subscribed_clients = port_.node.channels().figures().subscribers;
}

// If the client has disconnected, the callback given to Visit() is destroyed without running. The answer is therefore
// sent by the deleter of `count`, which runs whether or not the callback does.
void MemberPort::VisitClient(const ChannelCall& question, bool (*use)(RespSession&, const ChannelCall&),
                             PortAnswerFn done) {
  std::shared_ptr<uint32_t> count(new uint32_t(0), [done = std::move(done)](uint32_t* result) mutable {
    done({.counts = {*std::unique_ptr<uint32_t>(result)}});
  });
  host_.Visit(question.session, StepOf<RespSession>([count = std::move(count), use, question](RespSession& client) {
                if (use(client, question)) *count = 1;
              }));
}

ChannelAnswer MemberPort::TakeMonitoredCommands(uint64_t client) {
  if (MemberOfClient(client) == port_.node.self()) return {};
  Executor& loop = port_.node.executor(0);
  RemoteMonitor& monitor = monitors_[client];
  if (monitor.mailbox == nullptr) {
    monitor.mailbox = std::make_shared<Mailbox>(client, [] {});
    port_.monitors.Add(monitor.mailbox);
  } else {
    loop.Cancel(monitor.end);
  }
  monitor.end = loop.RunAt(port_.clock.Now() + kRemoteMonitorLife, [this, client] {
    port_.monitors.Remove(client);
    monitors_.erase(client);
  });
  const std::optional<std::vector<Mailbox::Letter>> letters = monitor.mailbox->Take();
  if (!letters.has_value()) return {.too_many = true};
  ChannelAnswer answer;
  for (const Mailbox::Letter& letter : *letters) answer.names.push_back(letter.message->payload);
  return answer;
}

}  // namespace henge
