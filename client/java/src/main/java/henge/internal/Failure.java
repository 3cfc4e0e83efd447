package henge.internal;

import henge.bundled.Connection.Ending;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Why one attempt has failed.
 *
 * @param retryAfter the pause that the node asks for, in seconds
 * @param validFor for how many seconds the node may still begin the write, which could then overwrite later writes
 */
public record Failure(Cause cause, Code code, String message, double retryAfter, double validFor) {
  /**
   * How an attempt ended. UNSENT: no node was asked. REFUSED: the node did nothing. FAILED: the node tried and failed.
   * LOST: the connection broke. SILENT: no answer came in time.
   */
  public enum Cause { UNSENT, REFUSED, FAILED, LOST, SILENT }

  /** What it means if the words of a library's error contain the pattern. */
  private record Meaning(Pattern pattern, String text) {
    Meaning(String pattern, String text) {
      this(Pattern.compile(pattern), text);
    }
  }

  public static final Failure CLOSED = new Failure(Cause.UNSENT, Code.CANCELLED,
      "the client is closed: make a new one");
  public static final Failure CANCELLED = new Failure(Cause.UNSENT, Code.CANCELLED, "it was cancelled");
  private static final double BUSY_PAUSE_S = 0.02;
  private static final String HUNG_UP = "it closed the connection";
  /** The first one that fits applies. */
  private static final List<Meaning> MEANINGS = List.of(
      new Meaning("Connection refused", "connection refused: is henged running there?"),
      new Meaning("UnknownHost", "the name of the host is not known: check the endpoints"),
      new Meaning("CertificateExpired|CertificateNotYetValid", "its TLS certificate has expired, or is not valid yet"),
      new Meaning("CertPath|ValidatorException", "its TLS certificate is not from the given authority"),
      new Meaning("CertificateException", "its TLS certificate is not for this address"),
      new Meaning("certificate_required", "it wants a client certificate: give tls() one, with its key"),
      new Meaning("alert: (\\w*certificate|unknown_ca)", "it refuses the client's TLS certificate"),
      new Meaning("NotSslRecord|WRONG_VERSION", "it doesn't speak TLS: leave out tls()"),
      new Meaning("Network closed|reset|Broken pipe|SETTINGS|ClosedChannel", HUNG_UP),
      new Meaning("UNIMPLEMENTED", "it doesn't know this call: is this the client port of a current henged?"));

  public Failure(Cause cause, Code code, String message) {
    this(cause, code, message, 0, 0);
  }

  /** Returns the failure for a refusal whose type of reply can't ask for a pause (it has no field retry_after_ms). */
  public static Failure refused(Code code, String message) {
    return new Failure(Cause.REFUSED, code, message, code == Code.RESOURCE_EXHAUSTED ? BUSY_PAUSE_S : 0, 0);
  }

  public static Failure silence(String address) {
    return new Failure(Cause.SILENT, Code.DEADLINE_EXCEEDED, "no answer from " + address + " in time");
  }

  /** Returns the failure for an error in this process that keeps the client from using a node. */
  public static Failure ofBug(Throwable thrown) {
    String advice = thrown instanceof LinkageError
        ? "a library on the class path doesn't fit the SDK, which needs protobuf-java 3.21.7 or later, and grpc-api"
        : "the SDK has failed";
    return new Failure(Cause.UNSENT, Code.INTERNAL, advice + ": " + thrown);
  }

  /** Returns the failure for a gRPC call that has ended without a reply. */
  static Failure of(String address, Ending ending) {
    Code code = code(ending.code());
    if (code == Code.DEADLINE_EXCEEDED) {
      return silence(address);
    }
    var words = new StringBuilder(code + " " + ending.description());
    Throwable root = null;
    for (Throwable cause = ending.cause(); cause != null; cause = cause.getCause()) {
      words.append(": ").append(cause);
      root = cause;
    }
    if (root instanceof LinkageError) {
      return new Failure(Cause.LOST, Code.INTERNAL, ofBug(root).message());
    }
    if (root instanceof OutOfMemoryError) {
      return new Failure(Cause.LOST, Code.INTERNAL, "the reply of " + address + " doesn't fit into the memory of this "
          + "process: ask for less at once, or raise -Xmx (" + root + ")");
    }
    if (isAboutCredentials(code)) {
      return new Failure(Cause.REFUSED, code, address + ": " + words);
    }
    // gRPC also reports a broken connection with these codes.
    if (code == Code.OK || code == Code.CANCELLED || code == Code.UNKNOWN || code == Code.INTERNAL) {
      code = Code.UNAVAILABLE;
    }
    String detail = root == null || root.getMessage() == null ? "" : " (" + root.getMessage() + ")";
    String meaning = MEANINGS.stream().filter(one -> one.pattern().matcher(words).find()).findFirst()
        .map(one -> one.text() + (one.text().contains("its TLS") ? detail : "")).orElseGet(words::toString);
    return new Failure(Cause.LOST, code, address + ": " + meaning);
  }

  public static Code code(int number) {
    return Status.fromCodeValue(number).getCode();
  }

  /** Returns whether a call that failed with this code may succeed a moment later. */
  public static boolean isTransient(Code code) {
    return code == Code.UNAVAILABLE || code == Code.DEADLINE_EXCEEDED || code == Code.RESOURCE_EXHAUSTED;
  }

  /** Returns whether a call that failed with this code may succeed with another token or certificate. */
  public static boolean isAboutCredentials(Code code) {
    return code == Code.UNAUTHENTICATED || code == Code.PERMISSION_DENIED;
  }

  public boolean mayHaveRun() {
    return cause != Cause.UNSENT && cause != Cause.REFUSED;
  }

  /** Adds what may be wrong with the settings, for a node that has never been connected. */
  Failure ofFirstDial() {
    return message.endsWith(HUNG_UP) ? withNote(": is this a client port, and are TLS and the client's certificate "
        + "right?") : this;
  }

  Failure withNote(String note) {
    return new Failure(cause, code, message + note, retryAfter, validFor);
  }
}
