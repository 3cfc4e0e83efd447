package henge;

import com.google.protobuf.ByteString;
import henge.v1.Client.ScanPageRequest;

/** The keys that a scan reads, in the order of the ring. It is immutable. */
public final class Scan {
  private static final int PARTS_MAX = 16_384;

  final ScanPageRequest request;

  private Scan(ScanPageRequest.Builder request) {
    this.request = request.build();
  }

  /** The keys that begin with the prefix, which may be empty. */
  public static Scan prefix(ByteString prefix) {
    return new Scan(ScanPageRequest.newBuilder().setPrefix(prefix).setKnowsTypes(true).setKnowsCollections(true)
        .setKnowsTablets(true));
  }

  public static Scan prefix(String prefix) {
    return prefix(Checks.utf8(prefix));
  }

  /** One part of a parallel scan, counted from 0. */
  public Scan part(int part, int parts) {
    Checks.between(parts, 1, PARTS_MAX, "parts");
    Checks.between(part, 0, parts - 1, "part");
    return new Scan(request.toBuilder().setPart(part).setParts(parts));
  }

  /** Goes on behind the page that had this cursor. */
  public Scan after(ByteString cursor) {
    return new Scan(request.toBuilder().setCursor(cursor));
  }
}
