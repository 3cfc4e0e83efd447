package henge;

import henge.v1.AdminOuterClass.BucketAction;
import henge.v1.AdminOuterClass.ChangeBucketRequest;
import java.time.Duration;

/** The kind and the settings of a bucket for {@link Bucket#create}. A BucketSpec is immutable. */
public final class BucketSpec {
  final ChangeBucketRequest request;
  final boolean mayExist;

  private BucketSpec(ChangeBucketRequest.Builder request, boolean mayExist) {
    this.request = request.build();
    this.mayExist = mayExist;
  }

  private static BucketSpec of(String kind, String conflict) {
    return new BucketSpec(ChangeBucketRequest.newBuilder().setAction(BucketAction.BUCKET_ACTION_CREATE).setKind(kind)
        .setConflict(conflict), false);
  }

  /** A bucket that keeps concurrent values as siblings, as "default" does. */
  public static BucketSpec versioned() {
    return of("versioned", "siblings");
  }

  /** A versioned bucket that keeps only the latest of concurrent values. */
  public static BucketSpec lastWriterWins() {
    return of("versioned", "lww");
  }

  /** A bucket for locks, elections, counters and compare-and-set. */
  public static BucketSpec linearizable() {
    return of("linearizable", "none");
  }

  /** A bucket for the types and commands of Redis. */
  public static BucketSpec typed() {
    return of("typed", "none");
  }

  /** A cache, which takes up to so many bytes of memory on each node. */
  public static BucketSpec cache(long memoryBytes) {
    Checks.between(memoryBytes, 1, Long.MAX_VALUE, "the memory of a cache");
    return new BucketSpec(of("cache", "none").request.toBuilder().setMaxMemoryBytes(memoryBytes), false);
  }

  /** Sets how long values last unless their write gives a TTL. */
  public BucketSpec withTtl(Duration ttl) {
    return new BucketSpec(request.toBuilder().setTtlMs(Checks.millis(ttl, true, "the TTL")), mayExist);
  }

  /** Makes it a success if the bucket exists with this kind. Its other settings then stay as they are. */
  public BucketSpec ifAbsent() {
    return new BucketSpec(request.toBuilder(), true);
  }
}
