package henge;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import henge.HengeException.NotApplied;
import io.grpc.Status.Code;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneId;
import java.util.Calendar;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Codecs, byte arrays, and the creation of buckets. */
class ValuesTest extends Nodes {
  private record Order(long id, String note, DayOfWeek day, Instant at, Map<String, Integer> items) {}

  private record Blob(byte[] data) {}

  private record Times(Date date, Period period, ZoneId zone, Map<Instant, Boolean> byTime) {}

  private record Holder(Plain plain, Object any) {}

  private static class Plain {
    boolean paid;
    byte small;
    long id;
    float share;
    String note;
  }

  private static <T> String json(Codec<T> codec, T value) throws Exception {
    return new String(codec.encode(value), StandardCharsets.UTF_8);
  }

  @Test
  void jsonKeepsTimesAndNumbersExact() throws Exception {
    Codec<Times> codec = Codec.json(Times.class);
    var times = new Times(new Date(123), Period.ofDays(2), ZoneId.of("Europe/Paris"), Map.of(Instant.EPOCH, true));
    assertEquals("{\"date\":\"1970-01-01T00:00:00.123Z\",\"period\":\"P2D\",\"zone\":\"Europe/Paris\","
        + "\"byTime\":{\"1970-01-01T00:00:00Z\":true}}", json(codec, times));
    assertEquals(times, codec.decode(codec.encode(times)));
    Codec<Object> any = Codec.json(Object.class);
    String numbers = "[18446744073709551615,0.12345678901234567890123,1E+400,-9223372036854775808,1.5]";
    assertEquals(numbers, json(any, any.decode(numbers.getBytes())));
    assertEquals(List.of(1L, 1.5, new BigDecimal("1e400")), any.decode("[1, 1.5, 1e400]".getBytes()));
  }

  @Test
  void jsonTurnsNoValueIntoAnother() {
    Codec<Plain> codec = Codec.json(Plain.class);
    for (String json : List.of("{\"paid\": \"yes\"}", "{\"paid\": null}", "{\"small\": 255}", "{\"note\": 5}",
        "{\"id\": 9223372036854775808}", "{\"id\": 1e999999999}", "{\"share\": 1e39}")) {
      assertThrows(RuntimeException.class, () -> codec.decode(json.getBytes()), json);
    }
    Runnable function = () -> { };
    for (Object unfit : List.of(Calendar.getInstance(), Map.of(new Plain(), 1), "\ud800", function)) {
      failure(NotApplied.class, plain.as(Codec.json(Object.class)).put(key, unfit));
    }
  }

  @Test
  void jsonWritesAnonymousClassesAndRefusesLocalOnes() throws Exception {
    Plain anonymous = new Plain() {
      {
        note = key.substring(0, 0);
      }
    };
    assertEquals("{\"plain\":{\"paid\":false,\"small\":0,\"id\":0,\"share\":0.0,\"note\":\"\"},\"any\":[1]}",
        json(Codec.json(Holder.class), new Holder(anonymous, Map.of("a", 1).values())));
    class Local {}

    record Outer(List<Local[]> locals) {}

    assertThrows(NotApplied.class, () -> Codec.json(Local.class));
    assertThrows(NotApplied.class, () -> Codec.json(Outer.class));
  }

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
    assertArrayEquals(new byte[] {0, -1}, plain.get(key).join().decode(blobs).orElseThrow().get(0).data());
  }

  @Test
  void jsonThatDoesNotFitTheTypeChangesNothing() {
    BucketOf<Order> orders = plain.as(Codec.json(Order.class));
    for (String json : List.of("null", "[]", "{id: 1}", "{\"id\": 1.5}", "{\"id\": null}", "{\"day\": \"SOMEDAY\"}",
        "{\"at\": \"noon\"}", "{\"items\": {\"tea\": 3000000000}}")) {
      plain.put(key, json).join();
      assertEquals(Code.INVALID_ARGUMENT, failure(NotApplied.class, orders.get(key)).code(), json);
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
