// Passes clients' requests to one shard, and the replies back to their streams.
//
// Loop-affine; owned by the ClientServer.
#pragma once

#include <memory>
#include <vector>

#include "henge/v1/client.pb.h"
#include "node/rpc/reply_stream.h"
#include "node/rpc/slab.h"
#include "node/shards/node.h"

namespace henge {

class ClientEdge {
 public:
  struct Call {
    uint64_t id;
    int64_t bytes;
    Pass<ClientRequest> pass;
  };

  ClientEdge(int shard, Node& node);

  void Serve(std::shared_ptr<ReplyStream> stream, std::vector<Call> calls);

 private:
  struct Waiting {
    std::shared_ptr<ReplyStream> stream;
    uint64_t id = 0;
    int64_t bytes = 0;
  };

  void Answer(uint32_t place, ClientReply reply);
  // Encodes into scratch_ and returns the size.
  size_t Encode(ClientReply reply, uint64_t id);

  const int shard_;
  Node& node_;
  ReplyGatherer gatherer_;
  Slab<Waiting> waiting_;
  v1::Reply scratch_;  // reused, so that its parts are allocated once
};

}  // namespace henge
