// Simulates the clients of a shop in a typed bucket (I58). Writers open, close and delete orders in transactions, under
// the contexts of earlier replies, and send some transactions that must be refused. Readers use pages, batches of gets
// and MGET.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "tests/sim/orders/order_ledger.h"
#include "tests/sim/orders/shop_client.h"

namespace henge::sim {

class OrderWorkload {
 public:
  // `place` must outlive the workload, and the workload its tasks.
  OrderWorkload(const ShopPlace& place, Shelf shelf) : place_(place), shelf_(std::move(shelf)) {}

  const std::string& bucket() const { return shelf_.bucket; }
  // Makes one transaction, and reads right after it, while the holders have not applied it yet.
  Task<void> Write(ShopClient* client);
  Task<void> Read(ShopClient* client);
  // Checks that a transaction succeeds, and judges all keys. Run it after all faults have ended.
  Task<void> Judge(ShopClient* client);
  // Checks that `copy`, a bucket that was restored from a backup of this one, has whole transactions.
  Task<void> JudgeCopy(ShopClient* client, std::string copy);

 private:
  using Stage = OrderLedger::Stage;
  struct Version {
    Stage stage = OrderLedger::kUnborn;
    std::string context = {};
  };
  // The orders of one epoch of the shelf.
  struct Book {
    uint64_t epoch = 0;
    OrderLedger ledger;
    std::map<std::string, Version> versions = {};  // The newest context of each order's key.
    std::vector<RequestItem> doomed = {};          // Items whose conditions will never hold again.
  };
  struct Transaction {
    size_t order = 0;
    size_t change = 0;
    Stage to = OrderLedger::kOpen;
    std::vector<RequestItem> items = {};
    std::string doomed_key = {};  // The key of the item that must fail, if there is one.
  };

  Book& CurrentBook();
  static void NoteContext(Book& book, const std::string& key, const std::string& value, const std::string& context);
  static Transaction PlanOpening(Book& book);
  static Transaction PlanTransaction(Book& book, SimRandom& random);
  // Both return whether the transaction was acknowledged.
  Task<bool> Transact(ShopClient* client, Book* book, Transaction transaction, double mishaps);
  bool NoteReply(Book& book, const Transaction& transaction, const ShopClient::Result& result);
  Task<void> OpenByCommands(ShopClient* client, Book* book);

  // Checks the facts of a read, and returns whether it claims to show one instant.
  bool IsSnapshot(const ReplyFacts& facts, bool asks_one);
  // Returns whether all pages came, and each was of one instant.
  Task<bool> ReadRange(ShopClient* client, Book* book, RangeQuery query);
  Task<void> ReadBatch(ShopClient* client, Book* book, std::vector<std::string> keys);
  Task<void> ReadByCommand(ShopClient* client, Book* book, std::vector<std::string> keys);
  void Report(const Book& book, const std::string& what);

  const ShopPlace& place_;
  const Shelf shelf_;
  std::deque<Book> books_;
};

}  // namespace henge::sim
