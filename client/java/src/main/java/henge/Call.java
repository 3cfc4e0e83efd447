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
 * @param future the one that the application has; once it is done, as by a cancellation, nothing more is sent
 */
record Call(Cluster cluster, Options options, double deadline, CompletableFuture<?> future) {
  private static final int NEW_BUCKET_ATTEMPTS = 6;

  /** Returns a future that never completes on the I/O thread. */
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

  /** The code of an error that has changed nothing, and otherwise null. */
  static Code refusal(Throwable error) {
    return cause(error) instanceof HengeException.NotApplied refused ? refused.code() : null;
  }

  /** For methods that block: they throw the error itself. */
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

  /** It is null if the client's ring doesn't have the bucket. */
  RingBucket bucket() {
    return cluster.ring.buckets.get(options.bucket());
  }

  boolean isStrict() {
    RingBucket bucket = bucket();
    return options.strict() || (bucket != null && bucket.getMode().equals("strict"));
  }

  /** As {@link Cluster#codeOfRefusal}, for replies that don't tell whether their node is behind. */
  Code codeWithoutVersion(Code code, int attempts) {
    return code == Code.NOT_FOUND && bucket() != null && attempts < NEW_BUCKET_ATTEMPTS ? Code.UNAVAILABLE : code;
  }

  /** For calls without a receipt, whose caller could not tell that too few sites have the write. */
  void refuseSites(String what) {
    if (options.sites() > 0) {
      throw Checks.invalid(what + " can't wait for other sites: use withSites(0), or WAITSITES on a Redis port");
    }
  }
}
