package henge;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The future that the application gets for a call. Completing it runs the application's callbacks, so the I/O thread
 * leaves that to an executor. If there are no callbacks, a thread that waits for the future completes it itself. So it
 * gets its result even while all threads of the executor are blocked.
 */
final class Promise<T> extends CompletableFuture<T> {
  /** Completes once a waiting thread has something to do. */
  private final CompletableFuture<Void> ripe = new CompletableFuture<>();
  private final AtomicReference<Runnable> settlement = new AtomicReference<>();
  /** The call for a lock or a watch that this future stands for, or was derived from. Null for other calls. */
  private final Promise<?> claim;
  private volatile Runnable onAbandoned;
  private volatile boolean abandoned;

  /**
   * Makes the future of a call.
   *
   * @param claims whether the result must be closed. The call then also ends if a thread that waits for it is
   *     interrupted, or if a derived future is cancelled or times out. Nobody would get the result otherwise.
   */
  Promise(boolean claims) {
    claim = claims ? this : null;
  }

  private Promise(Promise<?> claim) {
    this.claim = claim;
    ripe.complete(null);
  }

  /** Has the executor or a waiting thread run the task, which must call settle(). */
  void offer(Runnable task, Executor executor) {
    settlement.set(task);
    ripe.complete(null);
    executor.execute(this::runSettlement);
  }

  void settle(T result, Throwable error) {
    if (error == null) {
      super.complete(result);
    } else {
      super.completeExceptionally(Call.cause(error));
    }
  }

  /** Runs the task, at least once, if the application completes or cancels this future before the call has ended. */
  void whenAbandoned(Runnable task) {
    onAbandoned = task;
    if (abandoned) {
      task.run();
    }
  }

  private void runSettlement() {
    Runnable task = settlement.getAndSet(null);
    if (task != null) {
      task.run();
    }
  }

  private void settleIfAlone() {
    if (getNumberOfDependents() == 0) {
      runSettlement();
    }
  }

  @Override
  public T join() {
    if (!isDone()) {
      ripe.join();
      settleIfAlone();
    }
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    try {
      if (!isDone()) {
        ripe.get();
        settleIfAlone();
      }
      return super.get();
    } catch (InterruptedException interrupt) {
      return onInterrupt(interrupt);
    }
  }

  @Override
  public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
    long begun = System.nanoTime();
    try {
      if (!isDone()) {
        ripe.get(timeout, unit);
        settleIfAlone();
      }
      return super.get(Math.max(unit.toNanos(timeout), 0) - (System.nanoTime() - begun), TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupt) {
      return onInterrupt(interrupt);
    }
  }

  /** If the lock has come just now, the waiter gets it, and keeps its interrupt for later. */
  private T onInterrupt(InterruptedException interrupt) throws InterruptedException, ExecutionException {
    if (claim == null || claim.cancel(false) || !isDone()) {
      throw interrupt;
    }
    Thread.currentThread().interrupt();
    return super.get();
  }

  @Override
  public boolean complete(T value) {
    return noteAbandoned(super.complete(value));
  }

  @Override
  public boolean completeExceptionally(Throwable error) {
    return noteAbandoned(super.completeExceptionally(error));
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    return noteAbandoned(super.cancel(mayInterrupt));
  }

  private boolean noteAbandoned(boolean isSo) {
    if (isSo) {
      abandoned = true;
      ripe.complete(null);
      Runnable task = onAbandoned;
      if (task != null) {
        task.run();
      }
      if (claim != null && claim != this) {
        claim.cancel(false);
      }
    }
    return isSo;
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return claim == null ? new CompletableFuture<>() : new Promise<>(claim);
  }

  /** Returns a copy whose end leaves the call alone, since that is what a copy is for. */
  @Override
  public CompletableFuture<T> copy() {
    return claim == null ? super.copy() : CompletableFuture.completedFuture(null).thenCompose(none -> this);
  }
}
