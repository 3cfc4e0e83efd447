package henge.internal;

import henge.bundled.Connection;
import henge.internal.Failure.Cause;
import henge.internal.Health.Pace;
import henge.v1.AdminOuterClass.RingReply;
import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * The connections of one client, and the choice of a node for each call. The I/O thread owns this state. Other threads
 * only start and close the cluster, and read the ring.
 */
public final class Cluster {
  private static final double SETTLE_S = 0.25;
  private static final long CLOSE_NS = TimeUnit.SECONDS.toNanos(1);
  private static final int RETRY_TOKENS = 500;
  private static final int RETRY_COST = 14;
  private static final int TOKENS_PER_S = 250;
  private static final int IN_FLIGHT_MIN = 1024;
  private static final int IN_FLIGHT_PER_NODE = 256;
  private static final int IN_FLIGHT_FOR_SITES = 8192;

  public final Settings settings;
  public final Loop loop;
  public final Log log;
  public final Turns keyTurns;
  /** Writes that wait for other sites have turns of their own, so that a lost site holds up no other call. */
  public final Turns siteTurns;
  public final Turns singleTurns;
  final Credentials credentials;
  /** All connections that have not ended, also those that are being dialed or have been replaced. */
  final Set<Link> links = new HashSet<>();
  long newestVersion;
  private volatile Ring ring;
  private volatile boolean started;
  private final Map<String, Peer> peers = new TreeMap<>();
  private final Map<String, Link> ready = new TreeMap<>();
  private final CompletableFuture<Failure> connected = new CompletableFuture<>();
  private double tokens = RETRY_TOKENS;
  private double tokensCountedAt;

  /** Starts the threads, and begins to dial. Throws OutOfMemoryError if the system refuses one. */
  public Cluster(Settings settings) {
    this.settings = settings;
    ring = new Ring(RingReply.newBuilder().setCluster(settings.cluster()).build());
    loop = new Loop(settings.executor(), settings.logger());
    log = loop.log;
    credentials = new Credentials(settings.credentials(), loop);
    keyTurns = new Turns(loop, () -> Math.max(IN_FLIGHT_MIN, IN_FLIGHT_PER_NODE * ready.size()));
    siteTurns = new Turns(loop, () -> IN_FLIGHT_FOR_SITES);
    singleTurns = new Turns(loop, () -> Singles.OPEN_MAX);
    loop.run(() -> keep(new HashSet<>(settings.endpoints())));
  }

  /** Blocks, and returns null once a node is connected, or the reason once each endpoint has failed. */
  public Failure awaitFirstAnswers() {
    return connected.join();
  }

  public Ring ring() {
    return ring;
  }

  /** Returns whether the client has been connected, and so knows the ring and the buckets. */
  public boolean hasStarted() {
    return started;
  }

  private void keep(Set<String> addresses) {
    if (loop.isClosed()) {
      return;
    }
    for (String address : addresses) {
      if (!peers.containsKey(address)) {
        var peer = new Peer(address, this);
        peers.put(address, peer);
        peer.start();
      }
    }
    for (String address : List.copyOf(peers.keySet())) {
      if (!addresses.contains(address)) {
        peers.remove(address).drop(new Failure(Cause.LOST, Code.UNAVAILABLE, address + " has left the cluster"));
      }
    }
  }

  /** Makes the link the one for new calls to its address. Null says that there is none. */
  void setReady(String address, Link link) {
    if (link == null) {
      ready.remove(address);
      return;
    }
    ready.put(address, link);
    if (!started) {
      loop.schedule(SETTLE_S, this::start);
    }
  }

  /** Ends the wait for the first connection once each node has answered or failed. */
  void settle() {
    List<Failure> failures = failures();
    if (started || ready.size() + failures.size() < peers.size()) {
      return;
    }
    if (!ready.isEmpty() || mixedEndpoints() != null) {
      start();
    } else {
      Code code = failures.stream().map(Failure::code).filter(one -> !Failure.isTransient(one)).findFirst()
          .orElse(Code.UNAVAILABLE);
      connected.complete(new Failure(Cause.UNSENT, code, describeFailures()));
    }
  }

  private void start() {
    Failure mixed = mixedEndpoints();
    if (mixed == null) {
      started = true;
    }
    connected.complete(mixed);
  }

  /**
   * Returns the failure of an endpoint of a second cluster, or null. If no cluster id is set, such endpoints keep the
   * client from starting. Otherwise chance would decide which cluster gets the writes.
   */
  private Failure mixedEndpoints() {
    if (started || !settings.cluster().isEmpty()) {
      return null;
    }
    return settings.endpoints().stream().map(address -> peers.get(address).failure)
        .filter(failure -> failure != null && failure.code() == Code.FAILED_PRECONDITION).findAny().orElse(null);
  }

  private List<Failure> failures() {
    return peers.values().stream().map(peer -> peer.failure).filter(Objects::nonNull).toList();
  }

  /**
   * Adopts the ring if it belongs to the client's cluster and is newer than the current ring, and returns the id of
   * that cluster.
   */
  public String install(RingReply reply) {
    String ours = ring.reply.getCluster();
    if ((ours.isEmpty() || ours.equals(reply.getCluster())) && reply.getVersion() > ring.reply.getVersion()) {
      ring = new Ring(reply);
      newestVersion = Math.max(newestVersion, reply.getVersion());
      if (!settings.endpointsOnly()) {
        var addresses = new HashSet<>(settings.endpoints());
        reply.getNodesList().forEach(node -> addresses.add(node.getAddress()));
        keep(addresses);
      }
    }
    return ring.reply.getCluster();
  }

  /**
   * Returns the first healthy owner that the call has not tried, or else the next best node, or null if no node is
   * connected. Adds the chosen node to {@code tried}. Calls with the same {@code spread} try the nodes that are not
   * owners in the same order.
   */
  public Link choose(List<String> owners, List<String> tried, Pace pace, int spread) {
    if (!started) {
      return null;
    }
    double now = Loop.now();
    Link choice = owners.isEmpty() || !tried.isEmpty() ? null : ready.get(owners.get(0));
    if (choice == null || choice.health.avoidUntil > now) {
      choice = inOrder(owners, spread).stream().min(Comparator
          .comparing((Link link) -> !tried.isEmpty() && tried.getLast().equals(link.address))
          .thenComparing(link -> link.health.avoidUntil > now)
          .thenComparingInt(link -> tried.lastIndexOf(link.address))).orElse(null);
    }
    if (choice == null) {
      return null;
    }
    if (choice.health.suspect) {
      choice.health.avoidUntil = now + Health.TRIAL_INTERVAL_S;
    } else if (pace != Pace.FIXED && !choice.health.latency(pace).isQuick()) {
      choice = quickerThan(choice, owners, tried, pace, spread);
    }
    tried.remove(choice.address);
    tried.add(choice.address);
    return choice;
  }

  private List<Link> inOrder(List<String> owners, int spread) {
    var links = new ArrayList<>(ready.values());
    Collections.rotate(links, spread);
    links.sort(Comparator.comparingInt(link -> owners.contains(link.address) ? owners.indexOf(link.address)
        : owners.size()));
    return links;
  }

  private Link quickerThan(Link slow, List<String> owners, List<String> tried, Pace pace, int spread) {
    double now = Loop.now();
    // Behind a load balancer, another endpoint may forward the call to an owner that this client can't ask.
    boolean ownersOnly = peers.keySet().containsAll(owners);
    Link best = slow;
    for (Link link : inOrder(owners, spread)) {
      if ((!ownersOnly || owners.contains(link.address)) && !link.health.suspect && link.health.avoidUntil <= now
          && !tried.contains(link.address) && best.health.latency(pace).isMuchSlowerThan(link.health.latency(pace),
              now)) {
        best = link;
      }
    }
    return best != slow && slow.health.latency(pace).takeTrial(now) ? slow : best;
  }

  /** Returns whether another connection is ready, which may be the one that has replaced this one. */
  public boolean hasOther(Link than) {
    return ready.size() > (ready.get(than.address) == than ? 1 : 0);
  }

  public boolean isConnected() {
    return started && !ready.isEmpty();
  }

  boolean hasLiveLink() {
    return ready.values().stream().anyMatch(link -> !link.isSilent());
  }

  /**
   * Returns whether an owner that the call has not tried is connected, and not suspected to be down. A recent refusal
   * doesn't count against it, since a node that is cut off from the owners of one key may reach those of another. A
   * client that doesn't dial all owners counts any node, since that may forward the call.
   */
  public boolean hasUntriedOwner(List<String> owners, List<String> tried) {
    return hasUntried(owners, tried) || (!peers.keySet().containsAll(owners) && hasUntried(ready.keySet(), tried));
  }

  private boolean hasUntried(Iterable<String> addresses, List<String> tried) {
    for (String address : addresses) {
      Link link = tried.contains(address) ? null : ready.get(address);
      if (link != null && !link.health.suspect) {
        return true;
      }
    }
    return false;
  }

  Collection<Peer> peers() {
    return peers.values();
  }

  /** Returns when the client has last failed to read its credentials. */
  public double credentialsFailedAt() {
    return credentials.failedAt;
  }

  /** Returns the number of nodes that the client dials. */
  public int size() {
    return peers.size();
  }

  /**
   * Says why choose() has found no node. The failure is a lasting one if each node has refused the credentials at a
   * dial that began after {@code since}.
   */
  public Failure whyNone(double since) {
    Failure mixed = mixedEndpoints();
    if (mixed != null) {
      return mixed;
    }
    boolean refused = peers.values().stream().allMatch(peer -> peer.failure != null && peer.failedDialAt >= since
        && Failure.isAboutCredentials(peer.failure.code()));
    return new Failure(Cause.UNSENT, refused ? failures().get(0).code() : Code.UNAVAILABLE, describeFailures());
  }

  private String describeFailures() {
    return peers.values().stream()
        .map(peer -> peer.failure == null ? peer.address + ": no answer yet" : peer.failure.message())
        .collect(Collectors.joining("; ", "no node is connected: ", ""));
  }

  /**
   * Reads the credentials again after a node has refused those of the link. If they have changed, it replaces the
   * link, and the future has null: the caller should try again. Otherwise it has the node's denial.
   */
  public CompletableFuture<Failure> renewCredentials(Link link, Failure refusal, double timeout) {
    CompletableFuture<Credentials.Reading> reading = credentials.read();
    loop.sleep(Math.min(timeout, settings.connectTimeout())).thenRun(() -> reading.cancel(false));
    return reading.handle((read, cancelled) -> {
      if (read == null) {
        return refusal.withNote("; the credentials could not be read again in time");
      }
      if (read.identity().equals(link.identity)) {
        return refusal.withNote(read.note());
      }
      Peer peer = peers.get(link.address);
      if (peer != null) {
        peer.replace(link);
      }
      return null;
    });
  }

  /**
   * Turns a refusal by a node with an older cluster state into UNAVAILABLE, so that the call is retried. Such a node
   * may refuse what other nodes serve, such as a call to a new bucket.
   */
  public Code codeOfRefusal(Code code, long version) {
    boolean byState = code == Code.NOT_FOUND || code == Code.INVALID_ARGUMENT || code == Code.FAILED_PRECONDITION;
    return byState && version > 0 && version < newestVersion ? Code.UNAVAILABLE : code;
  }

  /**
   * Takes the tokens for one retry, and returns false if too few are left. When most calls fail, the tokens run out.
   * Retries then wait for new tokens, and don't add to an overload.
   */
  public boolean takeRetry() {
    double now = Loop.now();
    tokens = Math.min(tokens + (now - tokensCountedAt) * TOKENS_PER_S, RETRY_TOKENS);
    tokensCountedAt = now;
    boolean enough = tokens >= RETRY_COST;
    tokens -= enough ? RETRY_COST : 0;
    return enough;
  }

  public void refund(boolean paid) {
    tokens = Math.min(tokens + 1 + (paid ? 2 * RETRY_COST : 0), RETRY_TOKENS);
  }

  /** Fails the calls in flight, and ends the connections. Call it once, and not on the I/O thread. */
  public void close() {
    List<Connection> connections = CompletableFuture.supplyAsync(this::endLinks, loop::run).join();
    long deadline = System.nanoTime() + CLOSE_NS;
    try {
      for (Connection connection : connections) {
        connection.awaitClosed(deadline - System.nanoTime());
      }
      log.whenWritten().get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupt) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException slowLogger) {
      // A helper thread writes the remaining lines, and then ends.
    }
  }

  private List<Connection> endLinks() {
    loop.close();
    List<Connection> connections = links.stream().map(link -> link.connection).filter(Objects::nonNull).toList();
    peers.values().forEach(peer -> peer.drop(Failure.CLOSED));
    List.copyOf(links).forEach(link -> link.end(Failure.CLOSED));
    List.of(keyTurns, siteTurns, singleTurns).forEach(Turns::admit);
    return connections;
  }
}
