#include "node/frontend/grpc/call_identity.h"

#include <memory>
#include <string>

#include <grpcpp/security/auth_context.h>

#include "node/rpc/shown_chain.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

constexpr char kTokenHeader[] = "authorization";

}  // namespace

ClientProof ProofOf(const grpc::CallbackServerContext& context) {
  const std::shared_ptr<const grpc::AuthContext> about = context.auth_context();
  ClientProof proof{context.peer(), CommonNameOf(about.get()), ChainOf(about.get())};
  const auto& metadata = context.client_metadata();
  const auto found = metadata.find(kTokenHeader);
  if (found != metadata.end()) proof.authorization.emplace(found->second.data(), found->second.size());
  return proof;
}

grpc::ServerUnaryReactor* RefuseCall(const Door& door, grpc::CallbackServerContext* context, const Need& need) {
  ClientIdentity client(ProofOf(*context), "unary");
  const absl::Status right = door.CheckRight(client.By(door), need);
  if (right.ok()) return nullptr;
  grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
  reactor->Finish(ToGrpc(right));
  return reactor;
}

BucketSight SightOf(const Door& door, const Caller& caller) { return {door.rules() != nullptr, caller.principal}; }

BucketSight SightOf(const Door& door, const grpc::CallbackServerContext& context) {
  ClientIdentity client(ProofOf(context), "unary");
  return SightOf(door, client.By(door));
}

void DropSuggestion(const Door& door, std::string* message) {
  const size_t at = message->rfind(", did you mean \"");
  if (at == std::string::npos || !message->ends_with("\"?") || door.rules() == nullptr) return;
  // The message then equals that of NoSuchBucket() without a near name, so it doesn't tell that there is one.
  message->replace(at, std::string::npos, ": see which there are by `henge bucket list`");
}

absl::Status WithoutSuggestion(const Door& door, absl::Status status) {
  if (!absl::IsNotFound(status)) return status;
  std::string message(status.message());
  DropSuggestion(door, &message);
  return absl::NotFoundError(message);
}

}  // namespace henge
