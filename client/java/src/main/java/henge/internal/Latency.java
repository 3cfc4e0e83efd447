package henge.internal;

/**
 * The recent latency of one kind of call at one node, by the rules that all SDKs share. The latency is the shortest
 * answer time in the last one or two time windows. With the minimum, one slow key doesn't make a node look slow, and
 * one quick answer makes the node count as quick again.
 */
public final class Latency {
  private static final double WINDOW_S = 0.4;
  private static final int WINDOW_ANSWERS_MIN = 2;
  private static final double MARGIN_S = 0.005;
  private static final int USUAL_PARTS = 8;
  private static final int OUTLIER_FACTOR = 4;
  private static final double MEMORY_S = 60;
  private static final int CALLS_PER_TRIAL = 32;
  private static final int LATENCIES_PER_TRIAL = 10;
  private static final double TRIAL_PAUSE_MAX_S = 2;

  double shortest;
  private double usual;
  private double previousMin;
  private double windowMin;
  private double windowBegan;
  private int windowAnswers;
  private double answeredAt = Double.NEGATIVE_INFINITY;
  private double triedAt = Double.NEGATIVE_INFINITY;
  private int avoided;

  public void noteAnswer(double took, double now) {
    usual = usual == 0 ? took : usual + (Math.min(took, OUTLIER_FACTOR * usual + MARGIN_S) - usual) / USUAL_PARTS;
    if (windowAnswers++ == 0) {
      windowBegan = now - took;
      windowMin = took;
    }
    windowMin = Math.min(windowMin, took);
    if (windowAnswers >= WINDOW_ANSWERS_MIN && now - windowBegan >= WINDOW_S) {
      previousMin = windowMin;
      windowAnswers = 0;
    }
    shortest = Math.min(previousMin, windowMin);
    answeredAt = now;
  }

  /** Returns whether the latency is so low that no other node can be much quicker. */
  boolean isQuick() {
    return shortest <= MARGIN_S;
  }

  /**
   * Returns whether calls should prefer the other node. A node without recent answers counts as quick, so that calls go
   * there and measure it.
   */
  boolean isMuchSlowerThan(Latency other, double now) {
    return shortest > 2 * (now - other.answeredAt < MEMORY_S ? Math.max(other.usual, other.shortest) : 0) + MARGIN_S;
  }

  /**
   * Counts a call that would avoid this node for being slow. Returns true if it should go here anyway, to measure the
   * node again.
   */
  boolean takeTrial(double now) {
    if (++avoided < CALLS_PER_TRIAL || now - triedAt < Math.min(LATENCIES_PER_TRIAL * shortest, TRIAL_PAUSE_MAX_S)) {
      return false;
    }
    avoided = 0;
    triedAt = now;
    return true;
  }
}
