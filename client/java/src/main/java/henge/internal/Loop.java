package henge.internal;

import henge.bundled.IoThread;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads of a client. One thread does all I/O and owns all state of the connections, which therefore needs no
 * locks. The application's code runs only on other threads, so it may block. Throughout the SDK, times are seconds of a
 * monotonic clock. Any thread may use this class.
 */
public final class Loop {
  private static final long ORIGIN = System.nanoTime();
  private static final int CALLBACK_THREADS_MAX = 128;
  private static final int HELPER_THREADS_MAX = 8;
  private static final double THREAD_RETRY_S = 0.25;

  final IoThread io = new IoThread();
  /** Runs the SDK's own work that may block: it looks up names, reads credentials, and writes the log. */
  final Executor blocking;
  private final Workers helpers = workers("henge-helper", HELPER_THREADS_MAX);
  private final Workers callbacks = workers("henge-callback", CALLBACK_THREADS_MAX);
  private final Executor given;
  private final Set<CompletableFuture<Void>> sleepers = new HashSet<>();
  private volatile boolean closed;

  /**
   * Starts one thread of each kind, so that the client works on if the system later refuses further ones. Throws
   * OutOfMemoryError if it refuses these.
   *
   * @param given the application's executor for its callbacks, or null
   */
  Loop(Executor given) {
    this.given = given;
    blocking = helpers;
    try {
      helpers.start();
      if (given == null) {
        callbacks.start();
      }
    } catch (OutOfMemoryError refused) {
      end();
      throw refused;
    }
  }

  private Workers workers(String name, int threadsMax) {
    var numbers = new AtomicInteger();
    ThreadFactory factory = work -> {
      var thread = new Thread(null, work, name + "-" + numbers.incrementAndGet(), 0, false);
      thread.setDaemon(true);
      return thread;
    };
    return new Workers(threadsMax, factory, task -> schedule(THREAD_RETRY_S, task));
  }

  public static double now() {
    return (System.nanoTime() - ORIGIN) / 1e9;
  }

  public boolean isClosed() {
    return closed;
  }

  /**
   * Runs the task on the I/O thread. Once that thread has ended, the task runs on the caller's thread, where it must do
   * no more than notice that the client is closed.
   */
  public void run(Runnable task) {
    io.run(task);
  }

  /** Runs the task on the I/O thread after the given seconds, unless the thread has ended by then. */
  public Future<?> schedule(double seconds, Runnable task) {
    try {
      return io.schedule((long) (seconds * 1e9), task);
    } catch (RejectedExecutionException ended) {
      return new CompletableFuture<>();
    }
  }

  /**
   * Returns a future that completes after the given seconds. It completes early if the client closes, so that no call
   * waits for a thread that is gone.
   */
  public CompletableFuture<Void> sleep(double seconds) {
    var woken = new CompletableFuture<Void>();
    run(() -> {
      if (closed) {
        woken.complete(null);
        return;
      }
      sleepers.add(woken);
      schedule(seconds, () -> {
        sleepers.remove(woken);
        woken.complete(null);
      });
    });
    return woken;
  }

  /** Returns the executor for the application's code in a call that the present thread begins. */
  public Executor callbacks() {
    Executor own = callbacks.forCaller();
    return given == null ? own : task -> handOver(task, own);
  }

  /** Gives the task to the application's executor. If that refuses it or would run it on the I/O thread, we run it. */
  private void handOver(Runnable task, Executor own) {
    try {
      given.execute(() -> {
        if (io.isCurrent()) {
          own.execute(task);
        } else {
          task.run();
        }
      });
    } catch (RuntimeException | OutOfMemoryError refused) {
      own.execute(task);
    }
  }

  /** Marks the client as closed, and ends all sleeps. Only the I/O thread may call it. */
  void close() {
    closed = true;
    List.copyOf(sleepers).forEach(sleeper -> sleeper.complete(null));
  }

  /** Ends the threads. Doesn't wait for callbacks, since one of them may be the caller. */
  public void end() {
    io.end();
    helpers.end();
    callbacks.end();
  }
}
