package henge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What still happens while callbacks block all ordinary threads of the client. */
class BlockedCallbacksTest extends Nodes {
  private static final int CALLBACKS_MAX = 128;
  private static final int UPDATES = 2000;

  private final CountDownLatch full = new CountDownLatch(CALLBACKS_MAX);

  /** Begins more updates than the client has threads, whose functions all wait for the future. */
  private List<CompletableFuture<Receipt>> blockOn(CompletableFuture<?> awaited) throws InterruptedException {
    var updates = IntStream.range(0, UPDATES).mapToObj(at -> plain.update(key + at, read -> {
      full.countDown();
      awaited.join();
      return Edit.KEEP;
    })).toList();
    full.await();
    return updates;
  }

  @Test
  void theyMayWaitForAnEarlierCall() throws InterruptedException {
    try (HengeClient other = HengeClient.connect(ENDPOINTS)) {
      Lock first = other.bucket("linearizable").blocking().lock(key, LONG, LONG);
      var updates = blockOn(control.lock(key, LONG, LONG).thenApply(Lock::token));
      first.close();
      updates.forEach(CompletableFuture::join);
    }
  }

  @Test
  void theyMayWaitForAListener() throws InterruptedException {
    var changed = new CompletableFuture<Watch.Change>();
    plain.watch(key, changed::complete).join();
    var updates = blockOn(changed);
    plain.blocking().put(key, "1");
    updates.forEach(CompletableFuture::join);
  }

  @Test
  void theyMayWaitForALaterCall() throws InterruptedException {
    var updated = new CompletableFuture<Receipt>();
    var updates = blockOn(updated);
    plain.update(key, read -> Edit.put("1")).thenAccept(updated::complete);
    updates.forEach(CompletableFuture::join);
  }

  @Test
  void theyMayWaitForEachOtherBeyondTheClose() throws InterruptedException {
    var all = new CountDownLatch(2 * CALLBACKS_MAX + 32);
    var met = new CompletableFuture<Void>();
    var updates = IntStream.range(0, (int) all.getCount()).mapToObj(at -> plain.update(key + at, read -> {
      all.countDown();
      if (all.getCount() == 0) {
        met.complete(null);
      }
      met.join();
      return Edit.KEEP;
    })).toList();
    // These reads end well after those of the updates, whose functions are thus all due before the close.
    plain.withQuorum(3).blocking().getMany(IntStream.range(0, UPDATES).mapToObj(at -> key + at).toList());
    client.closeWithin(Duration.ZERO);
    updates.forEach(CompletableFuture::join);
  }

  @Test
  void aHolderHearsOfTheCloseBeforeTheRelease() throws InterruptedException {
    var gate = new CompletableFuture<Void>();
    try (HengeClient other = HengeClient.connect(ENDPOINTS)) {
      blockOn(gate);
      BlockingBucket observer = other.bucket("linearizable").blocking();
      var holderWhenTold = control.blocking().lock(key, LONG, LONG).whenLost().thenApply(loss -> observer.leader(key));
      client.closeWithin(Duration.ZERO);
      assertTrue(holderWhenTold.getNow(Optional.empty()).isPresent());
      assertEquals(Optional.empty(), observer.leader(key));
    } finally {
      gate.complete(null);
    }
  }

  @Test
  void theOnlyThreadOfAnExecutorMayOpenAWatchAndCloseTheClient() throws Exception {
    ExecutorService single = Executors.newSingleThreadExecutor();
    plain.withQuorum(3).put(key, "1").join();
    try (HengeClient other = HengeClient.builder(ENDPOINTS).timeout(LONG).executor(single).connect()) {
      var seen = new CompletableFuture<Watch.Change>();
      single.submit(() -> other.bucket("default").blocking().watch(key, seen::complete)).get();
      assertTrue(seen.isDone());
      var lost = other.bucket("linearizable").blocking().lock(key, LONG, LONG).whenLost();
      assertTrue(single.submit(() -> {
        other.closeWithin(LONG);
        return lost.isDone();
      }).get());
    } finally {
      single.shutdown();
    }
  }
}
