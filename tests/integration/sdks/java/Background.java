import henge.Bucket;
import henge.Range;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** The calls of the line "many", and how they have ended. */
final class Background {
  private final Map<String, Integer> endings = new HashMap<>();
  private int open;

  String begin(Bucket bucket, NamedCalls calls, String order, Duration time) {
    String[] parts = order.split("/", 4);
    int count = Integer.parseInt(parts[1]);
    int perSecond = Integer.parseInt(parts[2]);
    synchronized (this) {
      open += count;
    }
    new Thread(() -> {
      long begun = System.nanoTime();
      for (int number = 0; number < count; number++) {
        if (perSecond > 0) {
          LockSupport.parkNanos(begun + TimeUnit.SECONDS.toNanos(number) / perSecond - System.nanoTime());
        }
        String key = parts[3].replace("#", Integer.toString(number));
        // The stream of a range would block, so this one asks for its first page.
        CompletableFuture<?> call = parts[0].equals("range") ? bucket.page(Range.prefix(key))
            : calls.begin(parts[0], bucket, key, time);
        call.whenComplete((result, error) -> count(Caller.ending(error)));
      }
    }, "many").start();
    return "ok";
  }

  private synchronized void count(String ending) {
    endings.merge(ending, 1, Integer::sum);
    if (--open == 0) {
      notifyAll();
    }
  }

  synchronized Map<String, Integer> tally(Duration time) throws InterruptedException {
    long deadline = System.nanoTime() + time.toNanos();
    while (open > 0 && deadline - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
    var counts = new HashMap<>(endings);
    counts.put("open", open);
    endings.clear();
    return counts;
  }
}
