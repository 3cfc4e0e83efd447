package henge;

import com.google.protobuf.ByteString;
import henge.internal.Cluster;
import henge.internal.Health.Pace;
import henge.internal.Link;
import henge.internal.Loop;
import henge.v1.AdminOuterClass.RingBucket;
import henge.v1.Client.Op;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import io.grpc.Status.Code;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * One call of the application, which may take several requests.
 *
 * @param future the future that the application holds; once it is done or cancelled, nothing more is sent
 * @param steps runs the steps of the call that have code of the application
 */
record Call(Calls calls, Options options, double begun, double deadline, Promise<?> future, Executor steps) {
  private static final int NEW_BUCKET_ATTEMPTS = 6;
  private static final double LAST_SHARE = 0.2;

  /** Waits for the first connection. */
  private static final class Start extends Attempts<Void> {
    Start(Call call) {
      super(call, null, Pace.FIXED, call.cluster().keyTurns, 0);
    }

    @Override
    void ask(Link link) {
      succeed(null);
    }
  }

  static Throwable cause(Throwable error) {
    return error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
  }

  /** Returns the code of a NotApplied error, and null for any other error. */
  static Code refusal(Throwable error) {
    return cause(error) instanceof HengeException.NotApplied refused ? refused.code() : null;
  }

  /** Blocks until the future is done. Throws the future's own error instead of a CompletionException. */
  static <T> T await(CompletableFuture<T> future) {
    try {
      return future.join();
    } catch (CompletionException error) {
      throw error.getCause() instanceof RuntimeException cause ? cause : error;
    }
  }

  Cluster cluster() {
    return calls.cluster;
  }

  Call within(double seconds) {
    double now = Loop.now();
    return new Call(calls, options, now, now + seconds, future, steps);
  }

  double left() {
    return deadline - Loop.now();
  }

  /** Returns when a wait for a turn ends. A request that began later would too often have an unknown outcome. */
  double turnBy() {
    return deadline - LAST_SHARE * (deadline - begun);
  }

  /** Runs a step that depends on the kind of the bucket, which a client knows only after its first connection. */
  <T> CompletableFuture<T> whenStarted(Supplier<CompletableFuture<T>> step) {
    return cluster().hasStarted() ? step.get() : new Start(this).start().thenCompose(none -> step.get());
  }

  Request.Builder request(Op op, ByteString key) {
    var request = Request.newBuilder().setOp(op).setKey(key).setBucket(options.bucket()).setMode(options.mode());
    return options.quorum() == 0 ? request : request.setQuorum(options.quorum());
  }

  Request.Builder expiring(Op op, ByteString key) {
    return options.ttlMs() == null ? request(op, key) : request(op, key).setTtlMs(options.ttlMs());
  }

  CompletableFuture<Reply> send(Request.Builder request) {
    return new KeyRequest(this, request, false).start();
  }

  /** Returns the call's bucket, or null if the client's ring doesn't have it. */
  RingBucket bucket() {
    return cluster().ring().buckets.get(options.bucket());
  }

  boolean isStrict() {
    RingBucket bucket = bucket();
    return options.strict() || (bucket != null && bucket.getMode().equals("strict"));
  }

  /**
   * Turns NOT_FOUND for a bucket that the client knows into UNAVAILABLE, during the first attempts. This replaces
   * {@link Cluster#codeOfRefusal} for replies without a cluster state version, whose node may just not have heard of a
   * new bucket yet.
   */
  Code codeWithoutVersion(Code code, int attempts) {
    return code == Code.NOT_FOUND && bucket() != null && attempts < NEW_BUCKET_ATTEMPTS ? Code.UNAVAILABLE : code;
  }

  /**
   * Rejects withSites() for a call that returns no Receipt. Without a Receipt, the caller could not see that too few
   * sites have the write.
   */
  void refuseSites(String what) {
    if (options.sites() > 0) {
      throw Checks.invalid(what + " can't wait for other sites: use withSites(0), or WAITSITES on a Redis port");
    }
  }
}
