// The clients, operators and faults of the simulator's profile `everything`. Each of these actors is a coroutine that
// runs in events of the scheduler and checks what it sees. The Stage, their shared state, outlives them.
#pragma once

#include <string>

#include "tests/sim/everything/stage.h"

namespace henge::sim {

// ---- clients.cc
Task<void> FillBuckets(Stage* stage);
void StartClients(Stage* stage);
// Starts the clients of orders/shops.h in some of the buckets.
void OpenShops(Stage* stage);
Task<void> WriteLargeValue(Stage* stage, int node);
// Checks that each bank (a set of account keys between which clients move money) in `bucket` has all its accounts and
// the right sum. Retries each read until it is answered.
Task<void> AuditBanks(Stage* stage, std::string bucket);
// Checks the final content of all buckets. Run it after all faults and tasks have ended.
Task<void> JudgeBuckets(Stage* stage);

// ---- waiting_clients.cc
void StartWaitingClients(Stage* stage);
Task<void> JudgeWaitingClients(Stage* stage);

// ---- operators.cc. An operator repeats a task until it has succeeded.
Task<void> CreateBuckets(Stage* stage);
Task<void> RunTask(Stage* stage, Happening what, int node);
// Splits tablets one after the other while the clients work.
Task<void> SplitTablets(Stage* stage);
// Waits, after all faults, until the running tablet split has ended (T61) and the records of the replaced tablets are
// erased (T58).
Task<void> AwaitEndOfSplits(Stage* stage);
Task<void> RestoreRemainingBackups(Stage* stage);

// ---- faults.cc
Task<void> RunFault(Stage* stage, EverythingPlan::Event event);
void StartStoppedNodes(Stage* stage);

}  // namespace henge::sim
