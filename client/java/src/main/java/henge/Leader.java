package henge;

import com.google.protobuf.ByteString;

/**
 * The winner of an election, or the holder of a lock.
 *
 * @param value what it has campaigned with, such as its address
 * @param token its {@link Lock#token}
 */
public record Leader(ByteString value, long token) {
  /** Returns the value, decoded as UTF-8. */
  public String text() {
    return value.toStringUtf8();
  }
}
