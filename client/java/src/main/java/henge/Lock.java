package henge;

import com.google.protobuf.ByteString;
import henge.HengeException.LockLost;
import henge.internal.Loop;
import henge.v1.Client.Op;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import io.grpc.Status.Code;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A lock that this client holds, and renews until its release. Losing the lock does not interrupt the holder's code, so
 * the protected resource should check the {@link #token}.
 */
public final class Lock implements AutoCloseable {
  /**
   * The fraction of the TTL for which the client considers the lock held. The rest allows for clock drift, and gives
   * the application time to stop.
   */
  private static final double TRUSTED_SHARE = 0.9;
  private static final SecureRandom HOLDERS = new SecureRandom();

  final double ttl;
  /**
   * The Call under which the renewals and the release run. They go on after the application's lock() call has ended.
   */
  private final Call own;
  private final Loop loop;
  private final ByteString key;
  private final long holder = HOLDERS.nextLong() | 1;
  private final AtomicBoolean released = new AtomicBoolean();
  private final CompletableFuture<LockLost> lost = new CompletableFuture<>();
  private volatile long token;
  /** When the last successful grant or renewal was sent. */
  private volatile double confirmed = Double.NEGATIVE_INFINITY;
  private volatile String why = "it was not renewed within its TTL";
  private Future<?> renewal;

  Lock(Call call, ByteString key, double ttl) {
    loop = call.cluster().loop;
    own = new Call(call.calls(), call.options().runBy(null, false), 0, 0, new Promise<>(false), loop.callbacks());
    this.key = key;
    this.ttl = ttl;
  }

  /**
   * Returns the fencing token, which is greater than the token of each earlier holder. The protected resource should
   * refuse a token below the greatest that it has seen.
   */
  public long token() {
    return token;
  }

  /** Returns whether the lock is still held. Turns false a tenth of the TTL before another client can get the lock. */
  public boolean isHeld() {
    return !released.get() && timeLeft() > 0;
  }

  /**
   * Returns a future that completes with the reason if the lock is lost before its release. Its callbacks run on a
   * thread of the client, ahead of all others. When the client closes, they get a second before the release.
   */
  public CompletableFuture<LockLost> whenLost() {
    return lost.copy();
  }

  /**
   * Releases the lock. Fails with {@link LockLost} if the lock was lost before. If no node is reachable, the lock
   * expires with its TTL.
   */
  public CompletableFuture<Void> release() {
    boolean wasHeld = timeLeft() > 0;
    if (released.getAndSet(true)) {
      return CompletableFuture.completedFuture(null);
    }
    return own.calls().run(own.options(), Operation.UNLOCK, call -> {
      if (!wasHeld) {
        loop.run(this::forget);
        throw loss();
      }
      return unlock(Math.min(call.left(), ttl)).handle((reply, error) -> {
        loop.run(this::forget);
        if (Call.refusal(error) == Code.FAILED_PRECONDITION) {
          why = Call.cause(error).getMessage();
          throw loss();
        }
        return null;
      });
    });
  }

  /** Releases the lock, and blocks until the release has ended. */
  @Override
  public void close() {
    Call.await(release());
  }

  /** Begins the renewals, after the grant of a request that was sent at {@code asked}. */
  void hold(long grantedToken, double asked) {
    token = grantedToken;
    confirmed = asked;
    own.calls().locks.add(this);
    renewAt(asked + ttl / 3);
  }

  /** Releases a lock that the application has never got. */
  void discard() {
    if (!released.getAndSet(true)) {
      unlock(Math.min(own.options().timeout(), ttl)).whenComplete((reply, error) -> loop.run(this::forget));
    }
  }

  /** Ends the tenure because the client closes. The future completes once the holder's callbacks have run. */
  CompletableFuture<Void> revoke() {
    why = "the client was closed";
    confirmed = Double.NEGATIVE_INFINITY;
    forget();
    return tellLoss();
  }

  Request.Builder request(Op op) {
    var request = own.request(op, key).setHolder(holder).setVersion(token);
    return op == Op.OP_UNLOCK ? request : request.setTtlMs(Math.round(ttl * 1e3));
  }

  CompletableFuture<Reply> unlock(double timeout) {
    return own.within(timeout).send(request(Op.OP_UNLOCK));
  }

  private double timeLeft() {
    return confirmed + TRUSTED_SHARE * ttl - Loop.now();
  }

  private LockLost loss() {
    return new LockLost("the lock '" + key.toStringUtf8() + "' is lost: " + why);
  }

  private CompletableFuture<Void> tellLoss() {
    return released.get() ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(() -> lost.complete(loss()), loop::tellUrgently);
  }

  private void forget() {
    if (!loop.isClosed()) {
      own.calls().locks.remove(this);
      renewal.cancel(false);
    }
  }

  private void renewAt(double due) {
    renewal = loop.schedule(Math.max(Math.min(due - Loop.now(), timeLeft()), 0), this::renew);
  }

  private void renew() {
    double asked = Loop.now();
    if (isHeld()) {
      own.within(timeLeft()).send(request(Op.OP_RENEW))
          .whenCompleteAsync((reply, error) -> onRenewal(asked, error), loop::run);
    } else if (!released.get()) {
      forget();
      // The reason may name the key, so only the holder gets it.
      own.cluster().log.warn("lost a lock in the bucket " + own.options().bucket() + ": it could not be renewed");
      tellLoss();
    }
  }

  private void onRenewal(double asked, Throwable error) {
    if (released.get() || loop.isClosed() || !own.calls().locks.contains(this)) {
      return;
    }
    if (error instanceof HengeException failed) {
      why = "it could not be renewed: " + failed.getMessage();
      if (failed.code() == Code.FAILED_PRECONDITION || failed.code() == Code.NOT_FOUND) {
        confirmed = Double.NEGATIVE_INFINITY;
      }
    } else if (timeLeft() > 0) { // A lock that has once counted as lost stays lost.
      confirmed = asked;
    }
    renewAt(error == null ? asked + ttl / 3 : Loop.now() + ttl / 10);
  }
}
