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

/** A lock that this client holds, and renews until its release. A loss interrupts no code: check the token. */
public final class Lock implements AutoCloseable {
  /** The rest of the TTL is for clocks that run apart, and for the holder to stop. */
  private static final double TRUSTED_SHARE = 0.9;
  private static final double NODE_WAIT_MAX_S = 5;
  private static final double ANSWER_S = 1;
  private static final double GRANT_S = 0.2;
  private static final SecureRandom HOLDERS = new SecureRandom();

  /** Renewals and the release go on after the application's call has ended. */
  private final Call own;
  private final ByteString key;
  private final long holder = HOLDERS.nextLong() | 1;
  private final double ttl;
  private final AtomicBoolean released = new AtomicBoolean();
  private final CompletableFuture<LockLost> lost = new CompletableFuture<>();
  private volatile long token;
  /** When the last call that succeeded was sent. */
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
    // A client that doesn't wait for the holder still waits for a node.
    var queue = lock.new Queue(call.within(wait + call.left()), value, Loop.now() + wait);
    call.future().whenComplete((granted, error) -> {
      if (granted != lock) {
        call.cluster().loop.run(queue::abandon);
      }
    });
    return queue.start().exceptionallyCompose(error -> queue.leave().thenCompose(left ->
        CompletableFuture.failedFuture(error)));
  }

  /** Greater than that of each earlier holder. The resource should refuse one below the greatest that it has seen. */
  public long token() {
    return token;
  }

  /** It turns false a tenth of the TTL before another client can get the lock. */
  public boolean isHeld() {
    return !released.get() && timeLeft() > 0;
  }

  /** Completes with the reason if the lock is lost before its release. */
  public CompletableFuture<LockLost> whenLost() {
    return lost.copy();
  }

  /** Fails with {@link LockLost} if the lock has ended before. If no node is in reach, it ends with its TTL. */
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

  /** Releases the lock and waits for that. */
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
    } else if (timeLeft() > 0) { // A lock that has once counted as lost stays so.
      confirmed = asked;
    }
    renewAt(error == null ? asked + ttl / 3 : Loop.now() + ttl / 10);
  }

  /** The wait for the lock. Each answer that it is held starts the attempts anew. */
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
      // The node waits for nearly all of the budget, if that ends first.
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
        // After succeed(), a future that is done would no longer mean that the application has given up.
        if (call.future().isDone()) {
          leave();
        }
        succeed(Lock.this);
      }
    }

    /** The application no longer wants the lock, which it may just have been granted. */
    void abandon() {
      if (token != 0) {
        leave();
      } else if (open != null && !result.isDone()) {
        open.cancel("the application has stopped waiting", null);
      }
    }

    /** Gives up the lock or the place in its queue, in haste. If that fails, both end with the TTL. */
    CompletableFuture<Reply> leave() {
      if (released.getAndSet(true) || !mayBeListed) {
        return CompletableFuture.completedFuture(null);
      }
      // The first try may overtake the call of Lock.
      return unlock(ANSWER_S).exceptionallyCompose(error -> Call.refusal(error) != Code.FAILED_PRECONDITION
          ? CompletableFuture.completedFuture(null)
          : cluster.loop.sleep(GRANT_S).thenCompose(woken -> unlock(ANSWER_S))).exceptionally(error -> null);
    }
  }
}
