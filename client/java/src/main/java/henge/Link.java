package henge;

import henge.Failure.Cause;
import henge.v1.AdminGrpc;
import henge.v1.AdminOuterClass.RingRequest;
import henge.v1.Client.ClientFrame;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import henge.v1.Client.ServerFrame;
import henge.v1.KvGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** One connection to a node, with its Session stream. Only the I/O thread uses it. */
final class Link extends ClientCall.Listener<ServerFrame> {
  private static final int FRAME_REQUESTS_MAX = 1024;
  private static final int FRAME_BYTES = 1 << 20;
  private static final double CLOCK_DRIFT_MAX = 1.0 / 2000;
  private static final Metadata.Key<String> CLUSTER = Settings.header("henge-cluster");
  private static final Metadata.Key<String> TIME = Settings.header("henge-time-us");

  final String address;
  final Health health = new Health();
  final ManagedChannel channel;
  final Map<Long, KeyRequest> waiting = new HashMap<>();
  double usualReplace;
  private final Cluster cluster;
  private final Metadata metadata;
  private final Map<Long, Request> unsent = new LinkedHashMap<>();
  private ClientCall<ClientFrame, ServerFrame> stream;
  private long lastId;
  private boolean flushing;
  private boolean askingForRing;
  private boolean greeted;
  private boolean ended;
  private double opened;
  private double clockLead = Double.NEGATIVE_INFINITY;
  private double clockHeard;

  Link(String address, Cluster cluster) throws IOException {
    this.address = address;
    this.cluster = cluster;
    metadata = cluster.settings.metadata();
    channel = cluster.settings.dial(address, cluster.loop);
  }

  void open() {
    double timeout = cluster.settings.connectTimeout();
    cluster.loop.schedule(timeout, () -> {
      if (!greeted) {
        end(Failure.of(address, Status.DEADLINE_EXCEEDED));
      }
    });
    ask(AdminGrpc.getGetRingMethod(), RingRequest.getDefaultInstance(), timeout, ring -> {
      String ours = cluster.install(ring);
      if (!ours.equals(ring.getCluster())) {
        end(new Failure(Cause.UNSENT, Code.FAILED_PRECONDITION, address + " belongs to cluster " + ring.getCluster()
            + ", and this client works with " + ours + ": check the endpoints"));
      } else if (!ended) {
        metadata.put(CLUSTER, ours);
        opened = Loop.now();
        stream = start(KvGrpc.getSessionMethod(), CallOptions.DEFAULT, this);
        stream.request(Integer.MAX_VALUE);
      }
    }, this::end);
  }

  <Q, R> ClientCall<Q, R> start(MethodDescriptor<Q, R> method, CallOptions options, ClientCall.Listener<R> listener) {
    var headers = new Metadata();
    headers.merge(metadata);
    ClientCall<Q, R> call = channel.newCall(method, options);
    call.start(listener, headers);
    return call;
  }

  /** Makes a unary call, outside the Session stream. */
  <Q, R> ClientCall<Q, R> ask(MethodDescriptor<Q, R> method, Q request, double timeout, Consumer<R> onReply,
      Consumer<Failure> onFailure) {
    var options = CallOptions.DEFAULT.withDeadlineAfter((long) (timeout * 1e6), TimeUnit.MICROSECONDS);
    ClientCall<Q, R> call = start(method, options, new ClientCall.Listener<R>() {
      private R reply;

      @Override
      public void onMessage(R message) {
        reply = message;
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        if (reply != null) {
          onReply.accept(reply);
        } else {
          onFailure.accept(Failure.of(address, status));
        }
      }
    });
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    return call;
  }

  /** Fetches the ring if this node has a newer one. If the fetch fails, the node's next reply triggers another. */
  void noteVersion(long version) {
    cluster.newestVersion = Math.max(cluster.newestVersion, version);
    if (version > cluster.ring.reply.getVersion() && !askingForRing) {
      askingForRing = true;
      ask(AdminGrpc.getGetRingMethod(), RingRequest.getDefaultInstance(), cluster.settings.connectTimeout(), ring -> {
        askingForRing = false;
        cluster.install(ring);
      }, failure -> askingForRing = false);
    }
  }

  /**
   * Gives the request an id, and queues it. The frame leaves after the I/O tasks that are already queued, so that the
   * requests of those tasks go into the same frame.
   */
  void send(Request.Builder request, KeyRequest waiter) {
    Long id = ++lastId;
    unsent.put(id, request.setId(id).build());
    waiting.put(id, waiter);
    if (!flushing) {
      flushing = true;
      cluster.loop.run(this::onReady);
    }
  }

  void forget(long id) {
    unsent.remove(id);
    waiting.remove(id);
  }

  /** Returns a lower bound for the node's clock at the moment when our clock shows {@code ours}. */
  double nodeTime(double ours) {
    return ours + clockLead - (ours - clockHeard) * CLOCK_DRIFT_MAX;
  }

  private void hear(long timeUs) {
    double now = Loop.now();
    clockLead = Math.max(timeUs / 1e6, nodeTime(now)) - now;
    clockHeard = now;
  }

  /**
   * Sends the queued requests while the stream is ready. The other requests stay in the queue, from which a request
   * that times out can still be removed.
   */
  @Override
  public void onReady() {
    flushing = false;
    while (!unsent.isEmpty() && stream.isReady()) {
      var frame = ClientFrame.newBuilder();
      var next = unsent.values().iterator();
      for (int bytes = 0; next.hasNext() && bytes < FRAME_BYTES && frame.getRequestsCount() < FRAME_REQUESTS_MAX;) {
        Request request = next.next();
        next.remove();
        frame.addRequests(request);
        bytes += request.getSerializedSize();
      }
      stream.sendMessage(frame.build());
    }
  }

  @Override
  public void onHeaders(Metadata headers) {
    if (!ended && headers.containsKey(TIME) && metadata.get(CLUSTER).equals(headers.get(CLUSTER))) {
      hear(Long.parseLong(headers.get(TIME)));
      health.greetingTook = Loop.now() - opened;
      greeted = true;
      cluster.onReady(this);
    }
  }

  @Override
  public void onMessage(ServerFrame frame) {
    hear(frame.getTimeUs());
    noteVersion(frame.getStateVersion());
    for (Reply reply : frame.getRepliesList()) {
      KeyRequest waiter = waiting.remove(reply.getId());
      if (waiter != null) {
        waiter.onReply(reply);
      }
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    end(Failure.of(address, status));
  }

  void end(Failure why) {
    if (ended) {
      return;
    }
    ended = true;
    cluster.onEnd(this, why);
    channel.shutdownNow();
    for (Long id : List.copyOf(waiting.keySet())) {
      Cause cause = unsent.remove(id) == null ? Cause.LOST : Cause.UNSENT;
      waiting.remove(id).onLost(new Failure(cause, Code.UNAVAILABLE, why.message()));
    }
  }
}
