package henge.internal;

import com.google.protobuf.MessageLite;
import henge.bundled.Connection;
import henge.bundled.Rpc;
import henge.internal.Failure.Cause;
import io.grpc.Status.Code;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/**
 * The calls of a connection that have a gRPC stream each. A node takes 1,024 streams, and cuts a connection that
 * cancels thousands in a second. So the calls have timers in place of deadlines, and only some are cancelled.
 */
public final class Singles {
  static final int OPEN_MAX = 900;
  private static final int CANCELS_MAX = 500;
  private static final double CANCELS_PERIOD_S = 1;

  private final Link link;
  private final Set<Single> awaited = new HashSet<>();
  /** Counts the awaited calls, and those that were given up but not cancelled. */
  private int open;
  private int cancels;
  private double cancelsSince;

  /** One call. */
  public final class Single {
    private final Consumer<Failure> onFailure;
    private final Consumer<Single> onStranded;
    private Connection.Stream<?> stream;
    private Future<?> timer;

    private Single(Consumer<Failure> onFailure, Consumer<Single> onStranded) {
      this.onFailure = onFailure;
      this.onStranded = onStranded;
    }

    /** Fails the call as one without an answer, unless it has ended. */
    public void giveUp() {
      if (stopWaiting()) {
        if (cancels < CANCELS_MAX) {
          cancels++;
          stream.cancel();
        }
        onFailure.accept(Failure.silence(link.address));
      }
    }

    private boolean stopWaiting() {
      timer.cancel(false);
      return awaited.remove(this);
    }

    private void fail(Failure failure) {
      if (stopWaiting()) {
        onFailure.accept(failure);
      }
    }
  }

  Singles(Link link) {
    this.link = link;
  }

  /**
   * Makes a call, which ends in {@code onReply} or {@code onFailure}.
   *
   * @param onStranded runs, maybe several times, while the node is silent and another connection is ready
   */
  public <Q extends MessageLite, R extends MessageLite> void ask(Rpc<Q, R> rpc, Q request, double timeout,
      Consumer<R> onReply, Consumer<Failure> onFailure, Consumer<Single> onStranded) {
    if (open >= OPEN_MAX) {
      onFailure.accept(new Failure(Cause.UNSENT, Code.DEADLINE_EXCEEDED, link.address + " has yet to answer " + open
          + " earlier calls, so this one was not sent"));
      return;
    }
    var single = new Single(onFailure, onStranded);
    single.stream = link.connection.ask(rpc, link.headers, request, reply -> {
      open--;
      noteAnswer();
      if (single.stopWaiting()) {
        onReply.accept(reply);
      }
    }, ending -> {
      open--;
      single.fail(Failure.of(link.address, ending));
    });
    single.timer = link.loop.schedule(timeout, single::giveUp);
    open++;
    awaited.add(single);
    link.expectAnswer(request.getSerializedSize());
  }

  /** An answer shows that the node reads again. Before that, it would find all cancellations at once. */
  private void noteAnswer() {
    link.noteLife();
    if (Loop.now() - cancelsSince >= CANCELS_PERIOD_S) {
      cancelsSince = Loop.now();
      cancels = 0;
    }
  }

  boolean isIdle() {
    return awaited.isEmpty();
  }

  void strand() {
    List.copyOf(awaited).forEach(single -> single.onStranded.accept(single));
  }

  void fail(Failure why) {
    List.copyOf(awaited).forEach(single -> single.fail(new Failure(Cause.LOST, Code.UNAVAILABLE, why.message())));
  }
}
