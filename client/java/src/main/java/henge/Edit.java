package henge;

import com.google.protobuf.ByteString;
import java.util.Objects;

/** The result of an update's function: put a new value, delete the key, or keep it unchanged. */
public final class Edit {
  public static final Edit DELETE = new Edit(null);
  public static final Edit KEEP = new Edit(null);

  final ByteString value;

  private Edit(ByteString value) {
    this.value = value;
  }

  public static Edit put(ByteString value) {
    return new Edit(Objects.requireNonNull(value, "value"));
  }

  public static Edit put(String value) {
    return put(Checks.utf8(value));
  }

  public static Edit put(byte[] value) {
    return put(ByteString.copyFrom(value));
  }

  public static <T> Edit put(T value, Codec<T> codec) {
    return put(Checks.encode(codec, value));
  }
}
