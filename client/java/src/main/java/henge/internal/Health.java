package henge.internal;

/** What the calls on one connection have learned about its node. */
public final class Health {
  /**
   * Selects which of a node's latencies, that of reads or of writes, decides whether a call skips the node as slow. A
   * FIXED call never skips the key's first owner for being slow.
   */
  public enum Pace { READ, WRITE, FIXED }

  static final double TRIAL_INTERVAL_S = 1;
  private static final double TRIAL_S = 0.1;
  private static final double AVOID_S = 0.1;
  private static final int FAILURES_TO_SUSPECT = 3;
  private static final double ROUND_TRIP_MAX_S = 0.5;

  public double servedAt = Double.NEGATIVE_INFINITY;
  double avoidUntil;
  boolean suspect;
  double greetingTook;
  private final Latency reads = new Latency();
  private final Latency writes = new Latency();
  private int failures;

  public Latency latency(Pace pace) {
    return pace == Pace.READ ? reads : writes;
  }

  /**
   * Estimates the round trip in seconds. The estimate is capped, because slower answers are due to the node's work, not
   * its distance.
   */
  public double roundTrip() {
    double known = Math.min(reads.shortest, writes.shortest);
    known = known > 0 ? known : Math.max(reads.shortest, writes.shortest);
    return Math.min(known > 0 ? known : greetingTook, ROUND_TRIP_MAX_S);
  }

  /**
   * Returns the timeout of an attempt. A node that is suspected to be down gets little time, since the call only tests
   * whether the node is back.
   */
  public double patience(double usual) {
    return suspect ? Math.min(usual, TRIAL_S + roundTrip()) : usual;
  }

  public void noteServed() {
    servedAt = Loop.now();
    failures = 0;
    avoidUntil = suspect ? 0 : avoidUntil;
    suspect = false;
  }

  public void noteRefusal() {
    avoidUntil = Math.max(avoidUntil, Loop.now() + AVOID_S);
  }

  /**
   * Counts a failed call. The node is suspected to be down only after several failures, because a single failure may be
   * due to the call's key.
   */
  public void noteFailure(double timeout) {
    if (++failures >= FAILURES_TO_SUSPECT) {
      noteSilence(timeout);
    }
  }

  public void noteSilence(double timeout) {
    if (servedAt + timeout <= Loop.now()) {
      suspect = true;
      avoidUntil = Loop.now() + TRIAL_INTERVAL_S;
    }
  }
}
