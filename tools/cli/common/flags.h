// The options that every command takes, and how people write their values.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "henge/admin.h"
#include "henge/client.h"

namespace henge::cli {

enum class Output {
  kAuto,   // for people on a terminal, for programs elsewhere
  kTable,  // for people
  kJson,   // for programs: one document, or one a line
  kRaw,    // bare bytes
};

// one, quorum, all, or a number of replicas; ",strict" after it: owners only.
struct ConsistencyFlag {
  enum class Kind { kQuorum, kAll, kCount } kind = Kind::kQuorum;
  uint32_t count = 0;  // kCount
  bool strict = false;
};
absl::StatusOr<ConsistencyFlag> ParseConsistency(const std::string& text);
// `replicas`: how many a key has in this cluster.
Quorum ToQuorum(const ConsistencyFlag& flag, uint32_t replicas);

// core/base/quantity.h; a bare number is seconds. The result is positive, and a hundred years at most.
absl::StatusOr<std::chrono::milliseconds> ParseDuration(const std::string& text);
// The TTL of a put or a bucket: a duration, or "none".
absl::StatusOr<std::chrono::milliseconds> ParseTtl(const std::string& text);

struct CommonFlags {
  std::string endpoints;
  Output output = Output::kAuto;
  ConsistencyFlag consistency;
  std::chrono::milliseconds timeout{5000};
  bool timeout_given = false;  // a wait for moves has no limit without --timeout
  std::string bucket = "default";
  bool direct = false;  // only the nodes that `endpoints` names
  TlsOptions tls;
  std::string token_file;
  bool endpoints_given = false;
  bool bucket_given = false;  // without --bucket, Redis commands go to a database

  // For the calls of henge/admin.h.
  AdminOptions ForAdmin() const {
    AdminOptions options(timeout, tls, token_file);
    options.relays = endpoints;
    return options;
  }
};

}  // namespace henge::cli
