package henge;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import henge.HengeException.NotApplied;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.Objects;

/** The checks of arguments that the SDK itself depends on. The nodes check the rest. */
final class Checks {
  private static final int KEY_BYTES_MAX = 4096;
  private static final int VALUE_BYTES_MAX = 1 << 20;
  private static final int REQUEST_BYTES_MAX = 10 << 20;
  /** Room for the fields that each attempt adds to a request. */
  private static final int ATTEMPT_BYTES = 32;
  private static final Duration TIME_MAX = Duration.ofDays(100 * 365);

  private Checks() {}

  static NotApplied invalid(String message) {
    return new NotApplied(Code.INVALID_ARGUMENT, message);
  }

  static long between(long given, long least, long most, String name) {
    if (given < least || given > most) {
      throw invalid(name + " is " + given + ": give " + least + " to " + most);
    }
    return given;
  }

  /** Rejects an oversized key or value, which would end the stream and with it the requests of other callers. */
  static void sizes(ByteString key, ByteString... values) {
    between(key.size(), 1, KEY_BYTES_MAX, "the size of the key");
    for (ByteString value : values) {
      between(value.size(), 0, VALUE_BYTES_MAX, "the size of a value or context");
    }
  }

  /** Does the same for the prefix, the bounds and the cursor of a range. */
  static void bounds(ByteString prefix, ByteString... bounds) {
    between(prefix.size(), 1, KEY_BYTES_MAX, "the size of the prefix");
    for (ByteString bound : bounds) {
      between(bound.size(), 0, VALUE_BYTES_MAX, "the size of a bound or cursor");
    }
  }

  static boolean isKey(ByteString key) {
    return !key.isEmpty() && key.size() <= KEY_BYTES_MAX;
  }

  /** Returns the size of a single call's request. Rejects one that gRPC would answer as if the reply were lost. */
  static int size(MessageLite request) {
    int bytes = request.getSerializedSize();
    if (bytes < 0 || bytes > REQUEST_BYTES_MAX - ATTEMPT_BYTES) {
      throw invalid("the request has " + Integer.toUnsignedString(bytes) + " bytes, and a node takes 10 MiB at most: "
          + "send the data in several parts");
    }
    return bytes;
  }

  static void watched(ByteString keyOrPrefix) {
    between(keyOrPrefix.size(), 0, KEY_BYTES_MAX, "the size of the key");
  }

  static <T> ByteString encode(Codec<T> codec, T value) {
    if (value == null) {
      throw invalid("null is not a value: give one, or delete the key");
    }
    try {
      return ByteString.copyFrom(codec.encode(value));
    } catch (Exception | StackOverflowError thrown) {
      throw (NotApplied) invalid("the codec can't write the value: " + thrown).initCause(thrown);
    }
  }

  static <T> T decode(Codec<T> codec, ByteString bytes) {
    try {
      return Objects.requireNonNull(codec.decode(bytes.toByteArray()), "it has found no value in the bytes");
    } catch (Exception | StackOverflowError thrown) {
      throw (NotApplied) new NotApplied(Code.INVALID_ARGUMENT, "the codec can't read the stored value, so read it "
          + "as bytes, or replace it with a put: " + thrown).initCause(thrown);
    }
  }

  /** Converts a duration to milliseconds. Rounds up, because 0 often means forever. */
  static long millis(Duration given, boolean mayBeZero, String name) {
    if (given.isNegative() || given.compareTo(TIME_MAX) > 0 || (given.isZero() && !mayBeZero)) {
      throw invalid(name + " is " + given + ": give a time " + (mayBeZero ? "from" : "above") + " 0, up to 100 years");
    }
    return given.plusMillis(1).minusNanos(1).toMillis();
  }

  static double seconds(Duration given, String name) {
    return millis(given, false, name) / 1e3;
  }

  static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
