// Clients that are not the SDK: single calls over the generated stubs, and bare bytes over TCP.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>

#include "henge/v1/admin.grpc.pb.h"
#include "henge/v1/client.grpc.pb.h"
#include "platform/os/file_descriptor.h"

namespace henge::chaos {

// As NodeStatus::figure.
uint64_t FigureOf(const v1::NodeStatusReply& status, std::string_view name, std::string_view label = "");

class RawClient {
 public:
  explicit RawClient(const std::string& address,
                     const std::shared_ptr<grpc::ChannelCredentials>& credentials = grpc::InsecureChannelCredentials());

  struct Result {
    grpc::Status status;  // of the call; if that is OK, the one in the reply
    v1::Reply reply;
    bool ok() const { return status.ok(); }
  };
  Result Call(v1::Op op, v1::Request request);
  Result Put(const std::string& key, const std::string& value, const std::string& context = "", uint32_t quorum = 0);
  Result Get(const std::string& key, uint32_t quorum = 0);
  Result Delete(const std::string& key, const std::string& context = "");
  // Empty if the node does not answer.
  v1::NodeStatusReply Status();
  uint64_t Figure(std::string_view name, std::string_view label = "");
  // SERVING, NOT_SERVING, SERVICE_UNKNOWN, or the error of the call.
  std::string Health(const std::string& service);

  std::shared_ptr<grpc::Channel> channel() { return channel_; }
  v1::Kv::Stub& kv() { return *kv_; }
  v1::Admin::Stub& admin() { return *admin_; }

 private:
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<v1::Kv::Stub> kv_;
  std::unique_ptr<v1::Admin::Stub> admin_;
};

// Connects, writes `bytes`, reads until the other side closes or is silent for 200 ms, and disconnects. Whether the
// other side has closed.
bool SendBytes(const std::string& address, const std::string& bytes);

// Connections that have begun HTTP/2 without encryption, and ask for nothing.
std::vector<FileDescriptor> OpenIdle(const std::string& address, int count);

}  // namespace henge::chaos
