package henge;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import henge.HengeException.ConditionFailed;
import henge.HengeException.NotApplied;
import io.grpc.Status.Code;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Where the application's code runs, and what an interrupt or a close does to it. */
class ThreadsTest extends Nodes {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final int CALLBACKS_MAX = 128;
  private static final int VIRTUAL_THREADS = 2_000;

  private HengeClient on(Executor executor) {
    return HengeClient.builder(ENDPOINTS).timeout(LONG).executor(executor).connect();
  }

  private String threadOfAnUpdate(HengeClient other) {
    other.bucket("default").update(key, read -> Edit.put(Thread.currentThread().getName())).join();
    return other.bucket("default").get(key).join().text().orElseThrow();
  }

  /** Interrupts the waiter once it waits, and returns what it throws. */
  private static Throwable interrupted(Callable<?> waiter) {
    return interrupted(Thread.ofPlatform(), waiter);
  }

  private static Throwable interrupted(Thread.Builder kind, Callable<?> waiter) {
    var task = new FutureTask<>(waiter);
    Thread thread = kind.start(task);
    while (thread.getState() != Thread.State.WAITING && thread.getState() != Thread.State.TIMED_WAITING) {
      assertFalse(task.isDone());
      Thread.yield();
    }
    thread.interrupt();
    return assertThrows(ExecutionException.class, task::get).getCause();
  }

  @Test
  void blockedCallbacksHoldUpNoWaitingThread() throws InterruptedException {
    var full = new CountDownLatch(CALLBACKS_MAX);
    var gate = new CompletableFuture<Void>();
    var updates = IntStream.range(0, 4 * CALLBACKS_MAX).mapToObj(at -> plain.update(key + at, read -> {
      full.countDown();
      gate.join();
      // All threads now wait for further callbacks.
      CompletableFuture.allOf(plain.get(key).thenApply(Read::text), plain.getMany(List.of(key))).join();
      return Edit.KEEP;
    })).toList();
    full.await();
    plain.put(key, "1").join();
    plain.blocking().update(key, read -> Edit.put("2"));
    assertEquals(Optional.of("2"), plain.get(key).join().text());
    gate.complete(null);
    updates.forEach(CompletableFuture::join);
  }

  @Test
  void theApplicationsExecutorRunsItsCodeAndOutlivesTheClient() throws Exception {
    ExecutorService single = Executors.newSingleThreadExecutor(work -> new Thread(work, "mine"));
    try (HengeClient other = on(single)) {
      assertEquals("mine", threadOfAnUpdate(other));
      var listened = new CompletableFuture<String>();
      other.bucket("default").watch(key, change -> listened.complete(Thread.currentThread().getName())).join();
      assertEquals("mine", listened.join());
      // Its only thread may wait for calls.
      single.submit(() -> other.bucket("default").get(key).join()).get();
      single.submit(() -> other.bucket("default").blocking().getMany(List.of(key))).get();
    }
    assertFalse(single.isShutdown());
    single.shutdown();
  }

  @Test
  void anExecutorThatRejectsOrRunsInlineHangsNothing() {
    ExecutorService ended = Executors.newSingleThreadExecutor();
    ended.shutdown();
    for (Executor executor : List.<Executor>of(ended, Runnable::run)) {
      try (HengeClient other = on(executor)) {
        assertFalse(threadOfAnUpdate(other).startsWith("henge-io"));
      }
    }
  }

  @Test
  void aBlockingCallRunsOnItsThreadAndThrowsPlainly() {
    BlockingBucket bucket = control.blocking();
    Thread caller = Thread.currentThread();
    byte[] value = {0, -1};
    bucket.update(key.getBytes(), read -> {
      assertSame(caller, Thread.currentThread());
      return Edit.put(value);
    });
    assertArrayEquals(value, bucket.get(key).bytes().orElseThrow());
    var refused = assertThrows(ConditionFailed.class, () -> bucket.putIf(key, value, Condition.absent()));
    assertTrue(List.of(refused.getStackTrace()).toString().contains(getClass().getName()));
    caller.interrupt();
    assertEquals(Code.CANCELLED, assertThrows(NotApplied.class, () -> bucket.delete(key)).code());
    assertTrue(Thread.interrupted());
    assertEquals(1, bucket.get(key).values().size());
  }

  /** No update goes on until all are within their function, so calls that kept their carrier threads would hang. */
  @Test
  void moreVirtualThreadsThanAnyPoolHasMayBlockInCalls() throws Exception {
    var inside = new CountDownLatch(VIRTUAL_THREADS);
    var gate = new CompletableFuture<Void>();
    BlockingBucket bucket = plain.blocking();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var reads = IntStream.range(0, VIRTUAL_THREADS).mapToObj(at -> threads.submit(() -> {
        bucket.update(key + at, _ -> {
          assertTrue(Thread.currentThread().isVirtual());
          inside.countDown();
          gate.join();
          return Edit.put("v" + at);
        });
        return plain.get(key + at).join().text();
      })).toList();
      inside.await();
      gate.complete(null);
      for (int at = 0; at < VIRTUAL_THREADS; at++) {
        assertEquals(Optional.of("v" + at), reads.get(at).get());
      }
    }
  }

  @Test
  void aClientMayLiveOnVirtualThreadsFromItsStartToItsClose() throws Exception {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      threads.submit(() -> {
        try (HengeClient other = on(threads)) {
          other.bucket("default").update(key, _ -> Edit.put("virtual: " + Thread.currentThread().isVirtual())).join();
          assertEquals(List.of(Optional.of("virtual: true")),
              other.bucket("default").blocking().range(Range.prefix(key)).map(Read::text).toList());
          BlockingBucket locks = other.bucket("linearizable").blocking();
          assertTrue(locks.lock(key, HOUR, LONG).isHeld());
          assertInstanceOf(NotApplied.class, interrupted(Thread.ofVirtual(), () -> locks.lock(key, HOUR, HOUR)));
        }
      }).get();
    }
    assertEquals(Optional.empty(), control.leader(key).join());
  }

  @Test
  void anInterruptedWriteHasAnUnknownOutcome() throws IOException {
    try (var relay = new Relay(ENDPOINTS.split(",")[0]);
        var far = HengeClient.builder(relay.address()).endpointsOnly(true).timeout(LONG).connect()) {
      relay.setBroken(true);
      assertInstanceOf(HengeException.OutcomeUnknown.class,
          interrupted(() -> far.bucket("default").blocking().put(key, "1")));
    }
  }

  @Test
  void aWaiterThatGivesUpInAnyWayGetsNoLock() {
    Lock first = control.lock(key, HOUR, LONG).join();
    assertInstanceOf(InterruptedException.class, interrupted(() -> control.lock(key, HOUR, HOUR).get()));
    assertInstanceOf(InterruptedException.class,
        interrupted(() -> control.lock(key, HOUR, HOUR).thenApply(Lock::token).get(1, TimeUnit.HOURS)));
    assertInstanceOf(NotApplied.class, interrupted(() -> control.blocking().campaign(key, "me", HOUR, HOUR)));
    assertTrue(control.lock(key, HOUR, HOUR).thenAccept(Lock::close).cancel(false));
    failure(TimeoutException.class, control.lock(key, HOUR, HOUR).thenApply(Lock::token)
        .orTimeout(50, TimeUnit.MILLISECONDS));
    first.close();
    control.lock(key, HOUR, LONG).join().close();
  }

  @Test
  void aWaiterMayPollOrDropACopy() {
    Lock first = control.lock(key, HOUR, LONG).join();
    CompletableFuture<Lock> waiter = control.lock(key, HOUR, HOUR);
    assertThrows(TimeoutException.class, () -> waiter.get(10, TimeUnit.MILLISECONDS));
    waiter.copy().cancel(false);
    first.close();
    assertTrue(waiter.join().isHeld());
  }

  @Test
  void closeLetsBatchesEndAndTellsHoldersBeforeTheRelease() {
    List<String> keys = IntStream.range(0, 600).mapToObj(at -> key + at).toList();
    try (HengeClient other = HengeClient.connect(ENDPOINTS)) {
      Lock lock = control.lock(key, HOUR, LONG).join();
      CompletableFuture<Boolean> heldWhenTold = lock.whenLost().thenApply(loss -> lock.isHeld());
      var puts = plain.putMany(keys.stream().collect(Collectors.toMap(name -> name, Nodes::bytes)));
      CompletableFuture<Map<String, Read>> gets = plain.batch(keys, plain::get);
      client.closeWithin(LONG);
      assertEquals(keys.size(), puts.getNow(Map.of()).size());
      assertEquals(keys.size(), gets.getNow(Map.of()).size());
      assertFalse(heldWhenTold.join());
      assertEquals(Optional.empty(), other.bucket("linearizable").leader(key).join());
      assertThrows(HengeException.LockLost.class, lock::close);
    }
  }

  @Test
  void closeAdmitsTheCallsThatTheFunctionOfAnUpdateMakes() {
    plain.put(key + "source", "1").join();
    var closing = control.watch(key, change -> { }).join().whenEnded().exceptionally(closed -> null);
    var update = plain.update(key, read -> {
      closing.join();
      return Edit.put(plain.blocking().get(key + "source").text().orElseThrow());
    });
    client.closeWithin(LONG);
    assertTrue(update.join().written());
    failure(NotApplied.class, plain.get(key));
  }

  @Test
  void anInterruptedCloseStillReleasesTheLocks() {
    try (HengeClient other = HengeClient.connect(ENDPOINTS)) {
      other.bucket("linearizable").lock(key, HOUR, LONG).join();
      Thread.currentThread().interrupt();
    }
    assertTrue(Thread.interrupted());
    assertEquals(Optional.empty(), control.leader(key).join());
  }

  @Test
  void theHookBeginsOnTheCallersThreadAndItsErrorsChangeNothing() {
    var begun = new CopyOnWriteArrayList<Thread>();
    Hook faulty = (operation, bucket) -> {
      begun.add(Thread.currentThread());
      if (operation.equals("put")) {
        throw new IllegalStateException();
      }
      return error -> {
        throw new AssertionError();
      };
    };
    try (HengeClient other = HengeClient.builder(ENDPOINTS).timeout(LONG).hook(faulty).build()) {
      other.bucket("default").put(key, "1").join();
      assertEquals(Optional.of("1"), other.bucket("default").get(key).join().text());
    }
    assertEquals(List.of(Thread.currentThread(), Thread.currentThread()), begun);
  }

  @Test
  void aTokenFunctionThatHangsFailsCallsInTime() {
    var never = new CompletableFuture<String>();
    try (HengeClient other = HengeClient.builder(ENDPOINTS).tokenSupplier(never::join).build()) {
      failure(NotApplied.class, other.bucket("default").withTimeout(Duration.ofMillis(100)).put(key, "1"));
    } finally {
      never.complete("late");
    }
  }
}
