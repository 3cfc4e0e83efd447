// The bounds of connections and streams that no setting changes. docs/reference/limits.md explains them.
#pragma once

#include <cstddef>

namespace henge {

// Calls at once on one connection; more wait in the client. The SDK needs one stream, peers one for each shard.
inline constexpr int kClientStreamsMax = 1024;
inline constexpr int kPeerStreamsMax = 64;
// Calls that one connection may begin in a second and cancel or leave open. A client may cancel all its calls and
// begin as many anew. Beyond it the connection is cut.
inline constexpr int kUnfinishedCallsPerSecond = 2048;
// Bytes that a connection may send without the end of a message, beside one largest message for each open call. Beyond
// it the connection is cut. Below it, a client that is merely wrong gets gRPC's error with both sizes.
inline constexpr int kBytesWithoutMessageMax = 16 << 20;
// The new connections of a host on probation wait for their turns, until so long after its last cut.
inline constexpr int kProbationMs = 10'000;
// From one turn to the next.
inline constexpr int kProbationPauseMs = 1'000;
// From a further cut to the next turn. Each turn of an attacker holds up the node for some tenths of a second.
inline constexpr int kProbationLongPauseMs = 4'000;
// So many of one host may wait. Beyond it the oldest one is closed.
inline constexpr size_t kProbationWaitingMax = 64;
// Threads of gRPC for one port.
inline constexpr int kServerThreadsMax = 16;
// New connections of clients in a second, for each four cores, if the port encrypts. A handshake takes a thread about a
// millisecond, and all open connections of that thread wait for it.
inline constexpr int kHandshakesPerSecond = 150;
inline constexpr int kCoresForHandshakes = 4;
// With fewer than four cores, no more than this for each core.
inline constexpr int kHandshakesPerCore = 40;
// So many may come at once after a quiet time.
inline constexpr int kHandshakesAtOnce = 50;
// So many may wait for their turn. Beyond it the oldest one is closed.
inline constexpr size_t kHandshakesWaitingMax = 4096;
// From the accepted connection to its first call's settings, encryption included.
inline constexpr int kHandshakeTimeoutMs = 10'000;
// A client's connection without a call is closed after this time. gRPC's clients connect again with their next call.
inline constexpr int kClientIdleMaxMs = 300'000;
// A connection ends if its other side acknowledges no data, or answers no ping, for so long.
inline constexpr int kUnansweredMaxMs = 5'000;
// Of the headers of one call.
inline constexpr int kMetadataBytesMax = 16 << 10;
// Requests in one frame of a client, and calls in one of a peer.
inline constexpr int kRequestsPerFrameMax = 1 << 16;
inline constexpr size_t kCallsPerFrameMax = size_t{1} << 17;
// Clients may ping as often as this, also those without our SDK.
inline constexpr int kPingIntervalMinMs = 5'000;
// So many may come sooner before the connection is closed. Each message of the node begins the count anew.
inline constexpr int kEarlyPingsMax = 1'000;
// Bytes of one stream that may be in flight before the reader has taken them.
inline constexpr int kStreamWindowBytes = 4 << 20;

}  // namespace henge
