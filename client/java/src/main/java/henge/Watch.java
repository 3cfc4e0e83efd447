package henge;

import com.google.protobuf.ByteString;
import henge.HengeException.NotApplied;
import henge.internal.Cluster;
import henge.internal.Denials;
import henge.internal.Failure;
import henge.internal.Health.Pace;
import henge.internal.Link;
import henge.internal.Loop;
import henge.internal.WatchStream;
import henge.v1.Client.WatchReply;
import henge.v1.Client.WatchRequest;
import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** Tells a listener the state of some keys and then their changes, one at a time and across reconnections. */
public final class Watch implements AutoCloseable {
  /** The present state of a key, which has no values once it is deleted. States in between may be left out. */
  public record Change(ByteString key, List<ByteString> values, long version) {}

  private static final double PAUSE_S = 0.05;
  private static final double PAUSE_MAX_S = 1;
  /** For so long a watch outlasts denials while the credentials can't be read, since that failure often passes. */
  private static final double UNREADABLE_MAX_S = 10;
  private static final double NEVER = Double.POSITIVE_INFINITY;

  private final Call call;
  private final Cluster cluster;
  private final WatchRequest request;
  private final Consumer<Change> listener;
  private final CompletableFuture<Watch> opened = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final List<String> tried = new ArrayList<>();
  private final Map<ByteString, Change> present = new HashMap<>();
  private Set<ByteString> unnamed = new HashSet<>();
  private CompletableFuture<Void> delivered = CompletableFuture.completedFuture(null);
  private Leg leg;
  /** Since when the watch has been without a node. */
  private double lostAt = Loop.now();
  // These tell of the time since the last snapshot.
  private double firstLostAt = NEVER;
  private double firstDeniedAt = NEVER;
  private Denials denials;
  private boolean hadSnapshot;
  private int failures;

  Watch(Call call, ByteString key, boolean prefix, Consumer<Change> listener) {
    this.call = call;
    this.cluster = call.cluster();
    this.listener = listener;
    denials = new Denials(cluster);
    Checks.watched(key);
    request = WatchRequest.newBuilder().setBucket(call.options().bucket()).setKey(key).setPrefix(prefix).build();
  }

  CompletableFuture<Watch> open() {
    call.future().whenAbandoned(this::close);
    cluster.loop.run(this::begin);
    return opened;
  }

  /**
   * Returns a future that completes after close(). It fails if a permanent error or an exception of the listener has
   * ended the watch.
   */
  public CompletableFuture<Void> whenEnded() {
    var future = new Promise<Void>(false);
    Executor executor = cluster.loop.callbacks();
    ended.whenComplete((none, error) -> future.offer(() -> future.settle(null, error), executor));
    return future;
  }

  /** Ends the watch. The listener may still be busy with one change when this method returns. */
  @Override
  public void close() {
    ended.complete(null);
    opened.completeExceptionally(new NotApplied(Code.CANCELLED, Failure.CANCELLED.message()));
  }

  private void begin() {
    if (call.calls().isClosing()) {
      end(Calls.closed());
      return;
    }
    Calls.Wait wait = () -> {
      end(Calls.closed());
      return ended;
    };
    call.calls().waits.add(wait);
    ended.whenCompleteAsync((none, error) -> {
      if (!cluster.loop.isClosed()) {
        call.calls().waits.remove(wait);
        if (leg != null) {
          leg.close();
        }
      }
    }, cluster.loop::run);
    connect();
  }

  private void end(Throwable error) {
    if (ended.completeExceptionally(error) && !call.calls().isClosing()) {
      // The error's message may name a key, so only the application gets it.
      Throwable cause = Call.cause(error);
      cluster.log.warn("a watch in the bucket " + request.getBucket() + " has ended with "
          + (cause instanceof HengeException known ? known.code() : cause.getClass().getName()));
    }
    opened.completeExceptionally(error);
  }

  private void connect() {
    if (!ended.isDone()) {
      Link link = cluster.choose(List.of(), tried, Pace.FIXED, ThreadLocalRandom.current().nextInt());
      if (link == null) {
        fail(cluster.whyNone(lostAt));
      } else {
        leg = new Leg(link);
      }
    }
  }

  private void fail(Failure failure) {
    Code code = call.codeWithoutVersion(failure.code(), ++failures);
    retryIf(Failure.isTransient(code) || (Failure.isAboutCredentials(code) && awaitsCredentials()), code, failure);
  }

  /** Notes a denial by all nodes, and returns whether it may only be due to credentials that could not be read. */
  private boolean awaitsCredentials() {
    firstDeniedAt = Math.min(firstDeniedAt, Loop.now());
    return hadSnapshot && cluster.credentialsFailedAt() >= firstLostAt && Loop.now() < firstDeniedAt + UNREADABLE_MAX_S;
  }

  private void retryIf(boolean mayPass, Code code, Failure failure) {
    double timeLeft = hadSnapshot ? NEVER : call.left();
    if (!mayPass || timeLeft <= 0) {
      end(new NotApplied(code, failure.message()));
    } else {
      double pause = Math.min(Math.max(failures - 1, 0) * PAUSE_S, PAUSE_MAX_S);
      cluster.loop.sleep(Math.min(pause, timeLeft)).thenRun(this::connect);
    }
  }

  /**
   * Passes on only the changes that the listener doesn't know, because each new connection starts with a snapshot of
   * all watched keys.
   */
  private void deliver(WatchReply reply) {
    unnamed = reply.getBeginsSnapshot() ? new HashSet<>(present.keySet()) : unnamed;
    reply.getChangesList().forEach(one -> apply(new Change(one.getKey(), one.getValuesList(), one.getVersion())));
    if (reply.getEndsSnapshot()) {
      List.copyOf(unnamed).forEach(key -> apply(new Change(key, List.of(), 0)));
      opened.complete(this);
    }
  }

  private void apply(Change change) {
    unnamed.remove(change.key());
    boolean isNews = change.values().isEmpty() ? present.remove(change.key()) != null
        : !change.equals(present.put(change.key(), change));
    if (isNews && !ended.isDone()) {
      listener.accept(change);
    }
  }

  /**
   * The watch at one node. It asks for the next reply only once the listener has finished, so that the node skips what
   * a slow listener has missed.
   */
  private final class Leg implements WatchStream.Reader {
    private final Link link;
    private final WatchStream stream;
    private final long id;
    /** Bounds the wait for the first reply of a new watch, or is null. */
    private final Future<?> timer;

    Leg(Link link) {
      this.link = link;
      stream = link.watches();
      id = stream.open(request, this);
      double patience = Math.max(call.left(), 2 * cluster.settings.failoverTimeout());
      timer = hadSnapshot ? null : cluster.loop.schedule(patience, () -> onFailure(Failure.silence(link.address)));
    }

    void close() {
      stopTimer();
      stream.close(id);
      leg = null;
    }

    private void stopTimer() {
      if (timer != null) {
        timer.cancel(false);
      }
    }

    @Override
    public void onReply(WatchReply reply) {
      stopTimer();
      if (reply.getEndsSnapshot()) {
        hadSnapshot = true;
        failures = 0;
        firstLostAt = NEVER;
        firstDeniedAt = NEVER;
        denials = new Denials(cluster);
      }
      delivered = delivered.thenRunAsync(() -> deliver(reply), call.steps());
      delivered.whenCompleteAsync((none, error) -> {
        if (error != null) {
          end(error);
        } else if (!ended.isDone()) {
          stream.next(id);
        }
      }, cluster.loop::run);
    }

    @Override
    public void onFailure(Failure failure) {
      close();
      lostAt = Loop.now();
      firstLostAt = Math.min(firstLostAt, lostAt);
      if (!Failure.isAboutCredentials(failure.code())) {
        fail(failure);
        return;
      }
      cluster.renewCredentials(link, failure, cluster.settings.connectTimeout()).thenAccept(denial -> {
        if (denial == null) {
          denials = new Denials(cluster);
          connect();
          return;
        }
        failures += denials.add(link) ? 0 : 1;
        // A watch that has begun also waits for the nodes that are down, since nobody may be there to open it again.
        boolean isFinal = hadSnapshot ? denials.areOfAll() : denials.areOfAllThatAreUp();
        retryIf(!isFinal || awaitsCredentials(), denial.code(), denial);
      });
    }
  }
}
