#include "tests/sim/orders/order_workload.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

using ItemKind = RequestItem::Kind;

constexpr double kTransactionMishaps = 0.06;
// Writers choose among this many of the newest orders, so that they compete.
constexpr size_t kBusyOrders = 4;
// Each order with a multiple of this number stays open, so that conditions can fail for certain.
constexpr size_t kLastingOrderEvery = 8;

size_t DrawBusyOrder(const OrderLedger& ledger, SimRandom& random) {
  return ledger.orders() - 1 - random.Below(random.OneIn(4) ? ledger.orders() : std::min(ledger.orders(), kBusyOrders));
}

RangeQuery DrawOrderQuery(const std::string& bucket, const OrderLedger& ledger, SimRandom& random) {
  RangeQuery query{.bucket = bucket, .prefix = ledger.prefix(), .reverse = random.OneIn(2)};
  query.keys_only = random.OneIn(8);
  if (random.OneIn(10)) query.consistency = {.quorum = 1, .has_quorum = true};
  if (ledger.orders() == 0 || !random.OneIn(3)) return query;
  if (random.OneIn(3)) query.start = ledger.IndexKey(DrawBusyOrder(ledger, random));
  if (random.OneIn(3)) query.end = ledger.OrderKey(DrawBusyOrder(ledger, random));
  if (random.OneIn(4)) {
    query.bytes_max = static_cast<uint32_t>(random.Between(1, 100 * ledger.orders()));
  } else {
    query.limit = static_cast<uint32_t>(random.Between(1, 1 + ledger.orders() / 2));
  }
  return query;
}

std::vector<std::string> DrawOrderKeys(const OrderLedger& ledger, SimRandom& random) {
  std::vector<std::string> keys = {ledger.CounterKey()};
  const size_t first = ledger.orders() == 0 || random.OneIn(2) ? 0 : DrawBusyOrder(ledger, random);
  for (size_t order = first; order < ledger.orders(); ++order) keys.push_back(ledger.IndexKey(order));
  for (size_t order = first; order < ledger.orders(); ++order) keys.push_back(ledger.OrderKey(order));
  return keys;
}

// `keys` must be sorted.
void ObserveOrderKeys(OrderLedger& ledger, OrderLedger::Moment began, const std::vector<std::string>& keys,
                      const OrderLedger::Shown& shown) {
  ledger.Observe(
      began, [&keys](const std::string& key) { return std::ranges::binary_search(keys, key); }, shown);
}

}  // namespace

void OrderWorkload::Report(const Book& book, const std::string& what) {
  if (shelf_.epoch() != book.epoch) return;
  place_.tracer.Event(Severity::kInfo, "Violation", {{"what", what}});
  place_.violations.push_back({"I58", absl::StrCat("in the bucket ", shelf_.bucket, " ", what)});
}

OrderWorkload::Book& OrderWorkload::CurrentBook() {
  const std::optional<uint64_t> epoch = shelf_.epoch();
  if (books_.empty() || epoch.value_or(books_.back().epoch) != books_.back().epoch) {
    const auto report = [this, book = books_.size()](const std::string& what) { Report(books_[book], what); };
    books_.push_back({epoch.value_or(UINT64_MAX), {absl::StrCat(shelf_.prefix, books_.size(), ":"), report}});
  }
  return books_.back();
}

void OrderWorkload::NoteContext(Book& book, const std::string& key, const std::string& value,
                                const std::string& context) {
  if (!key.starts_with(book.ledger.prefix() + "order:")) return;
  const Stage stage = value.starts_with("open") ? OrderLedger::kOpen : OrderLedger::kClosed;
  Version& version = book.versions[key];
  if (stage < version.stage) return;
  if (stage > version.stage && !version.context.empty())
    book.doomed.push_back({.key = key, .if_unchanged = version.context});
  version = {stage, context};
}

OrderWorkload::Transaction OrderWorkload::PlanOpening(Book& book) {
  OrderLedger& ledger = book.ledger;
  const size_t order = ledger.AddOrder();
  const size_t change = ledger.Begin(order, OrderLedger::kUnborn, OrderLedger::kOpen);
  return {order,
          change,
          OrderLedger::kOpen,
          {{.kind = ItemKind::kPut, .key = ledger.OrderKey(order), .value = ledger.ValueOf(change), .if_absent = true},
           {.kind = ItemKind::kPut, .key = ledger.IndexKey(order), .value = ledger.ValueOf(change)},
           {.kind = ItemKind::kIncrement, .key = ledger.CounterKey(), .delta = 1}}};
}

OrderWorkload::Transaction OrderWorkload::PlanTransaction(Book& book, SimRandom& random) {
  OrderLedger& ledger = book.ledger;
  if (!book.doomed.empty() && random.OneIn(8)) {
    Transaction doomed = PlanOpening(book);
    doomed.doomed_key = doomed.items.emplace_back(book.doomed[random.Below(book.doomed.size())]).key;
    ledger.Refuse(doomed.change);
    return doomed;
  }
  if (ledger.orders() == 0 || random.OneIn(6)) return PlanOpening(book);
  const size_t order = DrawBusyOrder(ledger, random);
  const std::string key = ledger.OrderKey(order);
  const Version version = book.versions[key];
  if (version.context.empty() || order % kLastingOrderEvery == 0 || ledger.Known(order) == OrderLedger::kDeleted)
    return PlanOpening(book);
  const bool closes = version.stage == OrderLedger::kOpen && !random.OneIn(4);
  const Stage to = closes ? OrderLedger::kClosed : OrderLedger::kDeleted;
  const size_t change = ledger.Begin(order, version.stage, to);
  return {order,
          change,
          to,
          {{.kind = closes ? ItemKind::kPut : ItemKind::kDelete,
            .key = key,
            .value = closes ? ledger.ValueOf(change) : "",
            .if_unchanged = version.context},
           {.kind = ItemKind::kDelete, .key = ledger.IndexKey(order)},
           {.kind = ItemKind::kIncrement, .key = ledger.CounterKey(), .delta = to - version.stage}}};
}

bool OrderWorkload::NoteReply(Book& book, const Transaction& transaction, const ShopClient::Result& result) {
  OrderLedger& ledger = book.ledger;
  const ClientReply& reply = result.reply;
  const std::string key = ledger.OrderKey(transaction.order);
  const auto place_of = [&items = transaction.items](const std::string& wanted) {
    return static_cast<size_t>(std::ranges::find(items, wanted, &RequestItem::key) - items.begin());
  };
  if (!result.answered) {
    if (reply.outcome != MutationOutcome::kNotApplied) return false;
    ledger.Refuse(transaction.change);
    if (!absl::IsAborted(reply.status) && reply.failed_item == 0) return false;
    ++place_.counts.refusals;
    const size_t item = 1 + place_of(transaction.doomed_key.empty() ? key : transaction.doomed_key);
    if (reply.failed_item != item)
      Report(book, absl::StrCat("a refusal names item ", reply.failed_item, ", not ", item, ", beside ", key));
    if (transaction.doomed_key.empty()) ledger.CheckConflict(transaction.change);
    return false;
  }
  if (reply.results.size() != transaction.items.size()) {
    Report(book, absl::StrCat("a transaction on ", key, " has ", reply.results.size(), " results"));
    return false;
  }
  ++place_.counts.transactions;
  place_.counts.retried += result.attempts > 1 ? 1 : 0;
  ledger.Acknowledge(transaction.change, reply.results[place_of(ledger.CounterKey())].number);
  if (transaction.to != OrderLedger::kDeleted)
    NoteContext(book, key, ledger.ValueOf(transaction.change), reply.results[place_of(key)].context);
  if (transaction.order % kLastingOrderEvery == 0) {
    book.doomed.push_back({.kind = ItemKind::kDelete, .key = key, .if_absent = true});
    book.doomed.push_back({.kind = ItemKind::kIncrement, .key = key, .delta = 1});
  }
  return true;
}

Task<bool> OrderWorkload::Transact(ShopClient* client, Book* book, Transaction transaction, double mishaps) {
  std::vector<RequestItem>& items = transaction.items;
  for (size_t i = 1; i < items.size(); ++i) std::swap(items[i], items[client->random().Below(i + 1)]);
  ClientRequest request{.op = ClientOp::kTransact, .bucket = shelf_.bucket, .key = items.front().key, .items = items};
  const std::string change = book->ledger.OrderKey(transaction.order) + " " + book->ledger.ValueOf(transaction.change);
  place_.tracer.Event(Severity::kDebug, "OrderChanges", {{"change", change}});
  const ShopClient::Result result = co_await client->Call(std::move(request), mishaps);
  co_return NoteReply(*book, transaction, result);
}

Task<void> OrderWorkload::OpenByCommands(ShopClient* client, Book* book) {
  const Transaction opening = PlanOpening(*book);
  CommandRequest request{.bucket = shelf_.bucket, .transaction = true};
  for (const RequestItem& item : opening.items) {
    request.commands.push_back(item.kind == ItemKind::kPut ? CommandWords{"SET", item.key, item.value}
                                                           : CommandWords{"INCR", item.key});
  }
  const CommandEnd end = co_await client->RunCommands(std::move(request));
  if (end.kind == CommandEnd::Kind::kRefused) book->ledger.Refuse(opening.change);
  if (end.kind == CommandEnd::Kind::kAnswered && !end.value.elements.empty())
    book->ledger.Acknowledge(opening.change, end.value.elements.back().integer);
}

Task<void> OrderWorkload::Write(ShopClient* client) {
  Book* const book = &CurrentBook();
  if (client->random().OneIn(12)) {
    co_await OpenByCommands(client, book);
  } else {
    Transaction transaction = PlanTransaction(*book, client->random());
    co_await Transact(client, book, std::move(transaction), kTransactionMishaps);
  }
  if (client->random().OneIn(2)) co_await Read(client);
}

bool OrderWorkload::IsSnapshot(const ReplyFacts& facts, bool asks_one) {
  ++(facts.snapshot ? place_.counts.snapshots : place_.counts.partial);
  const bool is_strict = place_.ring()->state().FindBucket(shelf_.bucket)->mode == BucketMode::kStrict;
  if (facts.snapshot == facts.partial) {
    place_.violations.push_back({"I58", "a read in " + shelf_.bucket + " is both partial and a snapshot, or neither"});
  } else if (facts.partial && !asks_one && (is_strict || place_.is_calm)) {
    place_.violations.push_back({"I58", "a read in " + shelf_.bucket + " is partial, though no owner may serve alone"});
  }
  return facts.snapshot;
}

Task<bool> OrderWorkload::ReadRange(ShopClient* client, Book* book, RangeQuery query) {
  // A restored bucket may be of any earlier time.
  const bool is_copy = query.bucket != shelf_.bucket;
  OrderLedger::Walk walk{std::move(query)};
  for (bool done = false; !done;) {
    const OrderLedger::Moment began = is_copy ? OrderLedger::Moment() : book->ledger.Now();
    const RangeResult page = co_await client->ReadPage(walk.query);
    if (!page.status.ok() || !IsSnapshot(page.facts, walk.query.consistency.has_quorum)) co_return false;
    const std::string cursor = walk.query.cursor;
    book->ledger.ObservePage(page, began, &walk);
    for (const RangeEntry& entry : page.entries) {
      if (!is_copy && !entry.values.empty()) NoteContext(*book, entry.key, entry.values.front(), entry.context);
    }
    done = page.done || walk.query.cursor == cursor;
  }
  co_return true;
}

Task<void> OrderWorkload::ReadBatch(ShopClient* client, Book* book, std::vector<std::string> keys) {
  ClientRequest request{.op = ClientOp::kGetMany, .bucket = shelf_.bucket, .key = keys.front()};
  for (const std::string& key : keys) request.items.push_back({.key = key});
  const OrderLedger::Moment began = book->ledger.Now();
  const ShopClient::Result result = co_await client->Call(std::move(request));
  if (!result.reply.status.ok() || !IsSnapshot(result.reply.facts, /*asks_one=*/false)) co_return;
  if (result.reply.results.size() != keys.size()) co_return Report(*book, "a batch of gets lacks results");
  OrderLedger::Shown shown;
  for (size_t i = 0; i < keys.size(); ++i) {
    const ClientReply& got = result.reply.results[i];
    if (absl::IsNotFound(got.status)) continue;
    if (got.values.size() != 1) co_return Report(*book, "a get in a batch has no value: " + got.status.ToString());
    shown[keys[i]] = got.values.front();
    NoteContext(*book, keys[i], got.values.front(), got.context);
  }
  ObserveOrderKeys(book->ledger, began, keys, shown);
}

Task<void> OrderWorkload::ReadByCommand(ShopClient* client, Book* book, std::vector<std::string> keys) {
  CommandRequest request{.bucket = shelf_.bucket, .commands = {{"MGET"}}};
  request.commands.front().insert(request.commands.front().end(), keys.begin(), keys.end());
  const OrderLedger::Moment began = book->ledger.Now();
  const CommandEnd end = co_await client->RunCommands(std::move(request));
  if (!end.exclusive || end.value.elements.size() != keys.size()) co_return;
  OrderLedger::Shown shown;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (end.value.elements[i].kind != RespValue::Kind::kNull) shown[keys[i]] = end.value.elements[i].text;
  }
  ObserveOrderKeys(book->ledger, began, keys, shown);
}

Task<void> OrderWorkload::Read(ShopClient* client) {
  Book* const book = &CurrentBook();
  const uint64_t dice = client->random().Below(10);
  // These reads load the keys. They are rare, so that most pages take their keys from the stores.
  if (dice < 2 && book->ledger.orders() < kGetManyKeysMax / 2) {
    std::vector<std::string> keys = DrawOrderKeys(book->ledger, client->random());
    if (client->random().OneIn(4)) co_return co_await ReadByCommand(client, book, std::move(keys));
    co_return co_await ReadBatch(client, book, std::move(keys));
  }
  RangeQuery query = DrawOrderQuery(shelf_.bucket, book->ledger, client->random());
  co_await ReadRange(client, book, std::move(query));
}

Task<void> OrderWorkload::Judge(ShopClient* client) {
  Book* const book = &CurrentBook();
  const RangeQuery all{.bucket = shelf_.bucket, .prefix = book->ledger.prefix()};
  const std::function<Task<bool>()> read = [&] { return ReadRange(client, book, all); };
  const std::function<Task<bool>()> write = [&] { return Transact(client, book, PlanOpening(*book), /*mishaps=*/0); };
  co_await client->Insist("a range at rest", read);
  co_await client->Insist("a transaction at rest", write);
  co_await client->Insist("a range at rest", read);
}

Task<void> OrderWorkload::JudgeCopy(ShopClient* client, std::string copy) {
  Book* const book = &CurrentBook();
  const RangeQuery all{.bucket = std::move(copy), .prefix = book->ledger.prefix()};
  const std::function<Task<bool>()> read = [&] { return ReadRange(client, book, all); };
  co_await client->Insist("a range of a restored bucket", read);
}

}  // namespace henge::sim
