import com.google.protobuf.ByteString;
import henge.Bucket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Keeps a number of puts or gets in flight, and counts their successes. */
record Bench(List<ByteString> keys, Function<ByteString, CompletableFuture<?>> call, long end, LongAdder succeeded,
    CountDownLatch lanes) {
  private static final int CALLS = 64;
  private static final int KEYS = 10_000;
  private static final int VALUE_BYTES = 256;

  static String run(Bucket bucket, boolean puts, String prefix, Duration time) throws InterruptedException {
    ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
    List<ByteString> keys = IntStream.range(0, KEYS).mapToObj(at -> ByteString.copyFromUtf8(prefix + at)).toList();
    var bench = new Bench(keys, key -> puts ? bucket.put(key, value) : bucket.get(key),
        System.nanoTime() + time.toNanos(), new LongAdder(), new CountDownLatch(CALLS));
    for (int lane = 0; lane < CALLS; lane++) {
      bench.next();
    }
    bench.lanes.await();
    return bench.succeeded.toString();
  }

  private void next() {
    if (System.nanoTime() - end >= 0) {
      lanes.countDown();
      return;
    }
    call.apply(keys.get(ThreadLocalRandom.current().nextInt(keys.size()))).whenComplete((result, error) -> {
      succeeded.add(error == null ? 1 : 0);
      next();
    });
  }
}
