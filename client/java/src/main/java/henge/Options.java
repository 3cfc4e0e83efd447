package henge;

import henge.v1.Client.QuorumMode;
import java.util.concurrent.Executor;

/**
 * The settings of the calls of one {@link Bucket}. A quorum of 0 and a TTL of null select the bucket's defaults.
 *
 * @param steps runs the application's code in a blocking call; null in other calls
 * @param inBatch whether the calls are parts of one that the hook has already seen
 */
record Options(String bucket, double timeout, int quorum, boolean strict, Long ttlMs, int sites, Resolver resolver,
    Executor steps, boolean inBatch) {
  private static final int REPLICAS_MAX = 255;

  Options(String bucket, double timeout, int quorum, boolean strict, Long ttlMs, int sites, Resolver resolver) {
    this(bucket, timeout, quorum, strict, ttlMs, sites, resolver, null, false);
  }

  static int quorum(int given) {
    return (int) Checks.between(given, 1, REPLICAS_MAX, "the quorum");
  }

  Options runBy(Executor executor, boolean batch) {
    return new Options(bucket, timeout, quorum, strict, ttlMs, sites, resolver, executor, batch);
  }

  QuorumMode mode() {
    return strict ? QuorumMode.QUORUM_MODE_STRICT : QuorumMode.QUORUM_MODE_SLOPPY;
  }
}
