// Real nodes with an access file: who may do what, and what happens when the file changes.
#include <signal.h>

#include <gmock/gmock.h>
#include <google/protobuf/dynamic_message.h>
#include <grpcpp/generic/generic_stub.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "henge/watch.h"
#include "platform/tls/token.h"
#include "tests/integration/harness/henge_command.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/integration/harness/henged_process.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_access_test {

using google::protobuf::Message;
using google::protobuf::MethodDescriptor;
using google::protobuf::ServiceDescriptor;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr auto kUnauthenticated = static_cast<int>(absl::StatusCode::kUnauthenticated);
constexpr auto kDenied = static_cast<int>(absl::StatusCode::kPermissionDenied);

// One node, and a token for each client.
class HengedAccess : public ::testing::Test {
 protected:
  std::string TokenFile(const std::string& name) const { return scratch_ / (name + ".token"); }

  // Makes a new token for `name`, in its file; returns the hash.
  std::string NewToken(const std::string& name) {
    tokens_.push_back(*MakeToken());
    std::filesystem::remove(TokenFile(name));
    EXPECT_TRUE(WriteTokenFile(TokenFile(name), tokens_.back()).ok());
    return HashToken(tokens_.back());
  }

  static std::string Section(const std::string& name, const std::string& hashes, const std::string& buckets) {
    return "[" + name + "]\ntokens = [" + hashes + "]\nbuckets = { " + buckets + " }\n";
  }
  static std::string Quoted(const std::string& text) { return "\"" + text + "\""; }

  void WriteRules(const std::string& text) const { std::ofstream(scratch_ / "access.toml") << text; }

  void Start(std::vector<std::string> more = {}) {
    std::vector<std::string> flags = {"--data-dir=" + (scratch_ / "data"), "--client-listen=" + FreeAddress(),
                                      "--peer-listen=" + FreeAddress(), "--access-file=" + (scratch_ / "access.toml")};
    flags.insert(flags.end(), more.begin(), more.end());
    node_ = std::make_unique<HengedProcess>(scratch_, flags);
    ASSERT_TRUE(node_->AwaitReady()) << node_->Stderr();
  }

  ClientOptions As(const std::string& name) const {
    ClientOptions options;
    if (!name.empty()) options.token_file = TokenFile(name);
    options.timeout = Millis(20'000);
    return options;
  }

  TempDir scratch_;
  std::vector<std::string> tokens_;
  std::unique_ptr<HengedProcess> node_;
};

// Calls any method with a request about the bucket "carts". Returns the code of the reply, or else of the call.
int CallMethod(const std::string& address, const MethodDescriptor& method, const std::string& token) {
  auto* factory = google::protobuf::MessageFactory::generated_factory();
  const std::unique_ptr<Message> request(factory->GetPrototype(method.input_type())->New());
  for (const char* name : {"bucket", "name", "key"}) {
    const auto* field = request->GetDescriptor()->FindFieldByName(name);
    if (field != nullptr) request->GetReflection()->SetString(request.get(), field, "carts");
  }
  if (method.name() == "Execute") {
    auto* command = static_cast<v1::ExecuteRequest&>(*request).add_commands();
    for (const char* word : {"INCR", "k"}) command->add_words(word);
  }
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
  if (!token.empty()) context.AddMetadata("authorization", "Bearer " + token);
  const grpc::Slice slice(request->SerializeAsString());
  const grpc::ByteBuffer in(&slice, 1);
  grpc::ByteBuffer out;
  grpc::CompletionQueue queue;
  RawClient client(address);
  grpc::TemplatedGenericStub<grpc::ByteBuffer, grpc::ByteBuffer> stub(client.channel());
  const std::string path = absl::StrCat("/", method.service()->full_name(), "/", method.name());
  auto call = stub.PrepareUnaryCall(&context, path, in, &queue);
  grpc::Status status;
  call->StartCall();
  call->Finish(&out, &status, nullptr);
  void* tag = nullptr;
  bool ok = false;
  EXPECT_TRUE(queue.Next(&tag, &ok));
  if (!status.ok()) return status.error_code();
  const std::unique_ptr<Message> reply(factory->GetPrototype(method.output_type())->New());
  grpc::Slice bytes;
  EXPECT_TRUE(out.DumpToSingleSlice(&bytes).ok());
  EXPECT_TRUE(reply->ParseFromArray(bytes.begin(), static_cast<int>(bytes.size())));
  const auto* code = reply->GetDescriptor()->FindFieldByName("code");
  return code == nullptr ? 0 : static_cast<int>(reply->GetReflection()->GetUInt32(*reply, code));
}

// The codes of one request for each operation on the stream.
std::map<std::string, int> CallStream(const std::string& address, const std::string& token) {
  v1::ClientFrame frame;
  const auto* ops = google::protobuf::GetEnumDescriptor<v1::Op>();
  for (int i = 1; i < ops->value_count(); ++i) {
    v1::Request* request = frame.add_requests();
    request->set_id(static_cast<uint64_t>(i));
    request->set_op(static_cast<v1::Op>(ops->value(i)->number()));
    request->set_bucket("carts");
    request->set_key("k");
  }
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
  if (!token.empty()) context.AddMetadata("authorization", "Bearer " + token);
  RawClient client(address);
  const auto stream = client.kv().Session(&context);
  stream->Write(frame);
  std::map<std::string, int> codes;
  v1::ServerFrame answer;
  while (codes.size() < static_cast<size_t>(frame.requests_size()) && stream->Read(&answer)) {
    for (const v1::Reply& reply : answer.replies()) {
      codes[std::string(ops->value(static_cast<int>(reply.id()))->name())] = static_cast<int>(reply.code());
    }
  }
  context.TryCancel();
  return codes;
}

bool IsRefusal(int code) { return code == kDenied || code == kUnauthenticated; }

// The least of our principals that may make each request. One that isn't listed must at least be closed to clients that
// the node doesn't know, and to those without a role.
const std::map<std::string, std::string> kLeast = {{"Get", "reader"},
                                                   {"Put", "writer"},
                                                   {"Delete", "writer"},
                                                   {"Scan", "reader"},
                                                   {"Range", "reader"},
                                                   {"Execute", "writer"},
                                                   {"Touch", "writer"},
                                                   {"Persist", "writer"},
                                                   {"OP_TOUCH", "writer"},
                                                   {"OP_PERSIST", "writer"},
                                                   {"OP_GET", "reader"},
                                                   {"OP_PUT", "writer"},
                                                   {"OP_DELETE", "writer"},
                                                   {"Set", "writer"},
                                                   {"OP_SET", "writer"},
                                                   {"DeleteIf", "writer"},
                                                   {"OP_DELETE_IF", "writer"},
                                                   {"Increment", "writer"},
                                                   {"OP_INCREMENT", "writer"},
                                                   {"Lock", "writer"},
                                                   {"OP_LOCK", "writer"},
                                                   {"Renew", "writer"},
                                                   {"OP_RENEW", "writer"},
                                                   {"Unlock", "writer"},
                                                   {"OP_UNLOCK", "writer"},
                                                   {"Transact", "writer"},
                                                   {"OP_TRANSACT", "writer"},
                                                   {"GetMany", "reader"},
                                                   {"OP_GET_MANY", "reader"},
                                                   {"CountRange", "reader"},
                                                   {"OP_COUNT_RANGE", "reader"},
                                                   {"DeleteRange", "writer"},
                                                   {"OP_DELETE_RANGE", "writer"},
                                                   {"GetRing", "guest"},
                                                   {"GetClusterState", "guest"},
                                                   {"GetNodeStatus", ""},
                                                   {"CompareReplicas", "auditor"},
                                                   {"Explain", "reader"},
                                                   {"ChangeBucket", "owner"},
                                                   {"GetPlan", "guest"},
                                                   {"ChangeTopology", "operator"},
                                                   {"Bootstrap", "operator"},
                                                   {"Recover", "operator"},
                                                   {"GetBackups", "auditor"},
                                                   {"OrderBackup", "operator"},
                                                   {"Diagnose", "operator"},
                                                   {"OrderUpgrade", "guest"},
                                                   {"OrderSites", "guest"},
                                                   {"AcknowledgeLoss", "operator"}};
// Each may do at least what those before it may, but for the auditor, who reads everything and writes nothing.
const std::vector<std::string> kPrincipals = {"", "guest", "reader", "writer", "owner", "operator"};

void ExpectLeast(const std::string& request, const std::map<std::string, int>& codes) {
  const auto row = kLeast.find(request);
  const std::string least = row == kLeast.end() ? "reader" : row->second;
  EXPECT_EQ(codes.at(""), least.empty() ? 0 : kUnauthenticated) << request << " needs a rule (node/shards/door.h)";
  bool allowed = least.empty();
  for (const std::string& name : kPrincipals) {
    allowed |= name == least;
    if (row == kLeast.end() && allowed) return;
    if (least == "auditor") allowed = name == "operator";
    EXPECT_EQ(IsRefusal(codes.at(name)), !allowed) << request << " of " << (name.empty() ? "a stranger" : name);
  }
}

TEST_F(HengedAccess, EachKindOfRequestNeedsItsRole) {
  const std::map<std::string, std::string> roles = {{"guest", ""},
                                                    {"reader", "carts = \"read\""},
                                                    {"writer", "carts = \"write\""},
                                                    {"owner", "carts = \"admin\""},
                                                    {"auditor", "\"*\" = \"read\""},
                                                    {"operator", "\"*\" = \"admin\""}};
  std::map<std::string, std::string> tokens = {{"", ""}};
  std::string rules;
  for (const auto& [name, buckets] : roles) {
    rules += Section(name, Quoted(NewToken(name)), buckets);
    tokens[name] = tokens_.back();
  }
  WriteRules(rules);
  Start();
  const std::string address = node_->client_address();
  const AdminOptions as_operator(Millis(10'000), {}, TokenFile("operator"));
  ASSERT_TRUE(CreateBucket(address, {.name = "carts"}, as_operator).ok());
  std::map<std::string, std::map<std::string, int>> codes;  // request -> principal -> code
  const ServiceDescriptor* const services[] = {v1::Request::descriptor()->file()->FindServiceByName("Kv"),
                                               v1::PlanRequest::descriptor()->file()->FindServiceByName("Admin")};
  for (const auto& [name, token] : tokens) {
    for (const ServiceDescriptor* service : services) {
      for (int i = 0; i < service->method_count(); ++i) {
        if (service->method(i)->client_streaming() || service->method(i)->server_streaming()) continue;
        codes[std::string(service->method(i)->name())][name] = CallMethod(address, *service->method(i), token);
      }
    }
    for (const auto& [op, code] : CallStream(address, token)) codes[op][name] = code;
  }
  for (const char* between_nodes : {"OP_COMMAND", "OP_QUERY"}) {
    for (const auto& [name, code] : codes.at(between_nodes)) {
      EXPECT_EQ(code, grpc::INVALID_ARGUMENT) << between_nodes << " of " << name;
    }
    codes.erase(between_nodes);
  }
  for (const auto& [request, by_principal] : codes) ExpectLeast(request, by_principal);
  EXPECT_EQ(codes["CompareReplicas"]["auditor"], 0);
  for (const auto& [request, principal] : kLeast) EXPECT_TRUE(codes.contains(request)) << request;
  const std::string log = node_->Stderr();
  EXPECT_THAT(log, HasSubstr("Audit"));
}

TEST_F(HengedAccess, ATokenIsReplacedUnderLoadAndThenWithdrawn) {
  const std::string old_hash = NewToken("app");
  WriteRules(Section("app", Quoted(old_hash), "default = \"write\""));
  Start();
  auto client = Client::Connect(node_->client_address(), As("app"));
  ASSERT_TRUE(client.ok()) << client.status();
  std::atomic<bool> stop = false;
  std::atomic<int> written = 0;
  std::string first_error;
  std::thread load([&] {
    while (!stop && first_error.empty()) {
      const WriteResult result = client->Put("k" + std::to_string(written % 50), "v");
      if (!result.ok()) first_error = result.status.ToString();
      ++written;
    }
  });
  const auto reload = [&](const std::string& hashes) {
    const size_t taken = node_->Stderr().size();
    WriteRules(Section("app", hashes, "default = \"write\""));
    node_->Signal(SIGHUP);
    return HengedCluster::AwaitTrue([&] { return node_->Stderr().find("FilesTaken", taken) != std::string::npos; });
  };
  const std::string new_hash = NewToken("app");
  EXPECT_TRUE(reload(Quoted(old_hash) + "," + Quoted(new_hash)));
  EXPECT_TRUE(reload(Quoted(new_hash)));
  const int before = written;
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return written > before + 20 || !first_error.empty(); }));
  stop = true;
  load.join();
  EXPECT_EQ(first_error, "");

  EXPECT_TRUE(reload(Quoted(old_hash)));
  EXPECT_EQ(client->Put("k", "v").status.code(), absl::StatusCode::kUnauthenticated);
  EXPECT_EQ(Client::Connect(node_->client_address(), As("app")).status().code(), absl::StatusCode::kUnauthenticated);
}

TEST_F(HengedAccess, AWatchNeedsTheRoleToReadForAsLongAsItLasts) {
  const std::string hash = Quoted(NewToken("app"));
  const std::string guest = Section("guest", Quoted(NewToken("guest")), "");
  WriteRules(guest + Section("app", hash, "default = \"read\""));
  Start();
  const auto open = [this](const std::string& name) {
    return LiveMap::Open(*Client::Connect(node_->client_address(), As(name)), {.prefix = true});
  };
  EXPECT_EQ(open("guest").status().code(), absl::StatusCode::kPermissionDenied);
  const absl::StatusOr<LiveMap> watched = open("app");
  ASSERT_TRUE(watched.ok()) << watched.status();
  WriteRules(guest + Section("app", hash, ""));
  node_->Signal(SIGHUP);
  EXPECT_TRUE(HengedCluster::AwaitTrue([&] { return absl::IsPermissionDenied(watched->status()); }));
}

TEST_F(HengedAccess, AFileThatVanishesOrBreaksLeavesTheLastRulesInForce) {
  const std::string rules = Section("app", Quoted(NewToken("app")), "default = \"write\"");
  WriteRules(rules);
  Start();
  auto client = Client::Connect(node_->client_address(), As("app"));
  ASSERT_TRUE(client.ok()) << client.status();
  std::filesystem::remove(scratch_ / "access.toml");
  node_->Signal(SIGHUP);
  EXPECT_TRUE(node_->AwaitStderr("FilesRefused"));
  EXPECT_TRUE(client->Put("k", "v").ok());
  WriteRules("[app]\nbuckets = 7\n");
  node_->Signal(SIGHUP);
  EXPECT_TRUE(node_->AwaitStderr("buckets must be a table"));
  EXPECT_TRUE(client->Put("k", "v").ok());
  const AdminOptions as_app(Millis(10'000), {}, TokenFile("app"));
  EXPECT_EQ(FetchNodeStatus(node_->client_address(), as_app)->figure("henge_security_files_refused"), 1u);
  WriteRules(rules + Section("other", Quoted(NewToken("other")), "default = \"read\""));
  EXPECT_TRUE(node_->AwaitStderr("FilesTaken")) << "without a signal";
  EXPECT_TRUE(Client::Connect(node_->client_address(), As("other")).ok()) << "the log says that it is in force";
  EXPECT_EQ(FetchNodeStatus(node_->client_address(), as_app)->figure("henge_security_files_refused"), 0u);
}

TEST_F(HengedAccess, ATokenFileThatVanishedIsNamedOnceItsTokenIsRefused) {
  const std::string rules = Section("app", Quoted(NewToken("app")), "default = \"write\"");
  WriteRules(rules);
  Start();
  auto client = Client::Connect(node_->client_address(), As("app"));
  ASSERT_TRUE(client.ok()) << client.status();
  std::filesystem::remove(TokenFile("app"));
  const auto reload = [&](const std::string& text) {
    const size_t taken = node_->Stderr().size();
    WriteRules(text);
    node_->Signal(SIGHUP);
    return HengedCluster::AwaitTrue([&] { return node_->Stderr().find("FilesTaken", taken) != std::string::npos; });
  };
  ASSERT_TRUE(reload(Section("other", Quoted(NewToken("other")), "default = \"read\"")));
  for (const absl::Status& refused : {client->Get("k").status(), client->Scan("").status()}) {
    EXPECT_TRUE(absl::IsUnauthenticated(refused)) << refused;
    EXPECT_THAT(std::string(refused.message()), HasSubstr("can't read " + TokenFile("app")));
  }
  // The connection was made after the file had gone.
  ASSERT_TRUE(reload(rules));
  EXPECT_TRUE(client->Put("k", "v").ok()) << "the last token still counts";
}

TEST_F(HengedAccess, NoTokenStandsInTheLog) {
  WriteRules(Section("app", Quoted(NewToken("app")), "default = \"read\""));
  Start({"--log-level=debug"});
  auto client = Client::Connect(node_->client_address(), As("app"));
  ASSERT_TRUE(client.ok()) << client.status();
  EXPECT_EQ(client->Put("the-key", "the-value", {}, {.blind = true}).status.code(),
            absl::StatusCode::kPermissionDenied);
  NewToken("app");
  const absl::Status unknown = Client::Connect(node_->client_address(), As("app")).status();
  EXPECT_EQ(unknown.code(), absl::StatusCode::kUnauthenticated);
  EXPECT_TRUE(node_->AwaitStderr("decision"));
  const std::string log = node_->Stderr() + unknown.ToString();
  for (const std::string& token : tokens_) EXPECT_THAT(log, Not(HasSubstr(token)));
  EXPECT_THAT(log, Not(HasSubstr("the-value")));
  EXPECT_THAT(log, Not(HasSubstr("the-key")));
}

TEST_F(HengedAccess, WhoOnlyWatchesNeedsNoCredentials) {
  WriteRules(Section("app", Quoted(NewToken("app")), "default = \"read\""));
  Start();
  RawClient stranger(node_->client_address());
  EXPECT_EQ(stranger.Health("henge.v1.Kv"), "SERVING");
  const v1::NodeStatusReply status = stranger.Status();
  EXPECT_EQ(status.name(), "n1");
  EXPECT_EQ(status.figures_size(), 0) << "the rest is for clients that the node knows";
  EXPECT_EQ(status.cluster(), 0u);
}

TEST_F(HengedAccess, CommandsShowTheirTokenToEachMember) {
  WriteRules(Section("app", Quoted(NewToken("app")), "\"*\" = \"admin\""));
  Start();
  for (const char* command : {"status", "entropy", "wait-converged"}) {
    const HengeResult said = Henge(node_->client_address(), {"--token-file", TokenFile("app"), command});
    EXPECT_EQ(said.code, cli::ExitCode::kOk) << command << ": " << said.err;
    EXPECT_THAT(said.out, Not(HasSubstr("NOT CONVERGED"))) << command;
  }
}

TEST_F(HengedAccess, WhoMayReadNothingDoesNotLearnWhetherReplicasAreEqual) {
  WriteRules(Section("guest", Quoted(NewToken("guest")), "") +
             Section("auditor", Quoted(NewToken("auditor")), "\"*\" = \"read\""));
  Start();
  const auto wait = [this](const std::string& name) {
    return Henge(node_->client_address(), {"--token-file", TokenFile(name), "wait-converged"});
  };
  EXPECT_EQ(wait("auditor").code, cli::ExitCode::kOk);
  const HengeResult denied = wait("guest");
  EXPECT_EQ(denied.code, cli::ExitCode::kError);
  EXPECT_THAT(denied.err, HasSubstr("PERMISSION_DENIED"));
}

TEST_F(HengedAccess, ABadAccessFileIsRefusedAtTheStart) {
  WriteRules("[app]\nbuckets = { default = \"root\" }\n");
  HengedProcess node(scratch_, {"--data-dir=" + (scratch_ / "data"), "--access-file=" + (scratch_ / "access.toml")});
  const auto exit = node.AwaitExit();
  ASSERT_TRUE(exit.has_value());
  EXPECT_NE(exit->code, 0);
  EXPECT_THAT(node.Stderr(), HasSubstr("access.toml, line 2: the role of app in default"));
}

}  // namespace henged_access_test
}  // namespace henge::chaos
