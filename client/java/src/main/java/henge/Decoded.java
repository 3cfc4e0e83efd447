package henge;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;

/**
 * A key as a get with a codec has found it.
 *
 * @param values the values, newest first; an absent key has none, and concurrent writes leave several
 * @param read the same values as bytes, with the key's version and expiry
 */
public record Decoded<T>(List<T> values, Read read) {
  /** Returns the key's only value, if any. Throws {@link HengeException.Conflict} if the key has several. */
  public Optional<T> value() {
    return read.value().map(bytes -> values.get(0));
  }

  /** Returns the context to pass to the write that replaces these values. */
  public ByteString context() {
    return read.context();
  }
}
