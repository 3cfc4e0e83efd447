package henge.internal;

import java.util.HashSet;
import java.util.Set;

/** The nodes that have denied one call or watch. Each node has its own access file, and one of them may lag. */
public final class Denials {
  private final Cluster cluster;
  private final Set<String> addresses = new HashSet<>();

  public Denials(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Notes a denial, and returns whether it is the first one of that node. */
  public boolean add(Link link) {
    return addresses.add(link.address);
  }

  /** Returns whether all nodes have denied it, except those that seem to be down. */
  public boolean areOfAllThatAreUp() {
    return cluster.peers().stream().allMatch(peer -> addresses.contains(peer.address) || !peer.mayAnswer());
  }

  /** Returns whether each node has denied it, or denies the client a connection. */
  public boolean areOfAll() {
    return cluster.peers().stream().allMatch(peer -> addresses.contains(peer.address)
        || (peer.failure != null && Failure.isAboutCredentials(peer.failure.code())));
  }
}
