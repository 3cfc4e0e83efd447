package henge;

import henge.HengeException.ConditionFailed;
import henge.HengeException.NotApplied;
import henge.HengeException.OutcomeUnknown;
import henge.internal.Failure;
import henge.internal.Failure.Cause;
import henge.internal.Health.Pace;
import henge.internal.Link;
import henge.internal.Loop;
import henge.internal.Session;
import henge.internal.Turns;
import henge.v1.AdminOuterClass.RingBucket;
import henge.v1.Client.Condition;
import henge.v1.Client.Facts;
import henge.v1.Client.Op;
import henge.v1.Client.Outcome;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import io.grpc.Status.Code;
import java.security.SecureRandom;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;

/** A request on the Session stream, which goes to the owners of its key. */
final class KeyRequest extends Attempts<Reply> implements Session.Waiter {
  /**
   * A random number that is mixed into each op id. ThreadLocalRandom is seeded by the clock, so by itself it might
   * repeat the op ids of another process.
   */
  private static final long PROCESS_ID = new SecureRandom().nextLong();
  private static final int SMOOTHING = 8;
  private static final int VALID_USUAL_ANSWERS = 4;
  private static final double VALID_MIN_S = 0.02;
  private static final double VALID_MAX_S = 0.5;
  private static final double VALID_PER_CALL_AHEAD_S = 0.001;
  private static final double VALID_PER_BYTE_S = 1e-6;
  /** So many nodes may leave a call to the other owners. The next one serves it with the owners that it reaches. */
  private static final int PASSED_ON_MAX = 3;
  /** So long a healthy node works on one step of a count or a delete of a range. */
  private static final double RANGE_STEP_S = 0.25;

  /** Reply.may_redo of the last attempt that has failed. */
  boolean mayRedo;
  /** Reply.failed_item of the last attempt. */
  int failedItem;
  private final Request.Builder request;
  private final boolean writes;
  private final boolean takesLease;
  private final boolean ofLock;
  private final boolean givesWay;
  private final double begun = Loop.now();
  private Link link;
  private Future<?> timer;
  private double sent;
  private double due;
  private double patience;
  /** The number of attempts with wants_majority that a node has refused. */
  private int passedOn;

  /** Prepares a request. A read with {@code givesWay} fails at once if no owner is reachable. */
  KeyRequest(Call call, Request.Builder request, boolean givesWay) {
    super(call, request.getKey(), paceOf(call, request), turnsOf(call, request), Session.payload(request));
    Checks.sizes(request.getKey(), request.getValue(), request.getContext(), request.getExpected());
    this.request = request;
    this.givesWay = givesWay;
    writes = writes(request);
    takesLease = takesLease(call, request);
    ofLock = request.getHolder() != 0;
    if (writes) {
      var random = ThreadLocalRandom.current();
      request.setOpIdHigh(PROCESS_ID ^ random.nextLong()).setOpIdLow(random.nextLong())
          .setSites(ofLock ? 0 : call.options().sites());
    }
    // An endpoint may be an owner under another address, which the client can't recognize. The conditional writes of a
    // key should meet at one node, so they try the endpoints in an order that depends only on the key.
    spread = takesLease ? request.getKey().hashCode() : spread;
  }

  private static boolean writes(Request.Builder request) {
    return request.getOp() != Op.OP_GET && request.getOp() != Op.OP_GET_MANY && request.getOp() != Op.OP_COUNT_RANGE;
  }

  private static boolean putsIfAbsent(Request.Builder request) {
    return request.getOp() == Op.OP_SET && request.getCondition() == Condition.CONDITION_ABSENT;
  }

  /** A versioned bucket treats a put of an absent key as one with if_unchanged, and an unknown bucket may be one. */
  private static boolean takesLease(Call call, Request.Builder request) {
    if (!putsIfAbsent(request)) {
      return request.getIfUnchanged();
    }
    RingBucket bucket = call.bucket();
    return bucket == null || bucket.getKind().equals("versioned");
  }

  private static Pace paceOf(Call call, Request.Builder request) {
    if (request.getOp() == Op.OP_GET) {
      return Pace.READ;
    }
    // The time for many keys says nothing about the speed of a node.
    boolean ofMany = request.getOp() == Op.OP_GET_MANY || request.hasRange();
    return ofMany || takesLease(call, request) || call.options().sites() > 0 || request.getHolder() != 0 ? Pace.FIXED
        : Pace.WRITE;
  }

  /** Renewals and releases wait for no turn, so that a burst costs no lock. */
  private static Turns turnsOf(Call call, Request.Builder request) {
    if (request.getHolder() != 0) {
      return null;
    }
    return writes(request) && call.options().sites() > 0 ? call.cluster().siteTurns : call.cluster().keyTurns;
  }

  @Override
  boolean outlastsLostAttempts() {
    return request.getOp() == Op.OP_DELETE_RANGE || (takesLease && putsIfAbsent(request));
  }

  @Override
  void ask(Link chosen) {
    link = chosen;
    failedItem = 0;
    sent = Loop.now();
    patience = stretched(link.health.patience(cluster.settings.failoverTimeout()));
    // A write that waits for other sites does not fail over, because another node would have to wait just as long.
    double until = request.getSites() > 0 ? call.deadline() : Math.min(sent + patience, call.deadline());
    due = request.getReplace() ? Math.min(until, sent + validity()) : until;
    if (request.hasRange()) {
      patience += RANGE_STEP_S;
      until = Math.min(sent + patience, call.deadline());
    }
    // A conditional write may ask all nodes, since it would lose its lease on the wrong side.
    int passedOnMax = takesLease ? Math.max(PASSED_ON_MAX, cluster.size() - 1) : PASSED_ON_MAX;
    request.setBudgetUs(budgetUs(call.deadline() - sent)).setAsksOthers(cluster.hasOther(link))
        .setWantsMajority(passedOn < passedOnMax && cluster.hasUntriedOwner(owners, tried));
    if (writes) {
      request.setAttempt(count).setValidUntilUs(link.session.nodeTimeUs(due));
    }
    if (doubt != null) {
      request.setRetry(true).setRetryAgeUs((long) ((due - begun) * 1e6) + 1);
    }
    timer = cluster.loop.schedule(until - sent, this::onTimer);
    link.session.send(request, this);
  }

  /**
   * Returns the seconds within which the node must begin a replacing write (a write that overwrites all values of its
   * key). After a lost connection, the retry waits that long, so that the lost attempt can no longer begin.
   */
  private double validity() {
    if (count > 1 || link.session.usualReplace == 0) {
      return stretched(VALID_MAX_S);
    }
    double waiting = Math.max(VALID_USUAL_ANSWERS * link.session.usualReplace,
        VALID_PER_CALL_AHEAD_S * link.session.urgent());
    return Math.min(Math.max(waiting, VALID_MIN_S) + VALID_PER_BYTE_S * request.getValue().size(), VALID_MAX_S);
  }

  private void onTimer() {
    double now = Loop.now();
    // Keep waiting while the node serves other calls: the node is then healthy, and only this call is slow.
    double until = Math.min((cluster.hasOther(link) ? link.health.servedAt : now) + patience, call.deadline());
    if (until > now) {
      timer = cluster.loop.schedule(until - now, this::onTimer);
      return;
    }
    // Only the success of the last attempt says that the earlier ones are overruled, so a late reply is dropped.
    boolean unsent = link.session.forget(request.getId());
    boolean hadTime = call.deadline() - sent >= 2 * roundTrip;
    if (hadTime) {
      link.health.noteSilence(patience);
    }
    String advice = hadTime ? "" : ", since its answers take longer: give the call a longer timeout";
    fail(new Failure(unsent ? Cause.UNSENT : Cause.SILENT, Code.DEADLINE_EXCEEDED,
        Failure.silence(link.address).message() + advice));
  }

  @Override
  public boolean isPatient() {
    return request.getSites() > 0;
  }

  @Override
  public void onStranded() {
    if (!isPatient() && Loop.now() >= sent + patience) {
      timer.cancel(false);
      onTimer();
    }
  }

  @Override
  public void onLost(Failure failure) {
    timer.cancel(false);
    RingBucket bucket = call.bucket();
    boolean mayUndoLaterWrites = writes && !ofLock && failure.mayHaveRun() && (request.getReplace()
        || request.getOp() == Op.OP_TOUCH || request.getOp() == Op.OP_PERSIST || outlastsLostAttempts()
        || bucket == null || !bucket.getConflict().equals("siblings"));
    fail(new Failure(failure.cause(), failure.code(), failure.message(), 0,
        mayUndoLaterWrites ? Math.max(due - Loop.now(), 0) : 0));
  }

  @Override
  public void onReply(Reply reply) {
    timer.cancel(false);
    double now = Loop.now();
    if (request.getReplace() && request.getSites() == 0) {
      Session session = link.session;
      session.usualReplace += (now - sent - session.usualReplace) / (session.usualReplace == 0 ? 1 : SMOOTHING);
    }
    Code code = Failure.code(reply.getCode());
    Facts facts = reply.getFacts();
    boolean notApplied = reply.getOutcome() == Outcome.OUTCOME_NOT_APPLIED;
    failedItem = reply.getFailedItem();
    if (request.getOp() == Op.OP_GET ? isRead(reply) : code == Code.OK) {
      link.health.noteServed();
      if (pace != Pace.FIXED) {
        link.health.latency(pace).noteAnswer(now - sent, now);
      }
      succeed(reply);
    } else if ((writes && !request.hasRange() && facts.getNeeded() > 0 && (facts.getLinearizable() || facts.getTyped()))
        || (code == Code.ABORTED && notApplied)) {
      // Two answers also hold for all earlier attempts, and so end the call: an answer of the sequencer (the node that
      // orders the key's writes), and the answer that the key has changed. A step of a range is many writes, and can
      // always be repeated.
      link.health.noteServed();
      result.completeExceptionally(verdict(reply));
    } else if (givesWay && facts.getWithoutOwner()) {
      giveUp(Failure.refused(code, reply.getMessage()));
    } else {
      // If the node asked no replicas for a retry, this attempt did nothing and counts as refused. The node reports an
      // unknown outcome only because an earlier attempt may have been applied.
      judge(reply, writes ? notApplied || (request.getRetry() && facts.getNeeded() == 0) : facts.getNeeded() == 0);
    }
  }

  /** Returns whether the reply to a get has the key's values, or says that there are none. */
  static boolean isRead(Reply reply) {
    Code code = Failure.code(reply.getCode());
    return code == Code.OK || (code == Code.NOT_FOUND && reply.getOutcome() != Outcome.OUTCOME_NOT_APPLIED);
  }

  static HengeException verdict(Reply reply) {
    Code code = Failure.code(reply.getCode());
    if (reply.getOutcome() != Outcome.OUTCOME_NOT_APPLIED) {
      return new OutcomeUnknown(code, reply.getMessage());
    }
    return code != Code.ABORTED ? new NotApplied(code, reply.getMessage()) : new ConditionFailed(reply.getMessage(),
        reply.getValuesCount() == 0 ? null : reply.getValues(0), reply.getVersion());
  }

  private void judge(Reply reply, boolean refused) {
    Code code = Failure.code(reply.getCode());
    mayRedo = reply.getMayRedo();
    passedOn += request.getWantsMajority() && refused && code == Code.UNAVAILABLE ? 1 : 0;
    code = refused ? cluster.codeOfRefusal(code, reply.getFacts().getStateVersion()) : code;
    // The first attempt of a write that replaces all values has so little time that a healthy node may miss the
    // deadline. Such a refusal doesn't count against the node's health.
    boolean hurried = request.getReplace() && count == 1 && code == Code.DEADLINE_EXCEEDED;
    if (refused && reply.getBusyKey()) {
      // Another write holds the key's lease. Retry the same node, since any other node would wait for that lease too.
      tried.clear();
      passedOn = 0;
    } else if (refused && Failure.isTransient(code) && !hurried) {
      link.health.noteRefusal();
    } else if (!refused && Failure.isTransient(code)) {
      link.health.noteFailure(cluster.settings.failoverTimeout());
    }
    // A refusal with DATA_LOSS means that only this node's copy is damaged, so another node may succeed.
    fail(new Failure(refused ? Cause.REFUSED : Cause.FAILED, refused && code == Code.DATA_LOSS ? Code.UNAVAILABLE
        : code, reply.getMessage(), reply.getRetryAfterMs() / 1e3, 0));
  }

  private void fail(Failure failure) {
    doubt = writes && failure.mayHaveRun() ? failure : doubt;
    retry(failure);
  }
}
