package henge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import henge.HengeException.BatchFailed;
import henge.HengeException.ConditionFailed;
import henge.HengeException.NotApplied;
import henge.internal.Ring;
import io.grpc.Status.Code;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeysTest extends Nodes {
  private static List<String> names(Stream<Read> items) {
    return items.map(item -> item.key().toStringUtf8()).toList();
  }

  @Test
  void slotsAreThoseOfRedis() {
    assertEquals(11_058, Ring.slot(bytes("somekey")));
    assertEquals(2515, Ring.slot(bytes("foo{hash_tag}")));
  }

  @Test
  void aResolverMergesSiblings() {
    plain.put(key, bytes("b"), ByteString.EMPTY).join();
    plain.put(key, bytes("a"), ByteString.EMPTY).join();
    assertThrows(HengeException.Conflict.class, plain.get(key).join()::value);
    Bucket merging = plain.withResolver(values -> bytes(values.stream().map(ByteString::toStringUtf8).sorted()
        .collect(Collectors.joining())));
    assertEquals(Optional.of("ab"), merging.get(key).join().text());
    merging.update(key, read -> Edit.put(read.text().orElseThrow() + "c")).join();
    assertEquals(Optional.of("abc"), plain.get(key).join().text());
  }

  @Test
  void anOldContextSparesANewerValueOfATypedBucket() {
    Bucket typed = client.bucket("typed");
    typed.put(key, "old").join();
    ByteString seen = typed.get(key).join().context();
    typed.put(key, bytes("newer"), seen).join();
    failure(ConditionFailed.class, typed.put(key, bytes("late"), seen));
    failure(ConditionFailed.class, typed.delete(key, seen));
    assertEquals(Optional.of("newer"), typed.get(key).join().text());
  }

  @Test
  void aFailedBatchCountsANullResultAsASuccess() {
    BatchFailed failed = failure(BatchFailed.class,
        plain.batch(List.of(key, ""), name -> plain.put(name, "v").thenAccept(receipt -> {})));
    assertEquals(Set.of(key), failed.results().keySet());
    assertEquals(Set.of(""), failed.failures().keySet());
  }

  @Test
  void concurrentUpdatesCountOnce() {
    IntStream.range(0, 10).mapToObj(at -> control.update(key, read -> Edit.put(read.text().orElse("") + "+"))).toList()
        .forEach(CompletableFuture::join);
    assertEquals(Optional.of("+".repeat(10)), control.get(key).join().text());
    assertFalse(control.update(key, read -> Edit.KEEP).join().written());
    var thrown = new IllegalStateException();
    assertSame(thrown, failure(IllegalStateException.class, control.update(key, read -> {
      throw thrown;
    })));
    control.update(key, read -> Edit.DELETE).join();
    assertEquals(List.of(), control.get(key).join().values());
  }

  @Test
  void aTtlOutlastsAnUpdateAndYieldsToATouch() {
    Bucket all = plain.withQuorum(3);
    assertEquals(3, all.withTtl(Duration.ofHours(1)).put(key, "1").join().facts().getNeeded());
    all.update(key, read -> Edit.put("2")).join();
    assertEquals(60, all.get(key).join().ttl().orElseThrow().toMinutes(), 1);
    all.touch(key, Duration.ofHours(2)).join();
    assertEquals(120, all.get(key).join().ttl().orElseThrow().toMinutes(), 1);
    all.touch(key, Duration.ZERO).join();
    assertEquals(Optional.empty(), all.get(key).join().ttl());
  }

  @Test
  void compareAndSetShowsWhatIsThere() {
    long version = control.putIf(key, bytes("1"), Condition.absent()).join().version();
    var refused = failure(ConditionFailed.class, control.putIf(key, bytes("2"), Condition.value(bytes("0"))));
    assertEquals(Optional.of(bytes("1")), refused.value());
    assertEquals(version, refused.version());
    assertEquals(-4, control.increment(key, -5).join());
    failure(ConditionFailed.class, control.deleteIf(key, Condition.version(version)));
    control.deleteIf(key, Condition.value(bytes("-4"))).join();
    assertEquals(List.of(), control.get(key).join().values());
  }

  @Test
  void batchesScansAndRangesAgree() {
    List<String> keys = IntStream.range(1000, 2100).mapToObj(at -> key + at).toList();
    plain.putMany(keys.stream().collect(Collectors.toMap(name -> name, Nodes::bytes))).join();
    assertEquals(keys, plain.getMany(keys).join().values().stream().map(read -> read.text().orElseThrow()).toList());
    assertEquals(keys, names(Stream.of(0, 1).flatMap(part -> plain.scan(Scan.prefix(key).part(part, 2)))).stream()
        .sorted().toList());
    Range range = Range.prefix(key);
    assertEquals(keys, names(plain.range(range)));
    assertEquals(keys.subList(0, 1050), names(plain.range(range.limit(1050))));
    assertEquals(List.of(key + 1002, key + 1001), names(plain.range(range.between(key + 1001, key + 1003).reversed())));
    ByteString cursor = plain.page(range.limit(2)).join().cursor();
    assertEquals(keys.subList(2, 4), names(plain.range(range.limit(2).after(cursor))));
    plain.deleteMany(keys.subList(1, keys.size())).join();
    assertEquals(keys.subList(0, 1), names(plain.scan(Scan.prefix(key))));
  }

  @Test
  void aScanTellsOfAStringThatIsTooLong() {
    Bucket strings = client.bucket("typed");
    strings.execute("SETRANGE", key, "4194304", "x").join();
    Read read = strings.scan(Scan.prefix(key)).findFirst().orElseThrow();
    assertTrue(read.valueOmitted());
    assertTrue(assertThrows(NotApplied.class, read::text).getMessage().contains("GETRANGE"));
    assertTrue(plain.page(Range.prefix(key)).join().facts().getNeeded() > 0);
  }

  @Test
  void aFailedBatchAccountsForEachKey() {
    var failed = failure(BatchFailed.class, plain.getMany(List.of(key, "")));
    assertEquals(Set.of(key), failed.results().keySet());
    assertEquals(Set.of(""), failed.failures().keySet());
  }

  @Test
  void badArgumentsAreRefused() {
    for (var call : List.of(plain.get(""), plain.put(key, "v".repeat((1 << 20) + 1)), plain.page(Range.prefix("tag")),
        plain.delete(key, ByteString.EMPTY), plain.touch(key, Duration.ofSeconds(-1)),
        control.withSites(1).increment(key, 1), control.lock(key, Duration.ZERO, LONG))) {
      assertEquals(Code.INVALID_ARGUMENT, failure(NotApplied.class, call).code());
    }
    assertThrows(NotApplied.class, () -> plain.withQuorum(0));
    assertThrows(NotApplied.class, () -> client.bucket("two words"));
    assertTrue(assertThrows(NotApplied.class, HengeClient.builder(ENDPOINTS).tls(Path.of("absent.pem"))::connect)
        .getMessage().contains("absent.pem"));
    assertTrue(assertThrows(NotApplied.class, HengeClient.builder(ENDPOINTS).clusterId("other")::connect).getMessage()
        .contains(client.clusterId()));
    client.bucket("typed").put(key, "text").join();
    failure(HengeException.CommandFailed.class, client.bucket("typed").execute("INCR", key));
  }
}
