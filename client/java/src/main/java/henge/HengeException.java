package henge;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/** The base of all errors of Henge. A write that fails ends with {@link NotApplied} or {@link OutcomeUnknown}. */
@SuppressWarnings("serial")
public abstract sealed class HengeException extends RuntimeException {
  private final Code code;
  private int failedItem = -1;
  private Range.Count progress;

  HengeException(Code code, String message) {
    super(message);
    this.code = code;
  }

  /** Returns the error's code. docs/reference/errors.md explains each code. */
  public Code code() {
    return code;
  }

  /** Returns the index of the item that has caused the refusal of a transaction, from 0, if a single item has. */
  public OptionalInt failedItem() {
    return failedItem < 0 ? OptionalInt.empty() : OptionalInt.of(failedItem);
  }

  /**
   * Returns how far a count or a delete of a range has come. The same call goes on if {@link Range#after} gets that
   * cursor. It is empty for other calls, and may be so if the client was closed before the call.
   */
  public Optional<Range.Count> progress() {
    return Optional.ofNullable(progress);
  }

  HengeException ofItem(int index) {
    failedItem = index;
    return this;
  }

  HengeException after(Range.Count done) {
    progress = done;
    return this;
  }

  /** The call has changed nothing, and never will. */
  public static sealed class NotApplied extends HengeException {
    NotApplied(Code code, String message) {
      super(code, message);
    }
  }

  /** The key has changed or is not absent, or another client holds the lock. */
  public static final class ConditionFailed extends NotApplied {
    private final ByteString value;
    private final long version;

    ConditionFailed(String message, ByteString value, long version) {
      super(Code.ABORTED, message);
      this.value = value;
      this.version = version;
    }

    /** Returns the key's current value, if the bucket is linearizable. */
    public Optional<ByteString> value() {
      return Optional.ofNullable(value);
    }

    public long version() {
      return version;
    }
  }

  /** The write may have taken effect, or may yet. Read the key to find out. */
  public static final class OutcomeUnknown extends HengeException {
    OutcomeUnknown(Code code, String message) {
      super(code, message);
    }
  }

  /** One value was asked for, and the key has several. */
  public static final class Conflict extends HengeException {
    Conflict(String message) {
      super(Code.FAILED_PRECONDITION, message);
    }
  }

  /** The lock ended before its release. Another client may have had it meanwhile. */
  public static final class LockLost extends HengeException {
    LockLost(String message) {
      super(Code.FAILED_PRECONDITION, message);
    }
  }

  /** A Redis command has answered with an error, such as WRONGTYPE. */
  public static final class CommandFailed extends HengeException {
    CommandFailed(String message) {
      super(Code.FAILED_PRECONDITION, message);
    }
  }

  /** Some keys of a batch have failed. Each key is either in the results or in the failures. */
  public static final class BatchFailed extends HengeException {
    private final Map<?, ?> results;
    private final Map<?, Throwable> failures;

    BatchFailed(Throwable first, Map<?, ?> results, Map<?, Throwable> failures) {
      super(first instanceof HengeException known ? known.code : Code.UNKNOWN,
          failures.size() + " keys of the batch have failed, see failures(): " + first.getMessage());
      this.results = results;
      this.failures = failures;
    }

    public Map<?, ?> results() {
      return results;
    }

    public Map<?, Throwable> failures() {
      return failures;
    }
  }
}
