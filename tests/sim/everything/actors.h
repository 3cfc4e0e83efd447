// The clients, operators and faults of the profile `everything`. Each is a coroutine that goes on in events of the
// scheduler, and checks what it sees. The stage outlives them.
#pragma once

#include <string>

#include "tests/sim/everything/stage.h"

namespace henge::sim {

// ---- clients.cc
Task<void> FillBuckets(Stage* stage);
void StartClients(Stage* stage);
Task<void> WriteLargeValue(Stage* stage, int node);
// Each bank in the bucket has all its accounts, and their right sum. It reads until it has seen that.
Task<void> AuditBanks(Stage* stage, std::string bucket);
// After all faults and tasks.
Task<void> JudgeBuckets(Stage* stage);

// ---- waiting_clients.cc
void StartWaitingClients(Stage* stage);
Task<void> JudgeWaitingClients(Stage* stage);

// ---- operators.cc. An operator repeats a task until it has succeeded.
Task<void> CreateBuckets(Stage* stage);
Task<void> RunTask(Stage* stage, Happening what, int node);
// One after the other, while the clients work.
Task<void> SplitTablets(Stage* stage);
// After all faults the split under way ends (T61), and former tablets are erased (T58).
Task<void> AwaitEndOfSplits(Stage* stage);
Task<void> RestoreRemainingBackups(Stage* stage);

// ---- faults.cc
Task<void> RunFault(Stage* stage, EverythingPlan::Event event);
void StartStoppedNodes(Stage* stage);

}  // namespace henge::sim
