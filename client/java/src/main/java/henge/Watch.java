package henge;

import com.google.protobuf.ByteString;
import henge.Health.Pace;
import henge.HengeException.NotApplied;
import henge.v1.Client.WatchReply;
import henge.v1.Client.WatchRequest;
import henge.v1.KvGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** Tells a listener the state of some keys and then their changes, one at a time and across reconnections. */
public final class Watch implements AutoCloseable {
  /** The present state of a key, which has no values once it is deleted. States in between may be left out. */
  public record Change(ByteString key, List<ByteString> values, long version) {}

  /**
   * A node takes 1,024 calls on one connection. Each watch uses one call, and some must be left for scans and locks.
   */
  private static final int WATCHES_MAX = 900;
  private static final double SILENCE_MAX_S = 6;
  private static final double PAUSE_S = 0.05;
  private static final double PAUSE_MAX_S = 1;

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
  private Stream stream;
  private int failures;

  Watch(Call call, ByteString key, boolean prefix, Consumer<Change> listener) {
    this.call = call;
    this.cluster = call.cluster();
    this.listener = listener;
    request = WatchRequest.newBuilder().setBucket(call.options().bucket()).setKey(key).setPrefix(prefix).build();
  }

  CompletableFuture<Watch> open() {
    call.future().whenComplete((watch, error) -> {
      if (watch != this) {
        close();
      }
    });
    cluster.loop.run(() -> {
      if (++cluster.watches > WATCHES_MAX) {
        end(new NotApplied(Code.RESOURCE_EXHAUSTED, "the client has " + WATCHES_MAX + " watches: watch a prefix"));
      }
      connect();
    });
    ended.whenComplete((none, error) -> cluster.loop.run(() -> {
      cluster.watches--;
      if (stream != null) {
        stream.rpc.cancel("the watch is closed", null);
      }
    }));
    return opened;
  }

  /**
   * Returns a future that completes after close(). It fails if a permanent error or an exception of the listener has
   * ended the watch.
   */
  public CompletableFuture<Void> whenEnded() {
    return Call.run(cluster, call.options(), unused -> ended);
  }

  /** Ends the watch. The listener may still be busy with one change when this method returns. */
  @Override
  public void close() {
    ended.complete(null);
  }

  private void end(Throwable error) {
    ended.completeExceptionally(error);
    opened.completeExceptionally(error);
  }

  private void connect() {
    if (cluster.loop.closed) {
      end(new NotApplied(Code.CANCELLED, Failure.CLOSED.message()));
    }
    if (!ended.isDone()) {
      Link link = cluster.choose(List.of(), tried, Pace.FIXED, ThreadLocalRandom.current().nextInt());
      if (link == null) {
        fail(cluster.whyNone());
      } else {
        stream = new Stream(link);
      }
    }
  }

  private void fail(Failure failure) {
    Code code = call.codeWithoutVersion(failure.code(), ++failures);
    if (!Failure.isTransient(code) || (!opened.isDone() && call.left() <= 0)) {
      end(new NotApplied(code, failure.message()));
    } else {
      cluster.loop.sleep(Math.min((failures - 1) * PAUSE_S, PAUSE_MAX_S)).thenRun(this::connect);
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

  /** The watch at one node. It requests the next reply only once the listener has finished, so no replies pile up. */
  private final class Stream extends ClientCall.Listener<WatchReply> {
    private final Link link;
    private final ClientCall<WatchRequest, WatchReply> rpc;
    private Future<?> timer;

    Stream(Link link) {
      this.link = link;
      rpc = link.start(KvGrpc.getWatchMethod(), CallOptions.DEFAULT, this);
      rpc.sendMessage(request);
      rpc.halfClose();
      await(Math.min(2 * cluster.settings.failoverTimeout() * (1 + failures), SILENCE_MAX_S));
    }

    private void await(double patience) {
      rpc.request(1);
      timer = cluster.loop.schedule(patience, () -> {
        onClose(Status.DEADLINE_EXCEEDED, null);
        rpc.cancel("the node is silent", null);
      });
    }

    @Override
    public void onMessage(WatchReply reply) {
      if (stream != this) {
        return;
      }
      timer.cancel(false);
      failures = reply.getEndsSnapshot() ? 0 : failures;
      delivered = delivered.thenRunAsync(() -> deliver(reply), cluster.loop::callBack);
      delivered.whenCompleteAsync((none, error) -> {
        if (error != null) {
          end(error);
        } else if (stream == this && !cluster.loop.closed) {
          await(SILENCE_MAX_S);
        }
      }, cluster.loop::run);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (stream == this) {
        stream = null;
        timer.cancel(false);
        fail(Failure.of(link.address, status));
      }
    }
  }
}
