package henge;

import com.google.protobuf.ByteString;
import henge.internal.Failure;
import henge.internal.Health.Pace;
import henge.internal.Link;
import henge.internal.Loop;
import henge.internal.Session;
import henge.v1.Client.Op;
import henge.v1.Client.Outcome;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import io.grpc.Status.Code;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * The wait for a lock, on the Session stream. It takes no turn, so it holds up no other call. Each answer that another
 * client holds the lock resets the count of attempts.
 */
final class LockWait extends Attempts<Lock> implements Session.Waiter, Calls.Wait {
  private static final double NODE_WAIT_MAX_S = 5;
  private static final double ANSWER_S = 1;
  private static final double GRANT_S = 0.2;

  private final Lock lock;
  private final ByteString value;
  private final double waitUntil;
  private Link link;
  private Request.Builder request;
  private Future<?> timer;
  private double asked;
  /** Whether the nodes may know this client as the holder or as a waiter, now and before the present request. */
  private boolean mayBeListed;
  private boolean wasListed;
  private CompletableFuture<Void> left;

  private LockWait(Call call, ByteString key, Lock lock, ByteString value, double waitUntil) {
    super(call, key, Pace.FIXED, null, 0);
    this.lock = lock;
    this.value = value;
    this.waitUntil = waitUntil;
  }

  static CompletableFuture<Lock> acquire(Call call, ByteString key, ByteString value, double ttl, double wait) {
    Checks.sizes(key, value);
    // Even a caller that takes only a free lock gets its whole timeout to reach a node.
    var waiter = new LockWait(call.within(wait + call.left()), key, new Lock(call, key, ttl), value, Loop.now() + wait);
    call.cluster().loop.run(waiter::begin);
    call.future().whenAbandoned(() -> call.cluster().loop.run(waiter::abandon));
    return waiter.result.exceptionallyCompose(error -> waiter.leave().thenCompose(none ->
        CompletableFuture.failedFuture(error)));
  }

  private void begin() {
    if (call.calls().isClosing()) {
      giveUp(Failure.CLOSED);
      return;
    }
    call.calls().waits.add(this);
    result.whenComplete((granted, error) -> call.calls().waits.remove(this));
    next();
  }

  @Override
  void ask(Link chosen) {
    link = chosen;
    asked = Loop.now();
    double wait = Math.max(Math.min(waitUntil - asked, Math.min(lock.ttl / 3, NODE_WAIT_MAX_S)), 0);
    // The node waits for the lock until just before the request's timeout (its budget). So the last request gets a
    // timeout only slightly above the remaining wait, or the node would wait longer than the caller asked.
    long budget = wait > 0 && waitUntil - asked <= wait ? (long) ((wait + GRANT_S) * 1e6) : budgetUs(wait + ANSWER_S);
    wasListed = mayBeListed;
    mayBeListed = true;
    // A node that wakes from a freeze must not grant the lock to a request that the client has given up.
    request = lock.request(Op.OP_LOCK).setValue(value).setWait(wait > 0).setBudgetUs(budget)
        .setAsksOthers(cluster.hasOther(link)).setValidUntilUs(link.session.nodeTimeUs(asked + wait + ANSWER_S));
    timer = cluster.loop.schedule(wait + ANSWER_S, this::onStranded);
    link.session.send(request, this);
  }

  @Override
  public boolean isPatient() {
    return request.getWait();
  }

  @Override
  public void onStranded() {
    link.session.forget(request.getId());
    onLost(Failure.silence(link.address));
  }

  @Override
  public void onLost(Failure failure) {
    timer.cancel(false);
    retry(failure);
  }

  @Override
  public void onReply(Reply reply) {
    timer.cancel(false);
    boolean reachedKey = reply.getFacts().getNeeded() > 0;
    if (reachedKey) {
      tried.remove(link.address);
    }
    mayBeListed = wasListed || reply.getOutcome() != Outcome.OUTCOME_NOT_APPLIED || (reachedKey && request.getWait());
    Code code = cluster.codeOfRefusal(Failure.code(reply.getCode()), reply.getFacts().getStateVersion());
    if (result.isDone()) {
      if (code == Code.OK) {
        lock.unlock(ANSWER_S); // The grant has crossed the request to leave.
      }
    } else if (code == Code.ABORTED && Loop.now() < waitUntil) {
      count = 1;
      next();
    } else if (code == Code.ABORTED) {
      result.completeExceptionally(KeyRequest.verdict(reply.toBuilder().setOutcome(Outcome.OUTCOME_NOT_APPLIED)
          .build()));
    } else if (code != Code.OK) {
      retry(Failure.refused(code, reply.getMessage()));
    } else if (Loop.now() - asked >= lock.ttl * 2 / 3) {
      retry(Failure.refused(Code.DEADLINE_EXCEEDED, "the lock was granted too late for its TTL: give a longer one"));
    } else {
      lock.hold(reply.getVersion(), asked);
      succeed(lock);
    }
  }

  /** Ends the wait because the application has given up. Releases the lock if it has just been granted. */
  private void abandon() {
    giveUp(Failure.CANCELLED);
    if (!result.isCompletedExceptionally() && !cluster.loop.isClosed()) {
      lock.discard();
    }
  }

  @Override
  public CompletableFuture<?> stop() {
    giveUp(Failure.CLOSED);
    return leave();
  }

  /**
   * Gives up the lock, or this client's place in the queue of waiters, with a short timeout. If that fails, both expire
   * with the TTL.
   */
  private synchronized CompletableFuture<Void> leave() {
    if (left == null && !mayBeListed) {
      left = CompletableFuture.completedFuture(null);
    } else if (left == null) {
      double timeout = call.calls().isClosing() ? Calls.RELEASE_S : ANSWER_S;
      // The unlock may reach the key's node before the request for the lock does, so a refused unlock is repeated once.
      left = lock.unlock(timeout).exceptionallyCompose(error -> Call.refusal(error) != Code.FAILED_PRECONDITION
          ? CompletableFuture.completedFuture(null)
          : cluster.loop.sleep(GRANT_S).thenCompose(woken -> lock.unlock(ANSWER_S))).handle((reply, error) -> null);
    }
    return left;
  }
}
