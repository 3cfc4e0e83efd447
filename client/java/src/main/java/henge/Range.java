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

  private Range(RangeRequest.Builder request) {
    this.request = request.build();
  }

  /**
   * Selects the keys that begin with the prefix. It must contain a whole hash tag, as "{user7}:order:" does, unless the
   * bucket is a together one.
   */
  public static Range prefix(ByteString prefix) {
    return new Range(RangeRequest.newBuilder().setPrefix(prefix));
  }

  public static Range prefix(String prefix) {
    return prefix(Checks.utf8(prefix));
  }

  /** Bounds the range. Each bound is a whole key, or empty for none. The start is included, and the end is not. */
  public Range between(ByteString start, ByteString end) {
    return new Range(request.toBuilder().setStart(start).setEnd(end));
  }

  public Range between(String start, String end) {
    return between(Checks.utf8(start), Checks.utf8(end));
  }

  public Range reversed() {
    return new Range(request.toBuilder().setReverse(true));
  }

  /** Limits the number of keys: in the whole stream for Bucket.range(), or in the one page for Bucket.page(). */
  public Range limit(int limit) {
    return new Range(request.toBuilder().setLimit((int) Checks.between(limit, 1, Integer.MAX_VALUE, "limit")));
  }

  /** Leaves out all but the keys. Asking such an item for its values or its TTL throws. */
  public Range keysOnly() {
    return new Range(request.toBuilder().setKeysOnly(true));
  }

  /** Continues after the page, or the failed count or delete, that returned this cursor. */
  public Range after(ByteString cursor) {
    return new Range(request.toBuilder().setCursor(cursor));
  }
}
