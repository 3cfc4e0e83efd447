// The protocol of one Memcached connection. It submits consecutive calls as one request, and answers them in order.
//
// Its connection owns it, and it runs on that connection's loop.
#pragma once

#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "node/frontend/memcached/memcached_parser.h"
#include "node/frontend/sockets/port_session.h"

namespace henge {

struct MemcachedMetrics : FigureSet {
  Gauge connections{this, "henge_memcached_connections", "Open connections of the Memcached port."};
  Counter accepted{this, "henge_memcached_connections_total", "Connections that the Memcached port has taken."};
  Counter evicted{this, "henge_memcached_evicted_total",
                  "Connections of the Memcached port that were closed because they held too much memory."};
  Counter broken{this, "henge_memcached_protocol_errors_total",
                 "Connections of the Memcached port that were closed for an error of the protocol or of TLS."};
  Counter commands{this, "henge_memcached_commands_total", "Commands that the Memcached port has answered."};
  Counter errors{this, "henge_memcached_errors_total", "Those that have failed, also silently after noreply."};
  Counter received{this, "henge_memcached_received_bytes_total", "Bytes that the Memcached port has read."};
  Counter sent{this, "henge_memcached_sent_bytes_total", "Bytes that the Memcached port has written."};
};

// The state that all connections of the Memcached port share. Every member but `at_reset` is constant or thread-safe.
struct MemcachedPort {
  const std::string bucket;
  Node& node;
  Clock& clock;
  const MonotonicTime started_at = clock.Now();
  std::vector<MemcachedMetrics> metrics = std::vector<MemcachedMetrics>(node.shard_count());  // by thread

  std::mutex mutex = {};
  // The value of each counter at the last `stats reset`. Protected by `mutex`.
  std::map<std::string_view, uint64_t> at_reset = {};

  MemcachedMetrics Sum() const;
};

class MemcachedSession final : public PortSession {
 public:
  MemcachedSession(MemcachedPort& port, size_t thread, SessionHost& host, ConnectionFacts facts);

  void Receive(std::string_view bytes) override { parser_.Append(bytes); }
  size_t unparsed_bytes() const override { return parser_.unparsed_bytes(); }
  void ShrinkInput(size_t kept_bytes) override { parser_.Shrink(kept_bytes); }
  size_t held_bytes() const override { return parser_.held_bytes() + batch_bytes_; }
  bool Advance(size_t capacity) override;
  void OnReply(CommandReply reply) override;

 private:
  struct Queued {
    MemcachedCall call;  // Its words have moved to unsent_.
    bool asks = false;   // True if a sequencer runs the call.
  };

  void ReadBatch();
  // Authenticates a text client as Memcached does with an auth file. The first command must be a set whose value is the
  // user, a space and the token.
  void Introduce(MemcachedCall* call);
  // Handles the SASL commands, by which a client of the binary protocol authenticates.
  void LogIn(MemcachedCall* call);
  void Submit();
  void Answer(const MemcachedCall& call, std::string_view reply);
  void AnswerStats(const MemcachedCall& call);
  void WriteStats(const MemcachedCall& call, const FigureList& node);

  MemcachedPort& port_;
  MemcachedMetrics& metrics_;
  MemcachedParser parser_;
  std::vector<Queued> batch_;
  size_t answered_ = 0;
  size_t batch_bytes_ = 0;
  std::vector<CommandWords> unsent_;
  bool get_failed_ = false;  // True once a key of the current get has failed. The error ends the get's reply.
};

}  // namespace henge
