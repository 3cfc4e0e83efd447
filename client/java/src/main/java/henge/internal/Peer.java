package henge.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;

/**
 * One address that the client keeps a connection to. Behind a load balancer it leads to several nodes, so a new dial
 * may succeed while the present connection, or an earlier dial, gets no answer.
 */
final class Peer {
  private static final double RECONNECT_FIRST_S = 0.05;
  private static final double RECONNECT_MAX_S = 1;
  /** The first dial of a process also loads the classes, which is no reason for a second one. */
  private static final double FIRST_DIAL_S = 1;
  private static final double FURTHER_DIAL_MAX_S = 2;
  private static final double SILENCE_TO_WARN_S = 1;
  private static final int DIALS_MAX = 4;

  final String address;
  /** The connection for new calls, or null. */
  Link current;
  /** Why there is no connection, or null if that isn't known yet. */
  Failure failure;
  /** When the dial began that has led to the failure. */
  double failedDialAt;
  boolean wasReady;
  private final Cluster cluster;
  private final List<Link> dials = new ArrayList<>();
  private Future<?> timer;
  private double pause = RECONNECT_FIRST_S;
  /** Counts the further dials since the last answer. */
  private int turn;
  private boolean warned;
  private boolean dropped;

  Peer(String address, Cluster cluster) {
    this.address = address;
    this.cluster = cluster;
  }

  void start() {
    dialIn(0);
  }

  /** Returns whether the node is connected and seems to be up, or is being dialed and has not failed. */
  boolean mayAnswer() {
    return current == null ? failure == null : !current.health.suspect;
  }

  /** Stops dialing, and ends the connection. */
  void drop(Failure why) {
    dropped = true;
    stopDials();
    if (current != null) {
      current.end(why);
    }
  }

  /** Gives up a connection whose credentials are outdated, and dials at once. */
  void replace(Link outdated) {
    if (outdated == current) {
      setCurrent(null);
      outdated.retire();
      dialIn(0);
    }
  }

  private void dialIn(double seconds) {
    if (timer != null) {
      timer.cancel(false);
    }
    timer = dropped ? null : cluster.loop.schedule(seconds, this::onTimer);
  }

  private void onTimer() {
    double failover = cluster.settings.failoverTimeout();
    double wait = wasReady ? failover : Math.max(failover, FIRST_DIAL_S);
    // Many dials without an answer say that no node is there, and more of them would only burden the one that returns.
    dialIn(Math.max(wait, Math.min(wait * (turn - DIALS_MAX), FURTHER_DIAL_MAX_S)));
    boolean isOnlyHope = current == null && dials.isEmpty();
    if (!isOnlyHope && cluster.hasLiveLink()) {
      return;
    }
    if (dials.size() == DIALS_MAX) {
      // The oldest dial stays, since a distant node may just need that long.
      dials.remove(1).end(Failure.CANCELLED);
    }
    var link = new Link(this, cluster);
    dials.add(link);
    cluster.links.add(link);
    link.dial(isOnlyHope ? 0 : ++turn);
  }

  private void stopDials() {
    turn = 0;
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
    List<Link> needless = List.copyOf(dials);
    dials.clear();
    needless.forEach(link -> link.end(Failure.CANCELLED));
  }

  private void setCurrent(Link link) {
    current = link;
    cluster.setReady(address, link);
  }

  void onReady(Link link) {
    dials.remove(link);
    stopDials();
    failure = null;
    pause = RECONNECT_FIRST_S;
    wasReady = true;
    Link silent = current;
    setCurrent(link);
    if (silent != null) {
      warn(Failure.silence(address));
      silent.retire();
    }
    noteReturn();
    cluster.settle();
  }

  void onSilence(Link link, double seconds) {
    if (link != current) {
      return;
    }
    if (timer == null) {
      dialIn(0);
    }
    if (seconds >= SILENCE_TO_WARN_S) {
      warn(Failure.silence(address));
    }
  }

  void onLife(Link link) {
    if (link == current) {
      stopDials();
      noteReturn();
    }
  }

  void onEnd(Link link, Failure why) {
    boolean wasCurrent = link == current;
    if (wasCurrent) {
      setCurrent(null);
    }
    if (dropped || (!wasCurrent && !dials.remove(link)) || current != null) {
      return;
    }
    // A refusal of the credentials counts only at a dial, because that has read them anew.
    if (!wasCurrent || !Failure.isAboutCredentials(why.code())) {
      failure = why;
      failedDialAt = link.dialedAt;
      warn(why);
    }
    if (dials.isEmpty()) {
      dialIn(pause * ThreadLocalRandom.current().nextDouble(0.5, 1));
      pause = Math.min(2 * pause, RECONNECT_MAX_S);
    }
    cluster.settle();
  }

  private void warn(Failure why) {
    if (!warned) {
      warned = true;
      cluster.log.warn((wasReady ? "lost the node " : "can't reach the node ") + address + ", and keeps dialing it: "
          + why.message().replace(address + ": ", ""));
    }
  }

  private void noteReturn() {
    if (warned) {
      warned = false;
      cluster.log.inform("the node " + address + " is back");
    }
  }
}
