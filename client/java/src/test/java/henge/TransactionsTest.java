package henge;

import static henge.Transaction.check;
import static henge.Transaction.delete;
import static henge.Transaction.increment;
import static henge.Transaction.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import henge.HengeException.BatchFailed;
import henge.HengeException.ConditionFailed;
import henge.HengeException.NotApplied;
import henge.HengeException.OutcomeUnknown;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class TransactionsTest extends Nodes {
  record Order(int total) {}

  private final Bucket typed = client.bucket("typed");
  private final Codec<Order> orders = Codec.json(Order.class);

  @Test
  void aBlockingTransactionTakesTypedValuesAndNamesTheFailedItem() {
    BlockingBucket shop = typed.blocking();
    Transaction.Item order = put(key + "order", new Order(30), orders);
    Transaction.Result done = shop.transact(increment(key + "n", 2), order.ifAbsent().withTtl(Duration.ofHours(1)));
    assertEquals(List.of(2L, 0L), done.numbers());
    Decoded<Order> stored = shop.as(orders).get(key + "order");
    assertEquals(Optional.of(new Order(30)), stored.value());
    assertEquals(60, stored.read().ttl().orElseThrow().toMinutes(), 1);
    assertEquals(OptionalInt.of(1),
        assertThrows(ConditionFailed.class, () -> shop.transact(delete(key + "n"), order.ifAbsent())).failedItem());
    // The modifiers have left the first item as it was.
    shop.transact(List.of(order, check(key + "n").ifUnchanged(done.contexts().get(0))));
    assertEquals(Optional.empty(), shop.get(key + "order").ttl());
  }

  @Test
  void whatCannotBeSentOrWouldBeIgnoredIsRefused() {
    Transaction.Item first = put(key, "v");
    for (var call : List.of(typed.transact(), typed.withTtl(LONG).transact(first),
        typed.transact(Collections.nCopies(2_000_000, delete("k"))))) {
      NotApplied refused = failure(NotApplied.class, call);
      assertEquals(Code.INVALID_ARGUMENT, refused.code());
      assertEquals(OptionalInt.empty(), refused.failedItem());
    }
    for (var second : List.of(delete(""), put(key + 2, new byte[(1 << 20) + 1]),
        put(key + 2, "v").ifUnchanged(ByteString.EMPTY))) {
      assertEquals(OptionalInt.of(1), failure(NotApplied.class, typed.transact(first, second)).failedItem());
    }
    assertEquals(List.of(), typed.get(key).join().values());
  }

  @Test
  void aBatchOfGetsKeepsItsOrderAndAccountsForEachKey() {
    typed.transact(put(key + "a", "1"), put(key + "b", "2")).join();
    Map<String, Read> reads = typed.blocking().getMany(List.of(key + "b", key + "none", key + "a", key + "b"));
    assertEquals(List.of(key + "b", key + "none", key + "a"), List.copyOf(reads.keySet()));
    assertEquals(List.of("2", "-", "1"), reads.values().stream().map(read -> read.text().orElse("-")).toList());
    assertTrue(reads.values().stream().allMatch(read -> read.facts().getSnapshot()));
    typed.execute("HSET", key + "hash", "f", "v").join();
    for (String unfit : List.of("", key + "hash")) {
      BatchFailed failed = failure(BatchFailed.class, typed.getMany(List.of(key + "a", unfit)));
      assertEquals(Set.of(key + "a"), failed.results().keySet());
      assertEquals(Set.of(unfit), failed.failures().keySet());
    }
  }

  @Test
  void anItemOfKeysAloneDoesNotLookAbsent() {
    typed.withTtl(LONG).put(key, "v").join();
    Read item = typed.range(Range.prefix(key).keysOnly().limit(5)).findFirst().orElseThrow();
    assertEquals(bytes(key), item.key());
    assertTrue(item.valueOmitted());
    for (Executable ask : List.<Executable>of(item::values, item::text, item::ttl, () -> item.decode(orders))) {
      assertTrue(assertThrows(NotApplied.class, ask).getMessage().contains("keysOnly"));
    }
    assertTrue(item.toString().startsWith("Read["));
    Read whole = typed.range(Range.prefix(key)).findFirst().orElseThrow();
    assertEquals("string", whole.type());
    assertFalse(whole.valueOmitted());
  }

  @Test
  void aDeleteOfARangeRefusesWhatItWouldIgnore() {
    BlockingBucket all = plain.withQuorum(3).blocking();
    all.putMany(Map.of(key + 1, bytes("v"), key + 2, bytes("v")));
    Range range = Range.prefix(key);
    for (var call : List.of(plain.deleteRange(range.limit(1)), plain.deleteRange(range.reversed()),
        plain.withSites(1).deleteRange(range), plain.deleteRange(Range.prefix("")),
        plain.deleteRange(range.between(key, "").after(ByteString.EMPTY)), plain.countRange(range.between("", "")))) {
      NotApplied refused = failure(NotApplied.class, call);
      assertEquals(Code.INVALID_ARGUMENT, refused.code());
      assertEquals(0, refused.progress().orElseThrow().count());
    }
    assertEquals(2, all.countRange(range).count());
    assertEquals(1, all.deleteRange(range.startingAt(key + 2)).count());
    assertEquals(List.of(bytes(key + 1)), all.range(range.between(key, "").keysOnly()).map(Read::key).toList());
  }

  @Test
  void anInterruptedDeleteOfARangeTellsWhereToGoOn() throws Exception {
    try (var relay = new Relay(ENDPOINTS.split(",")[0]);
        var cutOff = HengeClient.builder(relay.address()).endpointsOnly(true).timeout(LONG)
            .hook((operation, bucket) -> {
              Thread.currentThread().interrupt();
              return null;
            }).connect()) {
      relay.setBroken(true);
      Range rest = Range.prefix(key).after(bytes("cursor"));
      var unknown = assertThrows(OutcomeUnknown.class, () -> cutOff.bucket("default").blocking().deleteRange(rest));
      assertTrue(Thread.interrupted());
      assertEquals(bytes("cursor"), unknown.progress().orElseThrow().cursor());
    }
  }

  @Test
  void aTypedPutOfAnAbsentKeyWorksInAVersionedBucket() {
    BlockingBucketOf<Order> shop = plain.as(orders).blocking();
    shop.putIf(key, new Order(1), Condition.absent());
    assertThrows(ConditionFailed.class, () -> shop.putIf(key, new Order(2), Condition.absent()));
    assertEquals(Optional.of(new Order(1)), shop.get(key).value());
  }
}
