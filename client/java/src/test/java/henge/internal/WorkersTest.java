package henge.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 40, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WorkersTest {
  private static final int THREADS_MAX = 4;
  private static final int SPARES_MAX = 40;

  private final List<Thread> started = new CopyOnWriteArrayList<>();
  private final BlockingQueue<Runnable> retries = new LinkedBlockingQueue<>();
  private final AtomicInteger warnings = new AtomicInteger();
  private final Workers workers =
      new Workers(THREADS_MAX, SPARES_MAX, this::newThread, retries::add, warnings::incrementAndGet);
  private volatile boolean refusing;

  private Thread newThread(Runnable work) {
    return new Thread(work) {
      @Override
      public void start() {
        if (refusing) {
          throw new OutOfMemoryError("unable to create native thread");
        }
        started.add(this);
        super.start();
      }
    };
  }

  @AfterEach
  void allThreadsEnd() throws InterruptedException {
    workers.end();
    for (Thread thread : started) {
      thread.join();
    }
  }

  private CompletableFuture<Integer> nested(int depth) {
    return CompletableFuture.supplyAsync(() -> depth == 1 ? 1 : nested(depth - 1).join() + 1, workers.forCaller());
  }

  @Test
  void tasksThatWaitForTasksEndWithinTheBound() {
    IntStream.range(0, 2000).mapToObj(at -> nested(Backlog.DEPTHS)).toList()
        .forEach(task -> assertEquals(Backlog.DEPTHS, task.join()));
    assertTrue(started.size() <= THREADS_MAX + (Backlog.DEPTHS - 1) * Workers.THREADS_PER_DEPTH);
  }

  @Test
  void aStandstillGetsBoundedSparesAndStillServesOldCallsAndUrgentTasks() throws InterruptedException {
    Executor old = workers.forCaller();
    var gate = new CompletableFuture<Void>();
    var blocked = IntStream.range(0, 2000).mapToObj(at -> CompletableFuture.runAsync(gate::join, workers)).toList();
    while (warnings.get() == 0) {
      retries.take().run();
    }
    for (int look = 0; look < 100; look++) {
      retries.take().run();
    }
    assertTrue(started.size() <= THREADS_MAX + SPARES_MAX);
    assertEquals(1, warnings.get());
    CompletableFuture.runAsync(() -> nested(2).join(), workers::executeUrgently).join();
    old.execute(() -> gate.complete(null));
    blocked.forEach(CompletableFuture::join);
  }

  @Test
  void aRefusedThreadCostsNoTaskAndIsAskedForAgain() throws InterruptedException {
    workers.start();
    refusing = true;
    IntStream.range(0, 100).mapToObj(at -> nested(1)).toList().forEach(CompletableFuture::join);
    // The only thread waits for a task that needs a second one.
    CompletableFuture<Integer> stuck = nested(2);
    Runnable retry = retries.take();
    assertFalse(stuck.isDone());
    refusing = false;
    retry.run();
    assertEquals(2, stuck.join());
  }

  @Test
  void afterTheEndATaskRunsEvenWithoutAThread() {
    workers.end();
    refusing = true;
    assertSame(Thread.currentThread(), CompletableFuture.supplyAsync(Thread::currentThread, workers).join());
  }
}
