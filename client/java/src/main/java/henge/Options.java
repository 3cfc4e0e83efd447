package henge;

import henge.v1.Client.QuorumMode;

/** The settings of the calls of one {@link Bucket}. A quorum of 0 and a TTL of null select the bucket's defaults. */
record Options(String bucket, double timeout, int quorum, boolean strict, Long ttlMs, int sites, Resolver resolver) {
  private static final int REPLICAS_MAX = 255;

  static int quorum(int given) {
    return (int) Checks.between(given, 1, REPLICAS_MAX, "the quorum");
  }

  QuorumMode mode() {
    return strict ? QuorumMode.QUORUM_MODE_STRICT : QuorumMode.QUORUM_MODE_SLOPPY;
  }
}
