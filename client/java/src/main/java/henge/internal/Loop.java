package henge.internal;

import henge.bundled.IoThread;
import java.lang.System.Logger;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * The threads of a client. One thread does all I/O and owns all state of the connections, which therefore needs no
 * locks. The application's code runs only on other threads, so it may block. Throughout the SDK, times are seconds of a
 * monotonic clock. Any thread may use this class.
 */
public final class Loop {
  private static final long ORIGIN = System.nanoTime();
  private static final int CALLBACK_THREADS_MAX = 128;
  private static final int CALLBACK_SPARES_MAX = 800;
  private static final int HELPER_THREADS_MAX = 8;
  private static final long LOOK_MS = 250;

  final IoThread io = new IoThread();
  /** Runs the SDK's own work that may block: it looks up names, reads credentials, and writes the log. */
  final Executor blocking;
  final Log log;
  private final Workers helpers =
      new Workers(HELPER_THREADS_MAX, 0, threads("henge-helper"), this::afterPause, () -> {});
  private final Workers callbacks = new Workers(CALLBACK_THREADS_MAX, CALLBACK_SPARES_MAX, threads("henge-callback"),
      this::afterPause, this::warnOfBlockedCallbacks);
  private final Executor given;
  private final Set<CompletableFuture<Void>> sleepers = new HashSet<>();
  private volatile boolean closed;

  /**
   * Starts one thread of each kind, so that the client works on if the system later refuses further ones. Throws
   * OutOfMemoryError if it refuses these.
   *
   * @param given the application's executor for its callbacks, or null
   */
  Loop(Executor given, Logger logger) {
    this.given = given;
    blocking = helpers;
    log = new Log(logger, helpers);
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

  /** Virtual threads would not do: a few callbacks that compute could keep the news of a lost lock from running. */
  private static ThreadFactory threads(String name) {
    return Thread.ofPlatform().name(name + "-", 1).daemon().inheritInheritableThreadLocals(false).factory();
  }

  /** Callbacks may outlast the client and its I/O thread. Only then do they need the JDK's timer. */
  private void afterPause(Runnable task) {
    if (!closed) {
      schedule(LOOK_MS / 1e3, task);
      return;
    }
    try {
      CompletableFuture.delayedExecutor(LOOK_MS, TimeUnit.MILLISECONDS, Runnable::run).execute(task);
    } catch (OutOfMemoryError refused) {
      // The system gives no thread to the timer, so it would give none to the tasks either.
    }
  }

  private void warnOfBlockedCallbacks() {
    log.warn(CALLBACK_THREADS_MAX + CALLBACK_SPARES_MAX + " callbacks are blocked, and those of new calls wait for "
        + "them: use thenCompose() in place of join(), or give the client an executor");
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

  /** Runs the application's code on a thread of the client, without waiting behind other callbacks. */
  public void tellUrgently(Runnable task) {
    callbacks.executeUrgently(task);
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
