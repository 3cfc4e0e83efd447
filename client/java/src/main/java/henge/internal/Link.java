package henge.internal;

import henge.bundled.Connection;
import henge.bundled.Host;
import henge.bundled.Rpc;
import henge.internal.Credentials.Identity;
import henge.internal.Credentials.Reading;
import henge.internal.Credentials.Tls;
import henge.internal.Failure.Cause;
import henge.v1.AdminOuterClass.RingReply;
import henge.v1.AdminOuterClass.RingRequest;
import io.grpc.Status.Code;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/** One connection to a node, from its dial to its end. It notices when the node falls silent. */
public final class Link {
  static final String CLUSTER = "henge-cluster";
  /** After so long without a word, a connection with only waits and watches is tested. Watches hear one every 2 s. */
  private static final double QUIET_MAX_S = 2.25;
  private static final double WATCH_SILENCE_MAX_S = 6;
  /** On a slow link, large requests hold up the answers. They add this time to the failover timeout. */
  private static final double UPLOAD_PER_BYTE_S = 1.0 / (256 << 10);
  private static final double UPLOAD_MAX_S = 1.5;
  private static final double NEVER = Double.POSITIVE_INFINITY;

  /** A RETIRED link gets no new calls, and ends with its last one. */
  private enum State { DIALING, READY, RETIRED, ENDED }

  public final String address;
  public final Health health = new Health();
  public final Session session = new Session(this);
  public final Singles singles = new Singles(this);
  final Loop loop;
  final double dialedAt = Loop.now();
  final Map<String, String> headers = new HashMap<>();
  /** Null until the credentials have been read. */
  Connection connection;
  Identity identity;
  private final Cluster cluster;
  private final Peer peer;
  private State state = State.DIALING;
  private CompletableFuture<Reading> reading;
  private String credentialsNote = "";
  private WatchStream watches;
  /** Ends the dial, and later runs look(). It is null while there is nothing to look at. */
  private Future<?> timer;
  private boolean askingForRing;
  private double heardAt;
  /** When the first request left since the node was last heard. */
  private double askedAt = NEVER;
  private long askedBytes;
  private double silentSince = NEVER;

  Link(Peer peer, Cluster cluster) {
    this.peer = peer;
    this.cluster = cluster;
    address = peer.address;
    loop = cluster.loop;
  }

  /** Connects with the present credentials, over a new channel. That looks the name up anew, and has no backoff. */
  void dial(int turn) {
    timer = loop.schedule(cluster.settings.connectTimeout(), () -> end(connection != null ? Failure.silence(address)
        : new Failure(Cause.UNSENT, Code.DEADLINE_EXCEEDED, "can't dial " + address
            + ": the token's function or a file of the credentials has given no answer in time")));
    reading = cluster.credentials.read();
    reading.thenAccept(read -> {
      try {
        connect(read, turn);
      } catch (RuntimeException | Error thrown) {
        end(Failure.ofBug(thrown).withNote(", as it dialed " + address));
      }
    });
  }

  private void connect(Reading read, int turn) {
    identity = read.identity();
    credentialsNote = read.note();
    if (identity == null) {
      end(new Failure(Cause.UNSENT, Code.INVALID_ARGUMENT, "can't dial " + address + ": " + read.problem()));
      return;
    }
    if (identity.token() != null) {
      headers.put("authorization", "Bearer " + identity.token());
    }
    Host host = Host.of(address, turn);
    Tls tls = identity.tls();
    connection = tls == null ? new Connection(host, null, null, loop.io, loop.blocking)
        : new Connection(host, Trust.forHost(tls.authorities(), host.certifiedName()), tls.own(), loop.io,
            loop.blocking);
    getRing(this::onFirstRing,
        failure -> end((peer.wasReady ? failure : failure.ofFirstDial()).withNote(credentialsNote)));
  }

  private void onFirstRing(RingReply ring) {
    if (state != State.DIALING) {
      return;
    }
    String ours = cluster.install(ring);
    if (!ours.equals(ring.getCluster())) {
      end(new Failure(Cause.UNSENT, Code.FAILED_PRECONDITION, address + " belongs to cluster " + ring.getCluster()
          + ", and this client works with " + ours + ": check the endpoints"));
    } else if (state == State.DIALING) {
      headers.put(CLUSTER, ours);
      session.open();
    }
  }

  void onGreeted() {
    if (state == State.DIALING) {
      state = State.READY;
      timer.cancel(false);
      timer = null;
      heardAt = Loop.now();
      peer.onReady(this);
    }
  }

  /** Returns the stream for a new watch. */
  public WatchStream watches() {
    if (!hasWatches()) {
      watches = new WatchStream(this);
    }
    return watches;
  }

  private boolean hasWatches() {
    return watches != null && !watches.hasEnded();
  }

  /** Fetches the ring if this node has a newer one. If the fetch fails, the node's next reply triggers another. */
  public void noteVersion(long version) {
    cluster.newestVersion = Math.max(cluster.newestVersion, version);
    if (version > cluster.ring().reply.getVersion()) {
      refreshRing();
    }
  }

  private void refreshRing() {
    if (askingForRing || state == State.ENDED) {
      return;
    }
    askingForRing = true;
    expectAnswer(0);
    getRing(ring -> {
      askingForRing = false;
      noteLife();
      cluster.install(ring);
    }, failure -> {
      askingForRing = false;
      if (Failure.isAboutCredentials(failure.code())) {
        noteLife();
        cluster.renewCredentials(this, failure, cluster.settings.connectTimeout());
      }
    });
  }

  private void getRing(Consumer<RingReply> onRing, Consumer<Failure> onFailure) {
    connection.ask(Rpc.GET_RING, headers, RingRequest.getDefaultInstance(), onRing,
        ending -> onFailure.accept(Failure.of(address, ending)));
  }

  /** Notes a request of so many bytes that a healthy node answers soon. */
  void expectAnswer(int bytes) {
    askedBytes += bytes;
    if (askedAt == NEVER) {
      askedAt = Loop.now();
    }
    observe();
  }

  /** Makes sure that look() runs within the failover timeout. */
  void observe() {
    lookIn(cluster.settings.failoverTimeout());
  }

  private void lookIn(double seconds) {
    if (timer == null && state != State.ENDED) {
      timer = loop.schedule(seconds, this::look);
    }
  }

  void noteLife() {
    heardAt = Loop.now();
    askedAt = NEVER;
    askedBytes = 0;
    if (isSilent()) {
      silentSince = NEVER;
      peer.onLife(this);
    }
  }

  boolean isSilent() {
    return silentSince != NEVER;
  }

  private void look() {
    timer = null;
    double now = Loop.now();
    boolean isIdle = session.isIdle() && singles.isIdle() && !hasWatches();
    if (state == State.RETIRED && isIdle) {
      end(Failure.CLOSED);
      return;
    }
    if (hasWatches() && now - watches.heardAt > WATCH_SILENCE_MAX_S) {
      watches.fail(Failure.silence(address));
    }
    double owedSince = askedAt == NEVER && (session.urgent() > 0 || !singles.isIdle()) ? heardAt : askedAt;
    double upload = Math.min(askedBytes * UPLOAD_PER_BYTE_S, UPLOAD_MAX_S);
    double patienceLeft = owedSince + cluster.settings.failoverTimeout() + upload - now;
    if (patienceLeft <= 0) {
      onSilence(now);
      observe();
    } else if (owedSince != NEVER) {
      lookIn(Math.min(patienceLeft, cluster.settings.failoverTimeout()));
    } else if (!isIdle && now - heardAt >= QUIET_MAX_S) {
      refreshRing();
      observe();
    } else if (!isIdle) {
      observe();
    }
  }

  /** The calls may just be slow. So the node first gets a question that it answers at once if it is alive. */
  private void onSilence(double now) {
    if (!isSilent()) {
      silentSince = now;
    } else if (cluster.hasOther(this)) {
      health.noteSilence(cluster.settings.failoverTimeout());
      strand();
    }
    refreshRing();
    peer.onSilence(this, now - silentSince);
  }

  private void strand() {
    session.strand();
    singles.strand();
    if (hasWatches()) {
      watches.fail(Failure.silence(address));
    }
  }

  /** Lets the open calls end, and then closes the connection. The watches go on at another one. */
  void retire() {
    state = State.RETIRED;
    if (isSilent()) {
      strand();
    }
    if (hasWatches()) {
      watches.fail(new Failure(Cause.LOST, Code.UNAVAILABLE, "the connection to " + address + " was replaced"));
    }
    observe();
  }

  /** The single calls get to hear their own end, because a node that ends the session may still answer them. */
  void onSessionEnd(Failure why) {
    if (state == State.DIALING || singles.isIdle()) {
      end(why.withNote(credentialsNote));
    } else if (state != State.ENDED) {
      peer.onEnd(this, why);
      session.fail(why);
      retire();
    }
  }

  void end(Failure why) {
    if (state == State.ENDED) {
      return;
    }
    state = State.ENDED;
    if (timer != null) {
      timer.cancel(false);
    }
    reading.cancel(false);
    if (connection != null) {
      connection.close();
    }
    cluster.links.remove(this);
    peer.onEnd(this, why);
    session.fail(why);
    singles.fail(why);
    if (watches != null) {
      watches.fail(new Failure(Cause.LOST, Code.UNAVAILABLE, why.message()));
    }
  }
}
