import henge.Codec;
import henge.HengeClient;
import henge.HengeException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;

/** Makes calls for the tests with the Java SDK. ../README.md lists its commands. */
public final class Caller {
  private final Set<Thread> threadsBefore = Thread.getAllStackTraces().keySet();
  private final Recorder recorder = new Recorder();
  private final NamedCalls calls = new NamedCalls();
  private final Background background = new Background();
  private HengeClient client;
  private String message = "";
  private Object result;

  public static void main(String[] arguments) throws Exception {
    var caller = new Caller();
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    if (caller.connect(arguments, Long.parseLong(input.readLine().strip()))) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] words = line.split(" ");
        System.out.println(caller.answer(words[0], words[1], words[2], Duration.ofMillis(Long.parseLong(words[3]))));
      }
      caller.client.close();
    }
    // Exit at once, because Netty would keep the JVM alive for one more second in each test case. An application needs
    // no such call.
    System.exit(0);
  }

  private boolean connect(String[] arguments, long failoverMs) {
    var settings = new HashMap<String, String>();
    for (String setting : List.of(arguments).subList(1, arguments.length)) {
      settings.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
    }
    try {
      var builder = HengeClient.builder(arguments[0]).failoverTimeout(Duration.ofMillis(failoverMs))
          .endpointsOnly(settings.containsKey("endpoints_only")).logger(recorder).hook(recorder);
      setCredentials(builder, settings);
      client = settings.containsKey("lazy") ? builder.build() : builder.connect();
      System.out.println("OK");
    } catch (HengeException error) {
      System.out.println(error.code() + " " + error.getMessage());
    }
    return client != null;
  }

  private static void setCredentials(HengeClient.Builder builder, Map<String, String> settings) {
    boolean inMemory = settings.containsKey("in_memory");
    if (settings.containsKey("cert") && inMemory) {
      builder.tlsPem(text(settings.get("ca")), text(settings.get("cert")), text(settings.get("key")));
    } else if (settings.containsKey("cert")) {
      builder.tls(Path.of(settings.get("ca")), Path.of(settings.get("cert")), Path.of(settings.get("key")));
    } else if (settings.containsKey("ca") && inMemory) {
      builder.tlsPem(text(settings.get("ca")));
    } else if (settings.containsKey("ca")) {
      builder.tls(Path.of(settings.get("ca")));
    }
    if (settings.containsKey("token")) {
      builder.token(settings.get("token"));
    } else if (settings.containsKey("token_file") && inMemory) {
      builder.tokenSupplier(() -> text(settings.get("token_file")));
    } else if (settings.containsKey("token_file")) {
      builder.tokenFile(Path.of(settings.get("token_file")));
    }
  }

  private static String text(String file) {
    try {
      return Files.readString(Path.of(file));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  private String answer(String name, String bucket, String key, Duration time) throws Exception {
    return switch (name) {
      case "message" -> message.replace('\n', ' ');
      case "context" -> HexFormat.of().formatHex(calls.receipt.context().toByteArray());
      case "result" -> json(result);
      case "hooked" -> json(recorder.takeCalls());
      case "logged" -> json(recorder.takeLines());
      case "many" -> background.begin(client.bucket(bucket).withTimeout(time), calls, key, time);
      case "tally" -> json(background.tally(time));
      case "close" -> close(time);
      case "bench-put", "bench-get" -> Bench.run(client.bucket(bucket), name.equals("bench-put"), key, time);
      default -> call(name, bucket, key, time);
    };
  }

  private String call(String name, String bucket, String key, Duration time) {
    result = null;
    try {
      result = switch (name) {
        case "held", "watched" -> calls.state(name, key);
        default -> calls.begin(name, client.bucket(bucket).withTimeout(time), key, time).join();
      };
      return "ok";
    } catch (CompletionException | HengeException error) {
      message = cause(error).getMessage();
      result = cause(error) instanceof HengeException failed ? ManyKeys.resultOfFailure(name, failed) : null;
      return ending(error);
    }
  }

  static Throwable cause(Throwable error) {
    return error instanceof CompletionException ? error.getCause() : error;
  }

  /** Returns the line for a call that has ended with this error, or with none. */
  static String ending(Throwable thrown) {
    if (thrown == null) {
      return "ok";
    }
    if (!(cause(thrown) instanceof HengeException error)) {
      return "crashed " + cause(thrown);
    }
    if (error instanceof HengeException.CommandFailed) {
      return "error";
    }
    return (isNotApplied(error) ? "not-applied " : "unknown ") + error.code();
  }

  private static boolean isNotApplied(Throwable error) {
    return error instanceof HengeException.BatchFailed batch
        ? batch.results().isEmpty() && batch.failures().values().stream().allMatch(Caller::isNotApplied)
        : error instanceof HengeException.NotApplied;
  }

  private static String json(Object value) throws Exception {
    return new String(Codec.json(Object.class).encode(value), StandardCharsets.UTF_8);
  }

  private String close(Duration time) throws InterruptedException {
    client.close();
    long deadline = System.nanoTime() + time.toNanos();
    // Netty starts one more thread as its event loop ends. A listing at that moment misses both, so only the second
    // empty listing in a row counts.
    for (int empty = 0; empty < 2; ) {
      var left = newThreads();
      empty = left.isEmpty() ? empty + 1 : 0;
      long millis = Duration.ofNanos(deadline - System.nanoTime()).toMillis();
      if (!left.isEmpty() && millis <= 0) {
        return left.toString();
      }
      if (!left.isEmpty()) {
        left.get(0).join(millis);
      }
    }
    return "ok";
  }

  private List<Thread> newThreads() {
    return Thread.getAllStackTraces().keySet().stream().filter(thread -> !threadsBefore.contains(thread)).toList();
  }
}
