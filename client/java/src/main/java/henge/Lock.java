package henge;

import com.google.protobuf.ByteString;
import henge.Health.Pace;
import henge.HengeException.LockLost;
import henge.v1.Client.Op;
import henge.v1.Client.Outcome;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import henge.v1.KvGrpc;
import io.grpc.ClientCall;
import io.grpc.Status.Code;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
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
  private static final double NODE_WAIT_MAX_S = 5;
  private static final double ANSWER_S = 1;
  private static final double GRANT_S = 0.2;
  private static final SecureRandom HOLDERS = new SecureRandom();

  /**
   * The Call under which the renewals and the release run. They go on after the application's lock() call has ended.
   */
  private final Call own;
  private final ByteString key;
  private final long holder = HOLDERS.nextLong() | 1;
  private final double ttl;
  private final AtomicBoolean released = new AtomicBoolean();
  private final CompletableFuture<LockLost> lost = new CompletableFuture<>();
  private volatile long token;
  /** When the last successful grant or renewal was sent. */
  private volatile double confirmed = Double.NEGATIVE_INFINITY;
  private volatile String why = "it was not renewed within its TTL";

  private Lock(Call call, ByteString key, double ttl) {
    own = new Call(call.cluster(), call.options(), 0, new CompletableFuture<>());
    this.key = key;
    this.ttl = ttl;
  }

  static CompletableFuture<Lock> acquire(Call call, ByteString key, ByteString value, double ttl, double wait) {
    Checks.sizes(key, value);
    var lock = new Lock(call, key, ttl);
    // Even a caller that takes only a free lock gets its whole timeout to reach a node.
    var queue = lock.new Queue(call.within(wait + call.left()), value, Loop.now() + wait);
    call.future().whenComplete((granted, error) -> {
      if (granted != lock) {
        call.cluster().loop.run(queue::abandon);
      }
    });
    return queue.start().exceptionallyCompose(error -> queue.leave().thenCompose(left ->
        CompletableFuture.failedFuture(error)));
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

  /** Returns a future that completes with the reason if the lock is lost before its release. */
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
    return !wasHeld ? CompletableFuture.failedFuture(loss()) : Call.run(own.cluster(), own.options(),
        call -> unlock(Math.min(call.left(), ttl)).handle((reply, error) -> {
          if (Call.refusal(error) == Code.FAILED_PRECONDITION) {
            why = Call.cause(error).getMessage();
            throw loss();
          }
          return null;
        }));
  }

  /** Releases the lock, and blocks until the release has ended. */
  @Override
  public void close() {
    Call.await(release());
  }

  private double timeLeft() {
    return confirmed + TRUSTED_SHARE * ttl - Loop.now();
  }

  private LockLost loss() {
    return new LockLost("the lock '" + key.toStringUtf8() + "' is lost: " + why);
  }

  private Request.Builder request(Op op) {
    var request = own.request(op, key).setHolder(holder).setVersion(token);
    return op == Op.OP_UNLOCK ? request : request.setTtlMs(Math.round(ttl * 1e3));
  }

  private CompletableFuture<Reply> unlock(double timeout) {
    return own.within(timeout).send(request(Op.OP_UNLOCK));
  }

  private void renewAt(double due) {
    own.cluster().loop.sleep(Math.max(Math.min(due - Loop.now(), timeLeft()), 0)).thenRun(() -> {
      double asked = Loop.now();
      if (isHeld()) {
        own.within(timeLeft()).send(request(Op.OP_RENEW)).whenComplete((reply, error) -> onRenewal(asked, error));
      } else if (!released.get()) {
        own.cluster().loop.callBack(() -> lost.complete(loss()));
      }
    });
  }

  private void onRenewal(double asked, Throwable error) {
    if (error instanceof HengeException failed) {
      why = "it could not be renewed: " + failed.getMessage();
      Code code = failed.code();
      if (code == Code.FAILED_PRECONDITION || code == Code.NOT_FOUND || code == Code.CANCELLED) {
        confirmed = Double.NEGATIVE_INFINITY;
      }
    } else if (timeLeft() > 0) { // A lock that has once counted as lost stays lost.
      confirmed = asked;
    }
    renewAt(error == null ? asked + ttl / 3 : Loop.now() + ttl / 10);
  }

  /** The wait for the lock. Each answer that another client holds the lock resets the count of attempts. */
  private final class Queue extends Attempts<Lock> {
    private final ByteString value;
    private final double waitUntil;
    private ClientCall<Request, Reply> open;
    private boolean mayBeListed;

    Queue(Call call, ByteString value, double waitUntil) {
      super(call, key, Pace.FIXED);
      this.value = value;
      this.waitUntil = waitUntil;
    }

    @Override
    void ask(Link link) {
      double asked = Loop.now();
      double wait = Math.max(Math.min(waitUntil - asked, Math.min(ttl / 3, NODE_WAIT_MAX_S)), 0);
      // The node waits for the lock until just before the request's timeout (its budget). So the last request gets a
      // timeout only slightly above the remaining wait, or the node would wait longer than the caller asked.
      long budget = wait > 0 && waitUntil - asked <= wait ? (long) ((wait + GRANT_S) * 1e6) : budgetUs(wait + ANSWER_S);
      boolean wasListed = mayBeListed;
      mayBeListed = true;
      open = link.ask(KvGrpc.getLockMethod(), request(Op.OP_LOCK).setValue(value).setWait(wait > 0).setBudgetUs(budget)
          .setAsksOthers(cluster.hasOther(link)).build(), wait + ANSWER_S, reply -> {
            link.noteVersion(reply.getFacts().getStateVersion());
            if (reply.getFacts().getNeeded() > 0) {
              tried.remove(link.address);
            }
            mayBeListed = wasListed || reply.getOutcome() != Outcome.OUTCOME_NOT_APPLIED
                || (reply.getFacts().getNeeded() > 0 && wait > 0);
            onReply(reply, asked);
          }, this::retry);
    }

    private void onReply(Reply reply, double asked) {
      Code code = cluster.codeOfRefusal(Failure.code(reply.getCode()), reply.getFacts().getStateVersion());
      if (code == Code.ABORTED && Loop.now() < waitUntil) {
        count = 1;
        next();
      } else if (code == Code.ABORTED) {
        result.completeExceptionally(KeyRequest.verdict(reply.toBuilder().setOutcome(Outcome.OUTCOME_NOT_APPLIED)
            .build()));
      } else if (code != Code.OK) {
        retry(Failure.refused(code, reply.getMessage()));
      } else if (Loop.now() - asked >= ttl * 2 / 3) {
        retry(Failure.refused(Code.DEADLINE_EXCEEDED, "the lock was granted too late for its TTL: give a longer one"));
      } else {
        token = reply.getVersion();
        confirmed = asked;
        renewAt(asked + ttl / 3);
        // The application may have given up meanwhile, which shows as a future that is already done. So check that
        // before succeed() completes the future.
        if (call.future().isDone()) {
          leave();
        }
        succeed(Lock.this);
      }
    }

    /** Ends the wait because the application has given up. Releases the lock if it has just been granted. */
    void abandon() {
      if (token != 0) {
        leave();
      } else if (open != null && !result.isDone()) {
        open.cancel("the application has stopped waiting", null);
      }
    }

    /**
     * Gives up the lock, or this client's place in the queue of waiters, with a short timeout. If that fails, both
     * expire with the TTL.
     */
    CompletableFuture<Reply> leave() {
      if (released.getAndSet(true) || !mayBeListed) {
        return CompletableFuture.completedFuture(null);
      }
      // The unlock may reach the node before the Lock call does, so a refused unlock is repeated once.
      return unlock(ANSWER_S).exceptionallyCompose(error -> Call.refusal(error) != Code.FAILED_PRECONDITION
          ? CompletableFuture.completedFuture(null)
          : cluster.loop.sleep(GRANT_S).thenCompose(woken -> unlock(ANSWER_S))).exceptionally(error -> null);
    }
  }
}
