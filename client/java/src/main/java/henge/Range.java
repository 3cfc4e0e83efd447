package henge;

import com.google.protobuf.ByteString;
import henge.v1.Client.Facts;
import henge.v1.Client.RangeRequest;

/** Selects keys under one hash tag, which a range reads in sorted order. A Range is immutable. */
public final class Range {
  /**
   * The keys that a call has counted or deleted.
   *
   * @param cursor where the call goes on after a failure; empty after a success
   * @param facts those of a partial step if there was one, which may have missed keys, and otherwise of the last step
   */
  public record Count(long count, ByteString cursor, Facts facts) {}

  final RangeRequest request;
  /** Whether the program has given an end. The request can't tell an empty one from none. */
  final boolean hasEnd;

  private Range(RangeRequest.Builder request, boolean hasEnd) {
    this.request = request.build();
    this.hasEnd = hasEnd;
  }

  /**
   * Selects the keys that begin with the prefix. It must contain a whole hash tag, as "{user7}:order:" does, unless the
   * bucket is a together one.
   */
  public static Range prefix(ByteString prefix) {
    return new Range(RangeRequest.newBuilder().setPrefix(prefix), false);
  }

  public static Range prefix(String prefix) {
    return prefix(Checks.utf8(prefix));
  }

  /**
   * Bounds the range. Each bound is a whole key, or empty for none. The start is included, and the end is not. A count
   * or a delete refuses an empty end, so use {@link #startingAt(ByteString)} for those.
   */
  public Range between(ByteString start, ByteString end) {
    return new Range(request.toBuilder().setStart(start).setEnd(end), true);
  }

  public Range between(String start, String end) {
    return between(Checks.utf8(start), Checks.utf8(end));
  }

  /** Bounds the range only by its start, which is a whole key and is included. The range then has no end. */
  public Range startingAt(ByteString start) {
    return new Range(request.toBuilder().setStart(start).clearEnd(), false);
  }

  public Range startingAt(String start) {
    return startingAt(Checks.utf8(start));
  }

  public Range reversed() {
    return new Range(request.toBuilder().setReverse(true), hasEnd);
  }

  /** Limits the number of keys: in the whole stream for Bucket.range(), or in the one page for Bucket.page(). */
  public Range limit(int limit) {
    return new Range(request.toBuilder().setLimit((int) Checks.between(limit, 1, Integer.MAX_VALUE, "limit")), hasEnd);
  }

  /** Leaves out all but the keys. Asking such an item for its values or its TTL throws. */
  public Range keysOnly() {
    return new Range(request.toBuilder().setKeysOnly(true), hasEnd);
  }

  /** Continues after the page, or the failed count or delete, that returned this cursor. */
  public Range after(ByteString cursor) {
    return new Range(request.toBuilder().setCursor(cursor), hasEnd);
  }
}
