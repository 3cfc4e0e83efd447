#include "tools/chaos/workloads/workloads.h"

namespace henge::chaos {

const char* NameOf(BucketUse use) {
  static constexpr const char* kNames[] = {"versioned", "typed", "strict", "linearizable", "cache"};
  return kNames[static_cast<size_t>(use)];
}

std::span<const Workload> AllWorkloads() {
  using enum BucketUse;
  using enum Model;
  using enum Protocol;
  static constexpr Workload kWorkloads[] = {
      {"carts", kGrpc, kVersioned, kValues, MakeCartWorker, 32, "make siblings, merge them, delete them"},
      {"carts", kResp, kTyped, kSet, MakeHashCartWorker, 32, "HSET and HDEL"},
      {"deletes", kGrpc, kVersioned, kValues, MakeDeleteWorker, 64, "put each key once, and delete most"},
      {"deletes", kResp, kTyped, kValues, MakeDeleteWorker, 64, "SET and DEL"},
      {"expiry", kGrpc, kVersioned, kValues, MakeExpiryWorker, 16, "put with a short or a long TTL"},
      {"expiry", kResp, kTyped, kValues, MakeExpiryWorker, 16, "SET PX"},
      {"counters", kGrpc, kTyped, kCounter, MakeCounterWorker, 16, "increment, with the SDK's retries"},
      {"counters", kResp, kTyped, kCounter, MakeCounterWorker, 16, "INCR"},
      {"sets", kGrpc, kTyped, kSet, MakeSetWorker, 8, "SADD and SREM"},
      {"sets", kResp, kTyped, kSet, MakeSetWorker, 8, "SADD and SREM"},
      {"queues", kGrpc, kStrict, kQueue, MakeQueueWorker, 8, "LPUSH and RPOP"},
      {"queues", kResp, kStrict, kQueue, MakeQueueWorker, 8, "LPUSH and RPOP"},
      {"bank", kGrpc, kStrict, kBank, MakeBankWorker, 8, "a script sets two accounts, MGET reads all"},
      {"bank", kResp, kStrict, kBank, MakeBankWorker, 8, "a script sets two accounts, MGET reads all"},
      {"orders", kGrpc, kStrict, kShop, MakeShopWorker, 4, "transactions keep an index, a range reads all"},
      {"caches", kGrpc, kCached, kCache, MakeCacheWorker, 32, "get, SET and DEL in a cache that evicts"},
      {"caches", kResp, kCached, kCache, MakeCacheWorker, 32, "GET, SET and DEL in a cache that evicts"},
      {"registers", kGrpc, kLinearizable, kRegister, MakeRegisterWorker, 8, "get, put, compare-and-set"},
      {"registers", kResp, kLinearizable, kRegister, MakeRegisterWorker, 8, "GET, SET, a script that swaps"},
      {"locks", kGrpc, kLinearizable, kLock, MakeLockWorker, 4, "acquire, renew and release, with tokens"},
      {"locks", kResp, kLinearizable, kLock, MakeLockWorker, 4, "SET NX PX, a script that releases"},
      {"watches", kGrpc, kLinearizable, kWatch, MakeWatchWorker, 64, "watch a prefix, and change its keys"},
      {"sessions", kGrpc, kVersioned, kSession, MakeSessionWorker, 1, "with sites: touch at one, get at another", true},
      {"sessions", kResp, kTyped, kSession, MakeSessionWorker, 1, "with sites: PEXPIRE at one, GET at another", true},
      {"receipts", kResp, kTyped, kValues, MakeReceiptWorker, 1, "with sites: SET, and at times WAITSITES 1", true},
  };
  return kWorkloads;
}

}  // namespace henge::chaos
