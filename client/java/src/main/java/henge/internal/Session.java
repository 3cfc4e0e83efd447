package henge.internal;

import henge.bundled.Connection;
import henge.bundled.Rpc;
import henge.internal.Failure.Cause;
import henge.v1.Client.ClientFrame;
import henge.v1.Client.Item;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import henge.v1.Client.ServerFrame;
import io.grpc.Status.Code;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** The Session stream of a connection, which carries the requests for single keys, and tells the node's clock. */
public final class Session implements Connection.Listener<ServerFrame> {
  private static final int FRAME_REQUESTS_MAX = 1024;
  private static final int FRAME_BYTES = 1 << 20;
  private static final double CLOCK_DRIFT_MAX = 1.0 / 2000;

  /** The sender of a request. */
  public interface Waiter {
    /** Returns whether a healthy node may take long, because the request waits for a lock or for other sites. */
    boolean isPatient();

    void onReply(Reply reply);

    void onLost(Failure failure);

    /** Tells that the node is silent, and that another connection is ready. The request stays open. */
    void onStranded();
  }

  /** How long the node usually takes for a replacing write, or 0. */
  public double usualReplace;
  private final Link link;
  private final Map<Long, Waiter> waiting = new HashMap<>();
  private final Map<Long, Request> unsent = new LinkedHashMap<>();
  private Connection.Stream<ClientFrame> stream;
  private int patient;
  private long lastId;
  private boolean flushing;
  private double opened;
  private double clockLead = Double.NEGATIVE_INFINITY;
  private double clockHeard;

  Session(Link link) {
    this.link = link;
  }

  /** Returns the bytes that a request counts towards the bounds on those in flight. */
  public static int payload(Request.Builder request) {
    int bytes = request.getValue().size();
    for (int at = 0; at < request.getItemsCount(); at++) {
      bytes += payload(request.getItems(at));
    }
    return bytes;
  }

  public static int payload(Item item) {
    return item.getKey().size() + item.getValue().size() + item.getIfUnchanged().size();
  }

  void open() {
    opened = Loop.now();
    stream = link.connection.start(Rpc.SESSION, link.headers, this);
  }

  /**
   * Gives the request an id, and queues it. The frame leaves after the I/O tasks that are already queued, so that the
   * requests of those tasks go into the same frame.
   */
  public void send(Request.Builder request, Waiter waiter) {
    Long id = ++lastId;
    unsent.put(id, request.setId(id).build());
    waiting.put(id, waiter);
    if (waiter.isPatient()) {
      patient++;
      link.observe();
    } else {
      link.expectAnswer(payload(request));
    }
    if (!flushing) {
      flushing = true;
      link.loop.run(this::onReady);
    }
  }

  /** Drops the reply to a request. Returns true if the request has not left, and now never will. */
  public boolean forget(long id) {
    take(id);
    return unsent.remove(id) != null;
  }

  /** Returns the number of open requests that a healthy node answers soon. */
  public int urgent() {
    return waiting.size() - patient;
  }

  boolean isIdle() {
    return waiting.isEmpty();
  }

  /** Returns a lower bound for the node's clock at the moment when our clock shows {@code ours}, in microseconds. */
  public long nodeTimeUs(double ours) {
    return Math.max((long) (nodeTime(ours) * 1e6), 1);
  }

  private double nodeTime(double ours) {
    return ours + clockLead - (ours - clockHeard) * CLOCK_DRIFT_MAX;
  }

  private void hearClock(long timeUs) {
    double now = Loop.now();
    clockLead = Math.max(timeUs / 1e6, nodeTime(now)) - now;
    clockHeard = now;
  }

  private Waiter take(long id) {
    Waiter waiter = waiting.remove(id);
    if (waiter != null && waiter.isPatient()) {
      patient--;
    }
    return waiter;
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
      stream.send(frame.build());
    }
  }

  @Override
  public void onHeaders(UnaryOperator<String> headers) {
    String time = headers.apply("henge-time-us");
    if (time != null && link.headers.get(Link.CLUSTER).equals(headers.apply(Link.CLUSTER))) {
      hearClock(Long.parseLong(time));
      link.health.greetingTook = Loop.now() - opened;
      link.onGreeted();
    }
  }

  @Override
  public void onMessage(ServerFrame frame) {
    link.noteLife();
    hearClock(frame.getTimeUs());
    link.noteVersion(frame.getStateVersion());
    for (Reply reply : frame.getRepliesList()) {
      Waiter waiter = take(reply.getId());
      if (waiter != null) {
        waiter.onReply(reply);
      }
    }
  }

  @Override
  public void onEnd(Connection.Ending ending) {
    link.onSessionEnd(Failure.of(link.address, ending));
  }

  void strand() {
    for (Long id : List.copyOf(waiting.keySet())) {
      Waiter waiter = waiting.get(id);
      if (waiter != null) {
        waiter.onStranded();
      }
    }
  }

  void fail(Failure why) {
    for (Long id : List.copyOf(waiting.keySet())) {
      Cause cause = unsent.remove(id) == null ? Cause.LOST : Cause.UNSENT;
      Waiter waiter = take(id);
      if (waiter != null) {
        waiter.onLost(new Failure(cause, Code.UNAVAILABLE, why.message()));
      }
    }
  }
}
