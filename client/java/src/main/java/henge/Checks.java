package henge;

import com.google.protobuf.ByteString;
import henge.HengeException.NotApplied;
import io.grpc.Status.Code;
import java.time.Duration;

/** The checks of arguments that the SDK itself depends on. The nodes check the rest. */
final class Checks {
  private static final int KEY_BYTES_MAX = 4096;
  private static final int VALUE_BYTES_MAX = 1 << 20;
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
