package henge;

import henge.HengeException.NotApplied;
import henge.internal.Cluster;
import henge.internal.Failure;
import henge.internal.Loop;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Begins and ends the calls of one client, and closes the client in good order. */
final class Calls {
  static final double RELEASE_S = 2;
  private static final double TELL_S = 1;
  private static final double COMPLETE_S = 1;
  private static final Consumer<Throwable> UNHOOKED = error -> {};
  /** Bound while a thread does a part of an open call. close() still admits the calls that such a part makes. */
  private static final ScopedValue<Calls> IN_CALL = ScopedValue.newInstance();

  /** A watch, or a wait for a lock. */
  interface Wait {
    /** Ends it because the client closes. The future completes once the nodes know. */
    CompletableFuture<?> stop();
  }

  /** A call whose future is not done. */
  private static final class Open {
    final Promise<?> future;
    /** Completes once the call needs the cluster no more. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    Open(Promise<?> future) {
      this.future = future;
    }
  }

  final Cluster cluster;
  // The I/O thread owns these two.
  final Set<Wait> waits = new HashSet<>();
  final Set<Lock> locks = new HashSet<>();
  private final Hook hook;
  private final Set<Open> open = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;

  Calls(Cluster cluster, Hook hook) {
    this.cluster = cluster;
    this.hook = hook;
  }

  static NotApplied closed() {
    return new NotApplied(Failure.CLOSED.code(), Failure.CLOSED.message());
  }

  boolean isClosing() {
    return closing;
  }

  /** Runs the body as a new call. The returned future never completes on the I/O thread. */
  <T> CompletableFuture<T> run(Options options, Operation operation, Function<Call, CompletableFuture<T>> body) {
    Consumer<Throwable> onEnd = options.inBatch() ? UNHOOKED : beginHook(operation, options.bucket());
    var future = new Promise<T>(operation.claims());
    Executor steps = options.steps() == null ? cluster.loop.callbacks() : options.steps();
    var entry = new Open(future);
    // The entry comes first, so that close() either finds the call or has it refused.
    open.add(entry);
    try {
      if (closing && operation != Operation.UNLOCK && !(IN_CALL.isBound() && IN_CALL.get() == this)) {
        throw closed();
      }
      double now = Loop.now();
      body.apply(new Call(this, options, now, now + options.timeout(), future, steps)).whenComplete((result, error) -> {
        future.offer(() -> {
          onEnd.accept(Call.cause(error));
          future.settle(result, error);
          open.remove(entry);
        }, steps);
        entry.ended.complete(null);
      });
    } catch (RuntimeException | Error thrown) {
      open.remove(entry);
      entry.ended.complete(null);
      onEnd.accept(thrown);
      future.settle(null, thrown);
      if (!(thrown instanceof HengeException)) {
        throw thrown;
      }
    }
    return future;
  }

  /** Runs a part of an open call: it begins one call of a batch, or runs a function or a resolver. */
  <T> T asPartOfCall(Supplier<T> part) {
    return ScopedValue.where(IN_CALL, this).call(part::get);
  }

  private Consumer<Throwable> beginHook(Operation operation, String bucket) {
    if (hook == null || !operation.isHooked()) {
      return UNHOOKED;
    }
    Consumer<Throwable> onEnd = guarded(() -> hook.begin(operation.label, bucket));
    return onEnd == null ? UNHOOKED : error -> guarded(() -> {
      onEnd.accept(error);
      return null;
    });
  }

  private <T> T guarded(Supplier<T> partOfHook) {
    try {
      return partOfHook.get();
    } catch (RuntimeException | Error thrown) {
      cluster.log.warn("the hook has thrown " + thrown.getClass().getName() + ", and the call goes on");
      return null;
    }
  }

  /** Closes the client. An interrupt only cuts the grace short: the locks are still released. */
  synchronized void close(double grace) {
    if (closing) {
      return;
    }
    closing = true;
    var stopped = onIoThread(() -> List.copyOf(waits).stream().map(Wait::stop).toList());
    awaitAll(open.stream().map(entry -> entry.ended).toList(), grace);
    final boolean interrupted = Thread.interrupted();
    // The waiters leave first, or one of them would get a lock that this client releases.
    awaitAll(stopped, RELEASE_S);
    List<Lock> held = onIoThread(() -> List.copyOf(locks));
    awaitAll(onIoThread(() -> held.stream().map(Lock::revoke).toList()), TELL_S);
    awaitAll(held.stream().map(lock -> lock.unlock(RELEASE_S)).toList(), RELEASE_S);
    cluster.close();
    awaitAll(open.stream().map(entry -> entry.future).toList(), COMPLETE_S);
    cluster.loop.end();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private <T> T onIoThread(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, cluster.loop::run).join();
  }

  private static void awaitAll(List<? extends Future<?>> futures, double seconds) {
    double deadline = Loop.now() + seconds;
    for (Future<?> future : futures) {
      try {
        future.get((long) ((deadline - Loop.now()) * 1e9), TimeUnit.NANOSECONDS);
      } catch (ExecutionException | CancellationException failed) {
        // It has ended, and only that matters here.
      } catch (TimeoutException late) {
        return;
      } catch (InterruptedException interrupt) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
