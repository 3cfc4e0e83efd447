package henge;

import com.google.protobuf.ByteString;
import henge.internal.Cluster;
import henge.internal.Denials;
import henge.internal.Failure;
import henge.internal.Failure.Cause;
import henge.internal.Health.Pace;
import henge.internal.Link;
import henge.internal.Loop;
import henge.internal.Turns;
import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

/** Sends one request and retries it, on the I/O thread. docs/reference/other-languages.md has the rules for retries. */
abstract class Attempts<T> {
  static final double ATTEMPT_MIN_S = 0.02;
  private static final double BACKOFF_FIRST_S = 0.025;
  private static final double BACKOFF_UNSENT_MAX_S = 0.1;
  private static final double BACKOFF_REFUSED_MAX_S = 0.25;
  private static final double BACKOFF_MAX_S = 1;
  private static final double RETURN_MAX_S = 0.05;
  private static final double QUOTA_PAUSE_S = 0.05;
  private static final int REFUSALS_BEFORE_PAUSE = 3;
  private static final int FULL_DISKS_MAX = 3;
  private static final int DOUBLINGS_MAX = 10;

  final Call call;
  final Cluster cluster;
  final CompletableFuture<T> result = new CompletableFuture<>();
  final List<String> tried = new ArrayList<>();
  final Pace pace;
  int count = 1;
  int spread = ThreadLocalRandom.current().nextInt();
  double roundTrip;
  /** The addresses of the key's owners, as the last attempt has found them. */
  List<String> owners = List.of();
  /** Why a write may have been applied, or null. */
  Failure doubt;
  private final ByteString key;
  private final Turns turns;
  private final int bytes;
  private final double made = Loop.now();
  private Link asked;
  /** Null until a node denies the present credentials. */
  private Denials denials;
  private int slow;
  private boolean paid;
  private String lastAnswer;

  /**
   * Prepares a request for the owners of the key. If the key is null, any node will do.
   *
   * @param turns where the request waits for its turn, which it keeps through its retries; null if it needs none
   */
  Attempts(Call call, ByteString key, Pace pace, Turns turns, int bytes) {
    this.call = call;
    this.cluster = call.cluster();
    this.key = key;
    this.pace = pace;
    this.turns = turns;
    this.bytes = bytes;
  }

  /** Makes one attempt, which must lead to succeed(), retry() or an error in the result. */
  abstract void ask(Link link);

  /** Returns whether the request fails only once no node may still begin an attempt whose reply was lost. */
  boolean outlastsLostAttempts() {
    return false;
  }

  final CompletableFuture<T> start() {
    cluster.loop.run(this::queue);
    return result;
  }

  private void queue() {
    if (turns == null || cluster.loop.isClosed()) {
      next();
    } else if (made < call.turnBy() && Loop.now() > call.turnBy()) {
      onMissedTurn(); // It has waited that long for the I/O thread.
    } else if (turns.tryTake(bytes)) {
      onTurn();
    } else {
      turns.await(call.begun(), bytes, call.turnBy(), this::onTurn, this::onMissedTurn);
    }
  }

  private void onTurn() {
    result.whenComplete((value, error) -> turns.giveBack(bytes));
    next();
  }

  private void onMissedTurn() {
    if (cluster.loop.isClosed()) {
      giveUp(Failure.CLOSED);
    } else if (!cluster.isConnected()) {
      giveUp(cluster.whyNone(call.begun()));
    } else {
      giveUp(new Failure(Cause.UNSENT, Code.DEADLINE_EXCEEDED, "the call was not sent, because its time ran out while "
          + "it waited behind earlier calls: make fewer at once, or give a longer timeout"));
    }
  }

  final void next() {
    if (cluster.loop.isClosed() || call.future().isDone() || result.isDone()) {
      giveUp(cluster.loop.isClosed() ? Failure.CLOSED : Failure.CANCELLED);
      return;
    }
    owners = key == null ? List.of() : cluster.ring().owners(call.options().bucket(), key);
    asked = cluster.choose(owners, tried, pace, spread);
    if (asked == null) {
      retry(cluster.whyNone(made));
    } else if (call.left() <= 0) {
      giveUp(new Failure(Cause.UNSENT, Code.DEADLINE_EXCEEDED, "no time is left for the call: give a longer timeout"));
    } else {
      roundTrip = asked.health.roundTrip();
      try {
        ask(asked);
      } catch (RuntimeException | Error thrown) {
        giveUp(Failure.ofBug(thrown));
      }
    }
  }

  /**
   * Returns the timeout to give the node, in microseconds: {@code time} seconds, less an allowance for the network
   * round trip.
   */
  final long budgetUs(double time) {
    double left = time - Math.min(roundTrip, time / 2);
    return Math.max((long) ((left - Math.min(left / 10, RETURN_MAX_S)) * 1e6), 1);
  }

  /** Returns the timeout, doubled for each attempt that has timed out. */
  final double stretched(double timeout) {
    return timeout * (1 << Math.min(slow, DOUBLINGS_MAX));
  }

  final void succeed(T value) {
    cluster.refund(paid);
    result.complete(value);
  }

  final void retry(Failure failure) {
    if (cluster.loop.isClosed()) {
      giveUp(Failure.CLOSED);
    } else if (asked != null && Failure.isAboutCredentials(failure.code())) {
      cluster.renewCredentials(asked, failure, call.left()).thenAccept(denial -> {
        if (denial == null) {
          denials = null;
          count++;
          next();
        } else {
          onDenial(denial);
        }
      });
    } else {
      backOff(failure);
    }
  }

  private void onDenial(Failure denial) {
    denials = denials == null ? new Denials(cluster) : denials;
    // A node is asked again only while another one is not ready.
    double pause = denials.add(asked) ? 0 : BACKOFF_UNSENT_MAX_S;
    if (denials.areOfAllThatAreUp() || call.left() - pause < RETURN_MAX_S) {
      giveUp(denial);
    } else {
      count++;
      cluster.loop.sleep(pause).thenRun(this::next);
    }
  }

  private void backOff(Failure failure) {
    boolean answered = failure.cause() == Cause.REFUSED || failure.cause() == Cause.FAILED;
    lastAnswer = answered ? failure.message() : lastAnswer;
    // Retry only if there is time for the next attempt's answer. Otherwise the caller would get a timeout in place of
    // this more useful error.
    double left = call.left() - (answered ? 2 * roundTrip : 0);
    double longest = switch (failure.cause()) {
      case UNSENT -> BACKOFF_UNSENT_MAX_S;
      case REFUSED -> count < REFUSALS_BEFORE_PAUSE ? 0 : BACKOFF_REFUSED_MAX_S;
      case FAILED -> BACKOFF_MAX_S;
      case LOST -> count == 1 ? 0 : BACKOFF_MAX_S;
      case SILENT -> 0;
    };
    double backoff = Math.random() * Math.min(BACKOFF_FIRST_S * (1 << Math.min(count - 1, DOUBLINGS_MAX)), longest);
    double pause = Math.max(Math.min(Math.max(backoff, failure.retryAfter()), left / 2), failure.validFor());
    boolean diskFull = failure.code() == Code.RESOURCE_EXHAUSTED && failure.retryAfter() == 0;
    if (!Failure.isTransient(failure.code()) || (diskFull && count >= FULL_DISKS_MAX) || left - pause < ATTEMPT_MIN_S
        || (failure.code() == Code.DEADLINE_EXCEEDED && left < RETURN_MAX_S)) {
      if (failure.validFor() > 0 && outlastsLostAttempts()) {
        cluster.loop.sleep(failure.validFor()).thenRun(() -> giveUp(failure));
      } else {
        giveUp(failure);
      }
    } else {
      cluster.loop.sleep(pause).thenRun(() -> pay(failure));
    }
  }

  /**
   * Takes tokens from the retry quota, and starts the next attempt. A retry costs tokens only if the failed attempt
   * made the cluster work. The first failover is free.
   */
  private void pay(Failure failure) {
    paid = failure.mayHaveRun() && failure.code() != Code.RESOURCE_EXHAUSTED
        && (count > 1 || failure.cause() == Cause.FAILED);
    if (!paid || cluster.loop.isClosed() || cluster.takeRetry()) {
      count++;
      slow += failure.code() == Code.DEADLINE_EXCEEDED ? 1 : 0;
      next();
    } else if (call.left() < 2 * QUOTA_PAUSE_S) {
      giveUp(failure);
    } else {
      cluster.loop.sleep(QUOTA_PAUSE_S * (0.5 + Math.random())).thenRun(() -> pay(failure));
    }
  }

  final void giveUp(Failure failure) {
    String before = failure.cause() == Cause.SILENT && lastAnswer != null ? "; before that: " + lastAnswer : "";
    String message = failure.message() + before + (count > 1 ? " (tried " + count + " times)" : "");
    result.completeExceptionally(doubt == null ? new HengeException.NotApplied(failure.code(), message)
        : new HengeException.OutcomeUnknown(failure.code(), "the write may have been applied: "
            + (doubt.message().equals(failure.message()) ? "" : doubt.message() + "; then: ") + message));
  }
}
