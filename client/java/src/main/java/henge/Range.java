package henge;

import com.google.protobuf.ByteString;
import henge.v1.Client.RangeRequest;

/** The keys under one hash tag that a range reads, sorted. It is immutable. */
public final class Range {
  final RangeRequest request;

  private Range(RangeRequest.Builder request) {
    this.request = request.build();
  }

  /** The prefix must contain a whole hash tag, as "{user7}:order:" does. */
  public static Range prefix(ByteString prefix) {
    return new Range(RangeRequest.newBuilder().setPrefix(prefix));
  }

  public static Range prefix(String prefix) {
    return prefix(Checks.utf8(prefix));
  }

  /** Both bounds are whole keys, or empty for none. The start is included, and the end is not. */
  public Range between(ByteString start, ByteString end) {
    return new Range(request.toBuilder().setStart(start).setEnd(end));
  }

  public Range between(String start, String end) {
    return between(Checks.utf8(start), Checks.utf8(end));
  }

  public Range reversed() {
    return new Range(request.toBuilder().setReverse(true));
  }

  /** The most keys of the whole stream, or of the page. */
  public Range limit(int limit) {
    return new Range(request.toBuilder().setLimit((int) Checks.between(limit, 1, Integer.MAX_VALUE, "limit")));
  }

  /** Goes on behind the page that had this cursor. */
  public Range after(ByteString cursor) {
    return new Range(request.toBuilder().setCursor(cursor));
  }
}
