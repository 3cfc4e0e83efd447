package henge;

import com.google.protobuf.ByteString;
import henge.v1.AdminOuterClass.RingBucket;
import henge.v1.Client.Op;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import io.grpc.Status.Code;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * One call of the application, which may take several requests.
 *
 * @param future the future that the application holds; once it is done or cancelled, nothing more is sent
 */
record Call(Cluster cluster, Options options, double deadline, CompletableFuture<?> future) {
  private static final int NEW_BUCKET_ATTEMPTS = 6;

  /** Runs the body as a new call. The returned future never completes on the I/O thread. */
  static <T> CompletableFuture<T> run(Cluster cluster, Options options, Function<Call, CompletableFuture<T>> body) {
    var future = new CompletableFuture<T>();
    try {
      body.apply(new Call(cluster, options, Loop.now() + options.timeout(), future))
          .whenComplete((result, error) -> cluster.loop.callBack(() -> settle(future, result, error)));
    } catch (HengeException error) {
      future.completeExceptionally(error);
    }
    return future;
  }

  static <T> boolean settle(CompletableFuture<T> future, T result, Throwable error) {
    return error == null ? future.complete(result) : future.completeExceptionally(cause(error));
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

  Call within(double seconds) {
    return new Call(cluster, options, Loop.now() + seconds, future);
  }

  double left() {
    return deadline - Loop.now();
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
    return cluster.ring.buckets.get(options.bucket());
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
