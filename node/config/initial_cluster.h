// The texts that list members, separated by commas. One has all first members:
// NAME=HOST:CLIENT_PORT/HOST:PEER_PORT[@ZONE]. The other says where one node dials some of them instead:
// NAME=HOST:PEER_PORT.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// INVALID_ARGUMENT, naming the entry and what is wrong with it.
absl::StatusOr<std::vector<InitialMember>> ParseInitialCluster(const std::string& text);

// The members that a new node asks, HOST:PEER_PORT each. INVALID_ARGUMENT, naming the entry and what is wrong with it.
absl::StatusOr<std::vector<std::string>> ParseSeeds(const std::string& text);

// Names of hosts, without ports. INVALID_ARGUMENT, naming the entry.
absl::StatusOr<std::vector<std::string>> ParseHosts(const std::string& text);

// Addresses by member's name; empty for an empty text. INVALID_ARGUMENT, naming the entry and what is wrong with it.
absl::StatusOr<std::map<std::string, std::string>> ParsePeerDial(const std::string& text);
// The same by the name of a site.
absl::StatusOr<std::map<std::string, std::string>> ParseSiteDial(const std::string& text);

// Whether `address` is HOST:PORT with a port of at least `port_min`; IPv6 hosts stand in brackets.
absl::Status CheckAddress(const std::string& address, int port_min);

}  // namespace henge
