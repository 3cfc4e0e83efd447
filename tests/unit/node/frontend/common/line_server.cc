#include "tests/unit/node/frontend/common/line_server.h"

#include <sys/socket.h>

#include <array>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "node/server/access/client_identity.h"

namespace henge::frontend_test {
namespace {

std::string LineOf(const absl::Status& status) { return absl::StrCat(absl::StatusCodeToString(status.code()), "\n"); }

std::string LineOfReply(const ClientReply& reply) {
  return reply.values.empty() ? LineOf(reply.status) : std::string(reply.values.front()) + "\n";
}

}  // namespace

class LineServer::Port final : public PortProtocol {
 public:
  explicit Port(LineServer& server) : server_(server) {}

  void Take(AcceptedConnection accepted) override {
    const std::lock_guard lock(server_.mutex_);
    server_.accepted_.push_back(std::move(accepted.connection));
  }
  std::optional<std::string> Refusal(std::string_view received, std::string_view why, bool last) const override {
    if (!last && !received.ends_with('\n')) return std::nullopt;
    return "REFUSED " + std::string(why) + "\n";
  }

 private:
  LineServer& server_;
};

class LineServer::Connection {
 public:
  Connection(LineServer& server, FileDescriptor socket)
      : server_(server),
        socket_(std::move(socket)),
        pipeline_(Pipeline::Make(server.node_, server.unread_, {}, [] {})) {
    if (server.tls_ != nullptr) tls_.emplace(*server.tls_->Accept());
    if (const absl::Status added = server.sessions_.Add(pipeline_); !added.ok()) pipeline_->Finish(added);
  }
  ~Connection() { server_.sessions_.Remove(pipeline_.get()); }

  // False once the connection has to be closed.
  bool Turn() {
    if (pipeline_->HasRoom()) Read();
    std::string out = pipeline_->TakeReplies();
    const size_t bytes = out.size();
    if (tls_.has_value()) {
      if (bytes > 0 && !tls_->Send(out).ok()) return false;
      out = tls_->TakeOutput();
    }
    // The replies of these tests fit the socket's buffer.
    if (send(socket_.get(), out.data(), out.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(out.size())) return false;
    pipeline_->NoteSent(bytes);
    return pipeline_->ended().ok();
  }

 private:
  void Read() {
    std::array<char, 4096> part{};
    const ssize_t got = recv(socket_.get(), part.data(), part.size(), 0);
    if (got == 0) pipeline_->Abort(absl::CancelledError("the client has gone"));
    if (got <= 0) return;
    const std::string_view bytes(part.data(), static_cast<size_t>(got));
    if (!tls_.has_value()) {
      input_ += bytes;
    } else if (const absl::Status read = tls_->Receive(bytes, &input_); !read.ok()) {
      return pipeline_->Abort(read);
    }
    for (size_t end = input_.find('\n'); end != std::string::npos; end = input_.find('\n')) {
      Serve(absl::StrSplit(input_.substr(0, end), ' '));
      input_.erase(0, end + 1);
    }
    pipeline_->HandOver();
  }

  void Serve(const std::vector<std::string>& words) {
    if (!client_.has_value()) {
      client_.emplace(ClientProof{.address = "test", .name = tls_.has_value() ? tls_->ClientName() : ""}, "lines");
    }
    if (words.at(0) == "AUTH") {
      client_->ShowToken(words.at(1));
      return pipeline_->AddAnswered("OK\n");
    }
    ClientRequest request{.key = words.at(1)};
    if (words.at(0) == "PUT") request = {.op = ClientOp::kPut, .key = words.at(1), .value = words.at(2)};
    const Door& door = server_.node_.door();
    absl::StatusOr<Pass<ClientRequest>> pass = door.Admit(client_->By(door), std::move(request));
    if (!pass.ok()) return pipeline_->AddAnswered(LineOf(pass.status()));
    pipeline_->Add(*std::move(pass), LineOfReply);
  }

  LineServer& server_;
  const FileDescriptor socket_;
  const std::shared_ptr<Pipeline> pipeline_;
  std::optional<TlsSession> tls_;
  std::optional<ClientIdentity> client_;
  std::string input_;
};

LineServer::LineServer(Node& node, const TlsServer* tls) : node_(node), tls_(tls) {}
LineServer::~LineServer() = default;

std::unique_ptr<PortProtocol> LineServer::Protocol() { return std::make_unique<Port>(*this); }

void LineServer::Turn() {
  {
    const std::lock_guard lock(mutex_);
    for (FileDescriptor& socket : accepted_)
      connections_.push_back(std::make_unique<Connection>(*this, std::move(socket)));
    accepted_.clear();
  }
  std::erase_if(connections_, [](const std::unique_ptr<Connection>& connection) { return !connection->Turn(); });
}

}  // namespace henge::frontend_test
