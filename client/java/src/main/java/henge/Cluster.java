package henge;

import henge.Failure.Cause;
import henge.Health.Pace;
import henge.HengeException.NotApplied;
import henge.v1.AdminOuterClass.RingReply;
import io.grpc.ManagedChannel;
import io.grpc.Status.Code;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * The connections of one client, and the choice of a node for each call. The I/O thread owns this state. Other threads
 * only read the ring.
 */
final class Cluster {
  private static final double SETTLE_S = 0.25;
  private static final double RECONNECT_FIRST_S = 0.05;
  private static final double RECONNECT_MAX_S = 1;
  private static final int CLOSE_S = 5;
  private static final int RETRY_TOKENS = 500;
  private static final int RETRY_COST = 14;
  private static final int TOKENS_PER_S = 250;

  final Settings settings;
  final Loop loop = new Loop();
  volatile Ring ring;
  long newestVersion;
  int watches;
  private final Map<String, Node> nodes = new TreeMap<>();
  private final Map<String, Link> ready = new TreeMap<>();
  private final CompletableFuture<Void> connected = new CompletableFuture<>();
  private double tokens = RETRY_TOKENS;
  private double tokensCountedAt;

  private static final class Node {
    Link link;
    Failure failure;
    double pause = RECONNECT_FIRST_S;
  }

  Cluster(Settings settings) {
    this.settings = settings;
    ring = new Ring(RingReply.newBuilder().setCluster(settings.cluster()).build());
  }

  CompletableFuture<Void> connect() {
    loop.run(() -> keep(new HashSet<>(settings.endpoints())));
    return connected;
  }

  private void keep(Set<String> addresses) {
    addresses.stream().filter(address -> !nodes.containsKey(address)).toList().forEach(address -> {
      var node = new Node();
      nodes.put(address, node);
      loop.run(() -> dial(address, node));
    });
    for (String address : List.copyOf(nodes.keySet())) {
      Link gone = addresses.contains(address) ? null : nodes.remove(address).link;
      if (gone != null) {
        gone.end(new Failure(Cause.LOST, Code.UNAVAILABLE, address + " has left the cluster"));
      }
    }
  }

  /**
   * Connects to a node over a new channel. A new channel resolves the host name again, uses the current certificates,
   * and starts without gRPC's backoff.
   */
  private void dial(String address, Node node) {
    if (loop.closed || nodes.get(address) != node) {
      return;
    }
    try {
      node.link = new Link(address, this);
      node.link.open();
    } catch (IOException | IllegalArgumentException error) {
      redial(address, node, new Failure(Cause.UNSENT, Code.INVALID_ARGUMENT,
          "can't dial " + address + ", check the token and the PEM files for TLS: " + error));
    }
  }

  private void redial(String address, Node node, Failure why) {
    node.failure = why;
    loop.schedule(node.pause * ThreadLocalRandom.current().nextDouble(0.5, 1), () -> dial(address, node));
    node.pause = Math.min(2 * node.pause, RECONNECT_MAX_S);
    settle();
  }

  void onReady(Link link) {
    Node node = nodes.get(link.address);
    node.failure = null;
    node.pause = RECONNECT_FIRST_S;
    ready.put(link.address, link);
    loop.schedule(SETTLE_S, () -> connected.complete(null));
    settle();
  }

  void onEnd(Link link, Failure why) {
    ready.remove(link.address);
    if (nodes.containsKey(link.address)) {
      redial(link.address, nodes.get(link.address), why);
    }
  }

  /** Ends the wait of connect() once each node has answered or failed. */
  private void settle() {
    List<Failure> failures = nodes.values().stream().map(node -> node.failure).filter(Objects::nonNull).toList();
    if (connected.isDone() || ready.size() + failures.size() < nodes.size()) {
      return;
    }
    // If no cluster id is set, endpoints of two clusters are an error. Otherwise chance would decide which cluster gets
    // the writes.
    Failure foreign = settings.endpoints().stream().map(address -> nodes.get(address).failure)
        .filter(failure -> failure != null && failure.code() == Code.FAILED_PRECONDITION).findAny().orElse(null);
    if (foreign != null && settings.cluster().isEmpty()) {
      connected.completeExceptionally(new NotApplied(foreign.code(), foreign.message()));
    } else if (ready.isEmpty()) {
      Code code = failures.stream().map(Failure::code).filter(one -> !Failure.isTransient(one)).findFirst()
          .orElse(Code.UNAVAILABLE);
      connected.completeExceptionally(new NotApplied(code, whyNone().message()));
    } else {
      connected.complete(null);
    }
  }

  /**
   * Adopts the ring if it belongs to the client's cluster and is newer than the current ring, and returns the id of
   * that cluster.
   */
  String install(RingReply reply) {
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
  Link choose(List<String> owners, List<String> tried, Pace pace, int spread) {
    double now = Loop.now();
    Link choice = owners.isEmpty() || !tried.isEmpty() ? null : ready.get(owners.get(0));
    if (choice == null || choice.health.avoidUntil > now) {
      choice = inOrder(owners, spread).stream().min(Comparator
          .comparing((Link link) -> !tried.isEmpty() && tried.get(tried.size() - 1).equals(link.address))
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
    boolean ownersOnly = nodes.keySet().containsAll(owners);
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

  boolean hasOther(Link than) {
    return ready.size() > (ready.containsKey(than.address) ? 1 : 0);
  }

  /**
   * Returns whether an owner that the call has not tried is connected, and not suspected to be down. A recent refusal
   * doesn't count against it, since a node that is cut off from the owners of one key may reach those of another. A
   * client that doesn't dial all owners counts any node, since that may forward the call.
   */
  boolean hasUntriedOwner(List<String> owners, List<String> tried) {
    return hasUntried(owners, tried) || (!nodes.keySet().containsAll(owners) && hasUntried(ready.keySet(), tried));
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

  /** Returns the number of nodes that the client dials. */
  int size() {
    return nodes.size();
  }

  Failure whyNone() {
    return new Failure(Cause.UNSENT, Code.UNAVAILABLE, nodes.entrySet().stream()
        .map(node -> node.getValue().failure == null ? node.getKey() + ": no answer yet"
            : node.getValue().failure.message()).collect(Collectors.joining("; ", "no node is connected: ", "")));
  }

  /**
   * Turns a refusal by a node with an older cluster state into UNAVAILABLE, so that the call is retried. Such a node
   * may refuse what other nodes serve, such as a call to a new bucket.
   */
  Code codeOfRefusal(Code code, long version) {
    boolean byState = code == Code.NOT_FOUND || code == Code.INVALID_ARGUMENT || code == Code.FAILED_PRECONDITION;
    return byState && version > 0 && version < newestVersion ? Code.UNAVAILABLE : code;
  }

  /**
   * Takes the tokens for one retry, and returns false if too few are left. When most calls fail, the tokens run out.
   * Retries then wait for new tokens, and don't add to an overload.
   */
  boolean takeRetry() {
    double now = Loop.now();
    tokens = Math.min(tokens + (now - tokensCountedAt) * TOKENS_PER_S, RETRY_TOKENS);
    tokensCountedAt = now;
    boolean enough = tokens >= RETRY_COST;
    tokens -= enough ? RETRY_COST : 0;
    return enough;
  }

  void refund(boolean paid) {
    tokens = Math.min(tokens + 1 + (paid ? 2 * RETRY_COST : 0), RETRY_TOKENS);
  }

  synchronized void close() {
    if (loop.closed) {
      return;
    }
    List<ManagedChannel> channels = CompletableFuture.supplyAsync(() -> {
      loop.closed = true;
      List<Link> links = nodes.values().stream().map(node -> node.link).filter(Objects::nonNull).toList();
      links.forEach(link -> link.end(Failure.CLOSED));
      loop.wakeAll();
      return links.stream().map(link -> link.channel).toList();
    }, loop::run).join();
    try {
      for (ManagedChannel channel : channels) {
        channel.awaitTermination(CLOSE_S, TimeUnit.SECONDS);
      }
    } catch (InterruptedException interrupt) {
      Thread.currentThread().interrupt();
    }
    loop.end();
  }
}
