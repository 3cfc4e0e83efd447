// Bad input for real processes. They must refuse it with a clear reason, without harm to other clients or to data.
#include <signal.h>

#include <chrono>
#include <fstream>
#include <random>
#include <thread>

#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/channel_arguments.h>
#include <gtest/gtest.h>

#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_bad_input_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// The exit status and the messages of a henged that must not start.
struct Refused {
  int code;
  std::string text;
};
Refused RunRefused(const TempDir& scratch, std::vector<std::string> flags) {
  HengedProcess henged(scratch, std::move(flags));
  const auto exit = henged.AwaitExit();
  return {exit.has_value() ? exit->code : -1, henged.Stderr()};
}

std::vector<std::string> SingleFlags(const std::string& data_dir) {
  return {"--data-dir=" + data_dir, "--client-listen=" + FreeAddress(), "--peer-listen=" + FreeAddress()};
}

TEST(BadStart, AnotherProcessHasTheDataDirectory) {
  TempDir scratch;
  HengedProcess first(scratch, SingleFlags(scratch / "data"));
  ASSERT_TRUE(first.AwaitReady()) << first.Stderr();
  const Refused second = RunRefused(scratch, SingleFlags(scratch / "data"));
  EXPECT_EQ(second.code, 1);
  EXPECT_THAT(second.text, HasSubstr("lock"));
  RawClient client(first.client_address());
  EXPECT_TRUE(client.Put("k", "v").ok());
}

TEST(BadStart, TheDataBelongsToAnotherClusterOrMember) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.Start(0));
  cluster.process(0).Kill();
  const Refused foreign = RunRefused(cluster.scratch(), SingleFlags(cluster.DataDir(0)));
  EXPECT_EQ(foreign.code, 1);
  EXPECT_THAT(foreign.text, HasSubstr("belongs to the cluster of n1, n2, n3"));
  EXPECT_THAT(foreign.text, HasSubstr("nothing was changed"));
  const Refused renamed = RunRefused(cluster.scratch(), cluster.Flags(1, cluster.DataDir(0)));
  EXPECT_EQ(renamed.code, 1);
  EXPECT_THAT(renamed.text, HasSubstr("belongs to member n1"));
  ASSERT_TRUE(cluster.Start(0)) << cluster.process(0).Stderr();
}

TEST(BadStart, TheDataDirectoryCannotBeWritten) {
  TempDir scratch;
  std::ofstream(scratch / "file") << "no directory";
  const Refused refused = RunRefused(scratch, SingleFlags(scratch / "file/data"));
  EXPECT_EQ(refused.code, 1);
  EXPECT_THAT(refused.text, HasSubstr("file/data"));
}

TEST(BadStart, ThePortIsTaken) {
  TempDir scratch;
  HengedProcess first(scratch, SingleFlags(scratch / "a"));
  ASSERT_TRUE(first.AwaitReady()) << first.Stderr();
  for (const char* flag : {"--client-listen=", "--peer-listen="}) {
    std::vector<std::string> flags = SingleFlags(scratch / "b");
    flags.push_back(flag + first.client_address());
    const Refused refused = RunRefused(scratch, flags);
    EXPECT_EQ(refused.code, 1);
    EXPECT_THAT(refused.text, HasSubstr("can't listen on " + first.client_address()));
    EXPECT_THAT(refused.text, HasSubstr("Address already in use"));
  }
}

TEST(BadStart, TheConfigurationHasATypo) {
  TempDir scratch;
  std::ofstream(scratch / "henge.toml") << "[store]\nblock_cach = \"64MiB\"\n";
  const Refused refused = RunRefused(scratch, {"--config=" + (scratch / "henge.toml")});
  EXPECT_EQ(refused.code, 2);
  EXPECT_THAT(refused.text, HasSubstr("unknown setting store.block_cach"));
  EXPECT_THAT(refused.text, HasSubstr("did you mean store.block_cache?"));
}

// H5: two processes claim to be one member. The first one stays, and every peer refuses the second.
TEST(BadPeer, ASecondProcessOfAMemberIsRefused) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  std::vector<std::string> flags = cluster.Flags(2, cluster.scratch() / "copy");
  flags.push_back("--client-listen=" + FreeAddress());
  flags.push_back("--peer-listen=" + FreeAddress());
  HengedProcess second(cluster.scratch(), flags);
  ASSERT_TRUE(second.AwaitListening()) << second.Stderr();
  EXPECT_TRUE(cluster.process(0).AwaitStderr("SecondProcessRefused"));
  EXPECT_TRUE(cluster.process(1).AwaitStderr("SecondProcessRefused"));
  EXPECT_TRUE(second.AwaitStderr("another live process of member n3"));
  const auto through_second = RawClient(second.client_address()).Put("k", "second");
  EXPECT_EQ(through_second.status.error_code(), grpc::StatusCode::UNAVAILABLE);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(cluster.client(i).Put("k" + std::to_string(i), "v").ok());
  // Once the first process is gone, the peers accept a newer one of that member.
  second.Kill();
  cluster.process(2).Kill();
  ASSERT_TRUE(cluster.Start(2));
  EXPECT_TRUE(cluster.AwaitPeers(2, 2));
}

// H38: a node of another cluster dials this one.
TEST(BadPeer, ANodeOfAnotherClusterIsRefused) {
  HengedCluster cluster(1);
  ASSERT_TRUE(cluster.StartAll());
  TempDir scratch;
  const std::string mine = "a=" + FreeAddress() + "/" + FreeAddress();
  const std::string theirs = "b=" + cluster.client_address(0) + "/" + cluster.peer_address(0);
  HengedProcess stranger(scratch,
                         {"--name=a", "--initial-cluster=" + mine + "," + theirs, "--data-dir=" + (scratch / "a")});
  ASSERT_TRUE(stranger.AwaitListening()) << stranger.Stderr();
  EXPECT_TRUE(stranger.AwaitStderr("another cluster"));
  EXPECT_TRUE(cluster.process(0).AwaitStderr("ForeignPeerRefused"));
  EXPECT_TRUE(cluster.client(0).Put("k", "v").ok());
  // Nor does it join on the data of a first member.
  stranger.Kill();
  HengedProcess newcomer(scratch, {"--join=" + cluster.peer_address(0), "--data-dir=" + (scratch / "a"),
                                   "--client-listen=127.0.0.1:0", "--peer-listen=127.0.0.1:0"});
  EXPECT_TRUE(newcomer.AwaitStderr("belongs to a, a first member")) << newcomer.Stderr();
}

constexpr char kPreface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

// Whether a node closes a connection that sends nothing but pings.
bool EndsFloodOfPings(const std::string& address) {
  const std::string settings("\0\0\0\x04\0\0\0\0\0", 9);
  const std::string ping("\0\0\x08\x06\0\0\0\0\0pingpong", 17);
  std::string flood = kPreface + settings;
  for (int i = 0; i < 5000; ++i) flood += ping;
  // A busy machine may keep the node silent for longer than SendBytes() waits.
  for (int attempt = 0; attempt < 20; ++attempt) {
    if (SendBytes(address, flood)) return true;
  }
  return false;
}

TEST(BadBytes, GarbageOnEitherPortHurtsNobody) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  std::mt19937_64 rng(9);
  for (int round = 0; round < 6; ++round) {
    std::string noise(20'000, '\0');
    for (char& c : noise) c = static_cast<char>(rng());
    for (const std::string& address : {cluster.client_address(0), cluster.peer_address(0)}) {
      SendBytes(address, (round % 2 == 0 ? "" : kPreface) + noise);
      SendBytes(address, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    }
    const auto put = cluster.client(0).Put("k" + std::to_string(round), "v");
    EXPECT_TRUE(put.ok()) << put.status.error_message();
  }
  EXPECT_TRUE(EndsFloodOfPings(cluster.client_address(0)));
  EXPECT_TRUE(cluster.AwaitPeers(0, 2));
  EXPECT_TRUE(cluster.AwaitPeers(1, 2));
}

// Sends one message of raw bytes on a stream of `method`. Returns how the stream ended.
grpc::Status StreamOnce(const std::string& address, const std::string& method, const std::string& bytes) {
  auto channel = grpc::CreateChannel(address, grpc::InsecureChannelCredentials());
  grpc::TemplatedGenericStub<grpc::ByteBuffer, grpc::ByteBuffer> stub(channel);
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
  grpc::CompletionQueue queue;
  auto stream = stub.PrepareCall(&context, method, &queue);
  auto step = [&queue](auto start) {
    start();
    void* tag = nullptr;
    bool ok = false;
    return queue.Next(&tag, &ok) && ok;
  };
  grpc::Slice slice(bytes);
  grpc::ByteBuffer out(&slice, 1);
  grpc::ByteBuffer in;
  if (step([&] { stream->StartCall(nullptr); }) && step([&] { stream->Write(out, nullptr); })) {
    while (step([&] { stream->Read(&in, nullptr); })) {
    }
  }
  grpc::Status status;
  step([&] { stream->Finish(&status, nullptr); });
  return status;
}

TEST(BadBytes, AFrameThatIsNoneEndsItsStreamOnly) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  const std::string garbage = "\xff\xff\xff garbage";
  const grpc::Status client = StreamOnce(cluster.client_address(0), "/henge.v1.Kv/Session", garbage);
  EXPECT_EQ(client.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(client.error_message(), HasSubstr("ClientFrame"));
  const grpc::Status peer = StreamOnce(cluster.peer_address(0), "/henge.v1.Peer/Stream", garbage);
  EXPECT_EQ(peer.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  const grpc::Status silent = StreamOnce(cluster.peer_address(0), "/henge.v1.Peer/Stream", "");
  EXPECT_EQ(silent.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(silent.error_message(), HasSubstr("must say who it is"));
  EXPECT_EQ(cluster.client(0).Figure("henge_unknown_calls_refused_total"), 2u);
  EXPECT_TRUE(cluster.process(0).AwaitStderr("PeerCallRefused"));
  EXPECT_TRUE(cluster.client(0).Put("k", "v").ok());
  EXPECT_TRUE(cluster.AwaitPeers(0, 2));
}

TEST(BadRequest, IsRefusedWithTheReasonAndChangesNothing) {
  HengedCluster cluster(1);
  ASSERT_TRUE(cluster.StartAll());
  RawClient& client = cluster.client(0);
  auto refused = [](const RawClient::Result& result, const char* text) {
    EXPECT_EQ(result.status.error_code(), grpc::StatusCode::INVALID_ARGUMENT) << text;
    EXPECT_THAT(result.status.error_message(), HasSubstr(text));
  };
  refused(client.Put("", "v"), "key");
  refused(client.Put(std::string(4097, 'k'), "v"), "4096");
  refused(client.Put("k", std::string((1 << 20) + 1, 'v')), "1048576");
  EXPECT_EQ(client.Figure("henge_requests_refused_early_total"), 3u);
  refused(client.Get("k", 2), "r = 2 can't be met");
  for (const uint32_t w : {0, 9}) {
    v1::Request request;
    request.set_key("k");
    request.set_value("v");
    request.set_quorum(w);
    refused(client.Call(v1::OP_PUT, request), ("w = " + std::to_string(w) + " can't be met").c_str());
  }
  v1::Request none;
  none.set_key("k");
  none.set_quorum(0);
  refused(client.Call(v1::OP_GET, none), "r = 0 can't be met");
  ASSERT_TRUE(client.Put("other", "v").ok());
  const std::string context = client.Get("other").reply.context();
  refused(client.Put("k", "v", context), "another key");
  refused(client.Put("other", "w", context.substr(0, context.size() - 1)), "context");
  HengedCluster elsewhere(3);
  ASSERT_TRUE(elsewhere.StartAll());
  ASSERT_TRUE(elsewhere.client(0).Put("other", "v").ok());
  refused(client.Put("other", "w", elsewhere.client(0).Get("other").reply.context()), "another cluster");
  EXPECT_TRUE(client.Get("k").reply.values().empty());
  EXPECT_THAT(client.Get("other").reply.values(), ElementsAre("v"));
}

// A client sends many requests and disconnects before the replies.
TEST(BadClient, OneThatVanishesMidStreamCostsNobodyAnything) {
  HengedCluster cluster(3);
  ASSERT_TRUE(cluster.StartAll());
  for (int round = 0; round < 5; ++round) {
    auto channel = grpc::CreateChannel(cluster.client_address(0), grpc::InsecureChannelCredentials());
    auto stub = v1::Kv::NewStub(channel);
    grpc::ClientContext context;
    auto session = stub->Session(&context);
    v1::ClientFrame frame;
    for (uint64_t i = 0; i < 500; ++i) {
      v1::Request* request = frame.add_requests();
      request->set_id(i);
      request->set_op(v1::OP_PUT);
      request->set_key("gone-" + std::to_string(round) + "-" + std::to_string(i));
      request->set_value(std::string(1000, 'v'));
    }
    ASSERT_TRUE(session->Write(frame));
    context.TryCancel();
    session->Finish();
    EXPECT_TRUE(cluster.client(0).Put("k" + std::to_string(round), "v").ok());
  }
  // It leaves no work behind: a drain finds the node idle at once.
  const auto start = std::chrono::steady_clock::now();
  cluster.process(0).Signal(SIGTERM);
  const auto exit = cluster.process(0).AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_EQ(exit->code, 0) << cluster.process(0).Stderr();
  EXPECT_LT(std::chrono::steady_clock::now() - start, std::chrono::seconds(8));
}

// Clients that ask for a value and don't read the answer.
class SilentClients {
 public:
  explicit SilentClients(const std::string& address) {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);  // else gRPC itself reads ahead
    stub_ = v1::Kv::NewStub(grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments));
    get_.set_op(v1::OP_GET);
    get_.set_key("k");
  }
  ~SilentClients() {
    for (auto& context : contexts_) context->TryCancel();
    for (auto& stream : streams_) stream->Finish();
    queue_.Shutdown();
    while (Next()) {
    }
  }

  // Returns once the answer has begun.
  void Call() {
    calls_.push_back(stub_->PrepareAsyncGet(NewContext(), get_, &queue_));
    calls_.back()->StartCall();
    calls_.back()->ReadInitialMetadata(nullptr);
    ASSERT_TRUE(Next());
  }
  void Stream() {
    v1::ClientFrame frame;
    *frame.add_requests() = get_;
    streams_.push_back(stub_->Session(NewContext()));
    ASSERT_TRUE(streams_.back()->Write(frame));
  }

  grpc::Status EndOfFirstCall() {
    v1::Reply reply;
    grpc::Status status;
    calls_.front()->Finish(&reply, &status, nullptr);
    EXPECT_TRUE(Next());
    return status;
  }
  bool LastStreamIsAnswered() {
    v1::ServerFrame answer;
    return streams_.back()->Read(&answer) && answer.replies_size() == 1;
  }

 private:
  grpc::ClientContext* NewContext() { return contexts_.emplace_back(std::make_unique<grpc::ClientContext>()).get(); }
  bool Next() {
    void* tag = nullptr;
    bool ok = false;
    return queue_.Next(&tag, &ok);
  }

  std::unique_ptr<v1::Kv::Stub> stub_;
  v1::Request get_;
  grpc::CompletionQueue queue_;
  std::vector<std::unique_ptr<grpc::ClientContext>> contexts_;
  std::vector<std::unique_ptr<grpc::ClientAsyncResponseReader<v1::Reply>>> calls_;
  std::vector<std::unique_ptr<grpc::ClientReaderWriter<v1::ClientFrame, v1::ServerFrame>>> streams_;
};

TEST(BadClient, ThoseThatReadNothingAreCutOffAndOthersAreServed) {
  TempDir scratch;
  std::vector<std::string> flags = SingleFlags(scratch / "data");
  flags.emplace_back("--limits-reply-memory=16MiB");
  HengedProcess henged(scratch, flags);
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  RawClient client(henged.client_address());
  ASSERT_TRUE(client.Put("k", std::string(1 << 20, 'v')).ok());
  SilentClients silent(henged.client_address());
  for (int i = 0; i < 10; ++i) silent.Call();
  EXPECT_EQ(client.Figure("henge_unread_calls_ended_total"), 0u);
  for (int i = 0; i < 10; ++i) silent.Stream();
  EXPECT_TRUE(HengedCluster::AwaitTrue([&client] { return client.Figure("henge_unread_calls_ended_total") > 0; }));
  const grpc::Status ended = silent.EndOfFirstCall();
  EXPECT_EQ(ended.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_THAT(ended.error_message(), HasSubstr("read replies as they come"));
  EXPECT_TRUE(silent.LastStreamIsAnswered());
  EXPECT_TRUE(client.Get("k").ok());
}

// In MiB.
uint64_t PeakMemoryOf(pid_t pid) {
  std::ifstream status("/proc/" + std::to_string(pid) + "/status");
  std::string word;
  while (status >> word && word != "VmHWM:") {
  }
  uint64_t kibibytes = 0;
  EXPECT_TRUE(status >> kibibytes);
  return kibibytes >> 10;
}

TEST(BadClient, OneThatAsksForManyLargeValuesAtOnceGetsThemInTurn) {
  constexpr int kGets = 300;
  TempDir scratch;
  std::vector<std::string> flags = SingleFlags(scratch / "data");
  flags.emplace_back("--limits-reply-memory=16MiB");
  HengedProcess henged(scratch, flags);
  ASSERT_TRUE(henged.AwaitReady()) << henged.Stderr();
  RawClient client(henged.client_address());
  ASSERT_TRUE(client.Put("k", std::string(900'000, 'v')).ok());
  [[maybe_unused]] const uint64_t before = PeakMemoryOf(henged.pid());
  v1::ClientFrame frame;
  for (int i = 0; i < kGets; ++i) {
    v1::Request* get = frame.add_requests();
    get->set_op(v1::OP_GET);
    get->set_key("k");
    get->set_budget_us(60'000'000);
  }
  grpc::ClientContext context;
  const auto stream = client.kv().Session(&context);
  ASSERT_TRUE(stream->Write(frame) && stream->WritesDone());
  int values = 0;
  for (v1::ServerFrame answer; stream->Read(&answer);) {
    for (const v1::Reply& reply : answer.replies()) values += reply.values_size();
  }
  EXPECT_TRUE(stream->Finish().ok());
  EXPECT_EQ(values, kGets);
  EXPECT_GT(client.Figure("henge_read_memory_waits_total"), 0u);
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // these keep freed memory
  EXPECT_LT(PeakMemoryOf(henged.pid()) - before, 150u);
#endif
}

}  // namespace henged_bad_input_test
}  // namespace henge::chaos
