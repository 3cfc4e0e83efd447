package henge;

import com.google.protobuf.ByteString;
import henge.v1.Client.Facts;
import java.util.List;

/**
 * A page of a scan or a range. It may be short or empty, so continue from its cursor until {@code done} is true.
 *
 * @param facts how the cluster has served the page of a range; empty in a scan
 */
public record Page(List<Read> items, ByteString cursor, boolean done, Facts facts) {
  public Page(List<Read> items, ByteString cursor, boolean done) {
    this(items, cursor, done, Facts.getDefaultInstance());
  }
}
