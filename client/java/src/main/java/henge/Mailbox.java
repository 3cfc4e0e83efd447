package henge;

import henge.HengeException.NotApplied;
import henge.HengeException.OutcomeUnknown;
import io.grpc.Status.Code;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;

/** Runs the steps of a blocking call on the thread that waits for it, so that the call needs no other thread. */
final class Mailbox implements Executor {
  /** Whether an interrupt leaves the outcome of a call unknown. */
  enum Effect { NONE, WRITE }

  private static final Runnable WAKE = () -> {};

  private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();
  private final Executor afterwards;
  private boolean left;

  private Mailbox(Executor afterwards) {
    this.afterwards = afterwards;
  }

  /** Makes the call on a view of the bucket, and returns its result or throws its error. */
  static <T> T await(Bucket bucket, Effect effect, Function<Bucket, CompletableFuture<T>> call) {
    if (Thread.currentThread().isInterrupted()) {
      throw new NotApplied(Code.CANCELLED, "the thread was interrupted before the call");
    }
    var mailbox = new Mailbox(bucket.callbacks());
    CompletableFuture<T> future = call.apply(bucket.withSteps(mailbox));
    if (!mailbox.serve(future)) {
      throw effect == Effect.NONE ? new NotApplied(Code.CANCELLED, "the thread was interrupted")
          : new OutcomeUnknown(Code.CANCELLED, "the write may have been applied: the thread was interrupted");
    }
    try {
      return Call.await(future);
    } catch (HengeException error) {
      // The trace of the I/O thread would not tell which line has made the call.
      if (error.getCause() == null) {
        error.fillInStackTrace();
      }
      throw error;
    }
  }

  /** Runs steps until the future is done. Returns false if an interrupt has cancelled it. */
  private boolean serve(CompletableFuture<?> future) {
    future.whenComplete((result, error) -> steps.add(WAKE));
    try {
      while (!future.isDone()) {
        steps.take().run();
      }
      return true;
    } catch (InterruptedException interrupt) {
      Thread.currentThread().interrupt();
      return !future.cancel(false);
    } finally {
      leave();
    }
  }

  private void leave() {
    synchronized (this) {
      left = true;
    }
    steps.stream().filter(step -> step != WAKE).forEach(afterwards::execute);
  }

  @Override
  public void execute(Runnable step) {
    synchronized (this) {
      if (!left) {
        steps.add(step);
        return;
      }
    }
    afterwards.execute(step);
  }
}
