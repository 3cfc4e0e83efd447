package henge;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The threads of a client. One thread does all I/O and owns all state of the connections, which therefore needs no
 * locks. The application's code runs only on other threads, so it may block. Throughout the SDK, times are seconds of a
 * monotonic clock.
 */
final class Loop {
  private static final long ORIGIN = System.nanoTime();

  final EventLoop io = new NioEventLoopGroup(1, new DefaultThreadFactory("henge-io", true)).next();
  private final ExecutorService pool = Executors.newCachedThreadPool(new DefaultThreadFactory("henge-callback", true));
  private final Queue<Runnable> callbacks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean summoned = new AtomicBoolean();
  private final Set<CompletableFuture<Void>> sleepers = new HashSet<>();
  volatile boolean closed;

  static double now() {
    return (System.nanoTime() - ORIGIN) / 1e9;
  }

  /**
   * Runs the task on the I/O thread. Once that thread has ended, the task runs on the caller's thread, where it must do
   * no more than notice that the client is closed.
   */
  void run(Runnable task) {
    try {
      io.execute(task);
    } catch (RejectedExecutionException ended) {
      task.run();
    }
  }

  Future<?> schedule(double seconds, Runnable task) {
    return io.schedule(task, (long) (seconds * 1e9), TimeUnit.NANOSECONDS);
  }

  /**
   * Returns a future that completes after the given seconds. It completes early if the client closes, so that no call
   * waits for a thread that is gone.
   */
  CompletableFuture<Void> sleep(double seconds) {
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

  void wakeAll() {
    List.copyOf(sleepers).forEach(sleeper -> sleeper.complete(null));
  }

  /** Runs code of the application on a callback thread. */
  void callBack(Runnable task) {
    callbacks.add(task);
    summon();
  }

  /**
   * Starts a callback thread, unless one is already starting. A thread that takes a callback calls this method again if
   * more are queued. So a callback that blocks never holds up another, and a burst of callbacks needs few thread
   * wake-ups.
   */
  private void summon() {
    if (!callbacks.isEmpty() && summoned.compareAndSet(false, true)) {
      try {
        pool.execute(this::drain);
      } catch (RejectedExecutionException ended) {
        drain();
      }
    }
  }

  private void drain() {
    summoned.set(false);
    for (Runnable task = callbacks.poll(); task != null; task = callbacks.poll()) {
      if (!pool.isShutdown()) {
        summon();
      }
      task.run();
    }
  }

  /** Ends the threads. Doesn't wait for callbacks, since one of them may be the caller. */
  void end() {
    io.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    callBack(pool::shutdown);
  }
}
