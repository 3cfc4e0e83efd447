package henge;

import io.grpc.Status;
import io.grpc.Status.Code;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Why one attempt has failed.
 *
 * @param retryAfter the pause that the node asks for, in seconds
 * @param validFor for how many seconds the node may still begin the write, which could then overwrite later writes
 */
record Failure(Cause cause, Code code, String message, double retryAfter, double validFor) {
  /**
   * How an attempt ended. UNSENT: no node was asked. REFUSED: the node did nothing. FAILED: the node tried and failed.
   * LOST: the connection broke. SILENT: no answer came in time.
   */
  enum Cause { UNSENT, REFUSED, FAILED, LOST, SILENT }

  static final Failure CLOSED = new Failure(Cause.UNSENT, Code.CANCELLED, "the client is closed: make a new one");
  private static final double BUSY_PAUSE_S = 0.02;
  private static final Map<String, String> MEANINGS = Map.of(
      "Connection refused", "connection refused: is henged running there?",
      "UnknownHost", "the name of the host is not known: check the endpoints",
      "CertPath|CertificateException", "its TLS certificate is not from the given authority, or not for this address",
      "NotSslRecord|WRONG_VERSION", "it doesn't speak TLS: leave out tls()",
      "Network closed|reset|Broken pipe|SETTINGS", "it closed the connection: is this a client port, and is TLS right?",
      "UNIMPLEMENTED", "it doesn't know this call: is this the client port of a current henged?");

  Failure(Cause cause, Code code, String message) {
    this(cause, code, message, 0, 0);
  }

  /** Returns the failure for a refusal whose type of reply can't ask for a pause (it has no field retry_after_ms). */
  static Failure refused(Code code, String message) {
    return new Failure(Cause.REFUSED, code, message, code == Code.RESOURCE_EXHAUSTED ? BUSY_PAUSE_S : 0, 0);
  }

  /** Returns the failure for a gRPC call that has ended without a reply. */
  static Failure of(String address, Status status) {
    Code code = status.getCode();
    if (code == Code.DEADLINE_EXCEEDED) {
      return new Failure(Cause.SILENT, code, "no answer from " + address + " in time");
    }
    var words = new StringBuilder(code + " " + status.getDescription());
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      words.append(": ").append(cause);
    }
    // gRPC also reports a broken connection with these codes.
    if (code == Code.OK || code == Code.CANCELLED || code == Code.UNKNOWN || code == Code.INTERNAL) {
      code = Code.UNAVAILABLE;
    }
    String meaning = MEANINGS.keySet().stream().sorted().filter(part -> Pattern.compile(part).matcher(words).find())
        .findFirst().map(MEANINGS::get).orElseGet(words::toString);
    return new Failure(Cause.LOST, code, address + ": " + meaning);
  }

  static Code code(int number) {
    return Status.fromCodeValue(number).getCode();
  }

  /** Returns whether a call that failed with this code may succeed a moment later. */
  static boolean isTransient(Code code) {
    return code == Code.UNAVAILABLE || code == Code.DEADLINE_EXCEEDED || code == Code.RESOURCE_EXHAUSTED;
  }

  boolean mayHaveRun() {
    return cause != Cause.UNSENT && cause != Cause.REFUSED;
  }
}
