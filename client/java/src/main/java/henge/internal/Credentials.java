package henge.internal;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.X509ExtendedTrustManager;

/** Reads the token and the certificates of a client, and keeps the last ones that it could read. */
public final class Credentials {
  /** Where a text comes from. The name is for error messages. */
  public record Source(String name, Callable<String> reader) {
    public static Source ofFile(String what, Path file) {
      // Each byte is a character of this encoding, so the text around a PEM block may be in any.
      return new Source(what + " " + file, () -> Files.readString(file, StandardCharsets.ISO_8859_1));
    }
  }

  /** Each may be null. */
  public record Sources(Source authority, Source certificate, Source key, Source token) {}

  /** The texts for TLS, and what was made of them. The client's own certificate may be null. */
  record Tls(List<String> texts, X509ExtendedTrustManager authorities, OwnCertificate own) {}

  /** What a connection is made with. Each part may be null. */
  record Identity(String token, Tls tls) {
    @Override
    public String toString() {
      return "the credentials";
    }
  }

  /**
   * The result of one reading.
   *
   * @param identity null if a part has never been readable
   * @param problem what could not be read this time, or an empty text
   */
  record Reading(Identity identity, String problem) {
    /** Returns what to add to the message of a refusal. */
    String note() {
      return problem.isEmpty() ? "" : "; the client uses its last credentials, because " + problem;
    }
  }

  /** Makes something of a text. */
  private interface Parser<T> {
    T parse(String text) throws GeneralSecurityException, IOException;
  }

  /** The answer of the token's source. The token is null if there is a problem. */
  private record Answer(String token, String problem) {}

  private static final double TOKEN_PATIENCE_S = 1;

  /** When a reading has last had a problem. */
  double failedAt = Double.NEGATIVE_INFINITY;
  private final Sources sources;
  private final Loop loop;
  private List<CompletableFuture<Reading>> waiting = new ArrayList<>();
  private boolean isReading;
  /** Has the problem with the token, or an empty text. It is null unless the token's source is being asked. */
  private CompletableFuture<String> asking;
  private String token;
  /** Only the reading in progress uses it. */
  private Tls tls;

  Credentials(Sources sources, Loop loop) {
    this.sources = sources;
    this.loop = loop;
  }

  /**
   * Returns the result of a reading that begins after this call. Callers share readings, and only one runs at a time.
   * A file, or the first call of the token's function, may block for any time. Cancel the future to stop waiting.
   */
  CompletableFuture<Reading> read() {
    var reading = new CompletableFuture<Reading>();
    waiting.add(reading);
    reading.exceptionally(cancelled -> {
      waiting.remove(reading);
      return null;
    });
    readForWaiting();
    return reading;
  }

  private void readForWaiting() {
    if (isReading || waiting.isEmpty() || loop.isClosed()) {
      return;
    }
    List<CompletableFuture<Reading>> served = waiting;
    waiting = new ArrayList<>();
    isReading = true;
    askForToken().thenAccept(problem -> {
      String known = token;
      loop.blocking.execute(() -> {
        Reading reading = readRest(known, problem);
        loop.run(() -> {
          isReading = false;
          failedAt = reading.problem().isEmpty() ? failedAt : Loop.now();
          served.forEach(future -> future.complete(reading));
          readForWaiting();
        });
      });
    });
  }

  /** A source that hangs counts as failed if there is a last token. Its late answer serves the later readings. */
  private CompletableFuture<String> askForToken() {
    if (sources.token() == null) {
      return CompletableFuture.completedFuture("");
    }
    if (asking == null) {
      var asked = new CompletableFuture<String>();
      asking = asked;
      if (token != null) {
        loop.schedule(TOKEN_PATIENCE_S, () -> asked.complete(sources.token().name() + " has not come in time"));
      }
      CompletableFuture.supplyAsync(this::readToken, loop.blocking).thenAcceptAsync(answer -> {
        asking = null;
        token = answer.token() == null ? token : answer.token();
        asked.complete(answer.problem());
      }, loop::run);
      return asked;
    }
    return asking;
  }

  private Answer readToken() {
    try {
      return new Answer(parse(sources.token(), text(sources.token()), Credentials::word), "");
    } catch (IOException unusable) {
      return new Answer(null, unusable.getMessage());
    }
  }

  private Reading readRest(String known, String problemOfToken) {
    var problems = new ArrayList<String>();
    if (!problemOfToken.isEmpty()) {
      problems.add(problemOfToken);
    }
    try {
      tls = sources.authority() == null ? null : readTls();
    } catch (IOException unusable) {
      problems.add(unusable.getMessage());
    }
    boolean isWhole = (known != null || sources.token() == null) && (tls != null || sources.authority() == null);
    return new Reading(isWhole ? new Identity(known, tls) : null, String.join(", and ", problems));
  }

  /** Returns the same object for as long as the texts stay the same, so that equal identities compare as equal. */
  private Tls readTls() throws IOException {
    String authority = text(sources.authority());
    String certificate = sources.key() == null ? null : text(sources.certificate());
    String key = sources.key() == null ? null : text(sources.key());
    List<String> texts = Arrays.asList(authority, certificate, key);
    if (tls != null && tls.texts().equals(texts)) {
      return tls;
    }
    var authorities = parse(sources.authority(), authority, pem -> Trust.of(Pem.certificates(pem)));
    if (key == null) {
      return new Tls(texts, authorities, null);
    }
    List<X509Certificate> chain = parse(sources.certificate(), certificate, Pem::certificates);
    return new Tls(texts, authorities, parse(sources.key(), key, pem -> OwnCertificate.of(chain, pem)));
  }

  private static String word(String text) throws IOException {
    if (!text.strip().matches("[!-~]{1,4096}")) {
      throw new IOException("a token is one word, as `henge access token` writes it");
    }
    return text.strip();
  }

  private static String text(Source source) throws IOException {
    try {
      return Objects.requireNonNullElse(source.reader().call(), "");
    } catch (NoSuchFileException missing) {
      throw new IOException(source.name() + " doesn't exist");
    } catch (AccessDeniedException denied) {
      throw new IOException(source.name() + " may not be read by this process");
    } catch (Exception | Error thrown) {
      throw new IOException(source.name() + " can't be read: " + thrown);
    }
  }

  private static <T> T parse(Source source, String text, Parser<T> parser) throws IOException {
    try {
      return parser.parse(text);
    } catch (GeneralSecurityException | IOException | RuntimeException unusable) {
      throw new IOException(source.name() + " can't be used: " + unusable.getMessage());
    }
  }
}
