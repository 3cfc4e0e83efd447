package henge;

import com.google.protobuf.ByteString;
import henge.v1.Client.ScanPageRequest;

/** Selects the keys that a scan reads, in the order of the ring. A Scan is immutable. */
public final class Scan {
  private static final int PARTS_MAX = 16_384;

  final ScanPageRequest request;

  private Scan(ScanPageRequest.Builder request) {
    this.request = request.build();
  }

  /** Selects the keys that begin with the prefix, which may be empty. */
  public static Scan prefix(ByteString prefix) {
    return new Scan(ScanPageRequest.newBuilder().setPrefix(prefix).setKnowsTypes(true).setKnowsCollections(true)
        .setKnowsTablets(true));
  }

  public static Scan prefix(String prefix) {
    return prefix(Checks.utf8(prefix));
  }

  /** Divides a parallel scan into {@code parts}, and selects number {@code part}, counted from 0. */
  public Scan part(int part, int parts) {
    Checks.between(parts, 1, PARTS_MAX, "parts");
    Checks.between(part, 0, parts - 1, "part");
    return new Scan(request.toBuilder().setPart(part).setParts(parts));
  }

  /** Continues after the page that returned this cursor. */
  public Scan after(ByteString cursor) {
    return new Scan(request.toBuilder().setCursor(cursor));
  }
}
