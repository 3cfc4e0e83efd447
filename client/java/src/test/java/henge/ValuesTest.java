package henge;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import henge.HengeException.NotApplied;
import io.grpc.Status.Code;
import java.io.IOException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Codecs, byte arrays, and the creation of buckets. */
class ValuesTest extends Nodes {
  private record Order(long id, String note, DayOfWeek day, Instant at, Map<String, Integer> items) {}

  private record Blob(byte[] data) {}

  @Test
  void jsonIsWhatOtherLanguagesWrite() {
    var order = new Order(Long.MAX_VALUE, "<é>", DayOfWeek.MONDAY, Instant.EPOCH, Map.of("tea", 2));
    BlockingBucketOf<Order> orders = plain.blocking().as(Codec.json(Order.class));
    orders.put(key, order);
    assertEquals(Optional.of("{\"id\":9223372036854775807,\"note\":\"<é>\",\"day\":\"MONDAY\","
        + "\"at\":\"1970-01-01T00:00:00Z\",\"items\":{\"tea\":2}}"), plain.get(key).join().text());
    assertEquals(Optional.of(order), orders.get(key).value());
    Codec<List<Blob>> blobs = Codec.json(List.class, Blob.class);
    plain.put(key, "[{\"data\":\"AP8=\"}]").join();
    assertArrayEquals(new byte[] {0, -1}, plain.get(key).join().value(blobs).orElseThrow().get(0).data());
  }

  @Test
  void jsonThatDoesNotFitTheTypeChangesNothing() {
    BucketOf<Order> orders = plain.as(Codec.json(Order.class));
    for (String json : List.of("null", "[]", "{id: 1}", "{\"id\": 1.5}", "{\"id\": null}", "{\"day\": \"SOMEDAY\"}",
        "{\"at\": \"noon\"}", "{\"items\": {\"tea\": 3000000000}}")) {
      plain.put(key, json).join();
      assertEquals(Code.FAILED_PRECONDITION, failure(NotApplied.class, orders.get(key)).code(), json);
      failure(NotApplied.class, orders.update(key, Optional::orElseThrow));
      assertEquals(Optional.of(json), plain.get(key).join().text());
    }
    assertThrows(NotApplied.class, () -> Codec.json(Thread.class));
  }

  @Test
  void aValueThatCantBeWrittenFailsTheFuture() {
    var thrown = new IOException("full");
    BucketOf<String> broken = plain.as(Codec.of(value -> {
      throw thrown;
    }, String::new));
    assertSame(thrown, failure(NotApplied.class, broken.put(key, "1")).getCause());
    failure(NotApplied.class, plain.as(Codec.json(Double.class)).put(key, Double.NaN));
    failure(NotApplied.class, plain.as(Codec.json(String.class)).update(key, before -> null));
    assertEquals(List.of(), plain.get(key).join().values());
  }

  @Test
  void typedSiblingsNeedAResolver() {
    BucketOf<Integer> numbers = plain.withQuorum(3).as(Codec.json(Integer.class));
    List.of(1, 2).forEach(number -> numbers.put(key, number, ByteString.EMPTY).join());
    Decoded<Integer> both = numbers.get(key).join();
    assertEquals(List.of(1, 2), both.values().stream().sorted().toList());
    assertThrows(HengeException.Conflict.class, both::value);
    assertEquals(Optional.of(3), numbers.withResolver(all -> all.get(0) + all.get(1)).get(key).join().value());
    numbers.putIf(key, 4, Condition.unchanged(both.context())).join();
    assertEquals(Optional.of(4), numbers.get(key).join().value());
  }

  @Test
  void arraysAreCopiedAndNeedNotBeText() {
    byte[] name = (key + "?").getBytes();
    name[name.length - 1] = -1;
    byte[] value = {-2};
    var put = client.bucket("typed").put(name, value);
    value[0] = 0;
    put.join();
    assertArrayEquals(new byte[] {-2},
        client.bucket("typed").execute(List.of("GET".getBytes(), name)).join().getText().toByteArray());
  }

  @Test
  void oversizedRequestsAreNotSent() {
    String huge = key + "x".repeat(11 << 20);
    for (var call : List.of(plain.page(Range.prefix(huge)), plain.page(Scan.prefix(huge)),
        plain.watch(huge, change -> { }), control.campaign(key, huge, LONG, LONG))) {
      assertEquals(Code.INVALID_ARGUMENT, failure(NotApplied.class, call).code());
    }
  }

  @Test
  void aBucketMayExistOnlyWithItsKind() {
    Bucket bucket = client.bucket(UUID.randomUUID().toString());
    BucketSpec spec = BucketSpec.lastWriterWins().withTtl(Duration.ofHours(1));
    bucket.create(spec).join().put(key, "1").join();
    assertEquals(60, bucket.get(key).join().ttl().orElseThrow().toMinutes(), 1);
    bucket.create(spec.ifAbsent()).join();
    assertEquals(Code.ALREADY_EXISTS, failure(NotApplied.class, bucket.create(spec)).code());
    assertEquals(Code.ALREADY_EXISTS, failure(NotApplied.class, bucket.create(BucketSpec.typed().ifAbsent())).code());
    client.bucket("cache").create(BucketSpec.cache(8 << 20).ifAbsent()).join();
    assertEquals(Code.INVALID_ARGUMENT, failure(NotApplied.class, bucket.leader(key)).code());
  }
}
