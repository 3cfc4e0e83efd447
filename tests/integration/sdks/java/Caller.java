import com.google.protobuf.ByteString;
import henge.Bucket;
import henge.Condition;
import henge.Edit;
import henge.HengeClient;
import henge.HengeException;
import henge.Receipt;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Makes calls for the tests with the Java SDK. ../README.md lists its commands. */
public final class Caller {
  private static final int BENCH_CALLS = 64;
  private static final int BENCH_KEYS = 10_000;
  private static final int BENCH_VALUE_BYTES = 256;
  private static final ByteString TWO = ByteString.copyFromUtf8("2");

  private final Set<Thread> threadsBefore = Thread.getAllStackTraces().keySet();
  private HengeClient client;
  private String message = "";
  private Receipt receipt;

  public static void main(String[] arguments) throws IOException, InterruptedException {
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
    try {
      var builder = HengeClient.builder(arguments[0]).failoverTimeout(Duration.ofMillis(failoverMs));
      for (String setting : List.of(arguments).subList(1, arguments.length)) {
        String[] parts = setting.split("=", 2);
        switch (parts[0]) {
          case "ca" -> builder.tls(Path.of(parts[1]));
          case "token" -> builder.token(parts[1]);
          case "endpoints_only" -> builder.endpointsOnly(true);
          default -> throw new IllegalArgumentException("README.md has no setting " + setting);
        }
      }
      client = builder.connect();
      System.out.println("OK");
    } catch (HengeException error) {
      System.out.println(error.code() + " " + error.getMessage());
    }
    return client != null;
  }

  private String answer(String name, String bucket, String key, Duration time) throws InterruptedException {
    try {
      return switch (name) {
        case "message" -> message.replace('\n', ' ');
        case "context" -> HexFormat.of().formatHex(receipt.context().toByteArray());
        case "write", "write-over", "write-if", "delete-over", "touch" -> {
          receipt = write(name, client.bucket(bucket).withTimeout(time), (key + "==").split("=", -1)).join();
          yield "ok";
        }
        case "close" -> close(time);
        case "bench-put", "bench-get" -> bench(client.bucket(bucket), name.equals("bench-put"), key, time);
        default -> call(name, client.bucket(bucket).withTimeout(time), key).thenApply(result -> "ok").join();
      };
    } catch (CompletionException failure) {
      var error = (HengeException) failure.getCause();
      message = error.getMessage();
      return (error instanceof HengeException.NotApplied ? "not-applied " : "unknown ") + error.code();
    }
  }

  private static CompletableFuture<?> call(String name, Bucket bucket, String key) {
    return switch (name) {
      case "get" -> bucket.get(key);
      case "put" -> bucket.put(key, TWO);
      case "blind-put" -> bucket.put(key, TWO, ByteString.EMPTY);
      case "delete" -> bucket.delete(key);
      case "increment" -> bucket.increment(key, 1);
      case "put-if-absent" -> bucket.putIf(key, TWO, Condition.absent());
      case "put-twice" -> bucket.put(key, TWO, ByteString.EMPTY)
          .thenCompose(first -> bucket.put(key, ByteString.copyFromUtf8("3"), first.context()));
      case "put-if-unchanged" -> bucket.get(key)
          .thenCompose(read -> bucket.putIf(key, TWO, Condition.unchanged(read.context())));
      case "append" -> bucket.update(key, read -> Edit.put(read.text().orElseThrow() + "+"));
      case "append-to-1" -> bucket.update(key,
          read -> read.text().orElseThrow().equals("1") ? Edit.put("1+") : Edit.KEEP);
      case "add" -> bucket.withResolver(carts -> union(carts.stream())).update(key.split("=")[0], cart -> Edit.put(
          union(Stream.concat(cart.values().stream(), Stream.of(ByteString.copyFromUtf8(key.split("=")[1]))))));
      default -> bucket.execute(name, key);
    };
  }

  private static CompletableFuture<Receipt> write(String name, Bucket bucket, String[] words) {
    ByteString value = ByteString.copyFromUtf8(words[1]);
    ByteString context = ByteString.copyFrom(HexFormat.of().parseHex(words[2]));
    return switch (name) {
      case "write" -> bucket.put(words[0], value);
      case "write-over" -> bucket.put(words[0], value, context);
      case "write-if" -> bucket.putIf(words[0], value, Condition.unchanged(context));
      case "delete-over" -> bucket.delete(words[0], context);
      default -> bucket.touch(words[0], Duration.ofHours(1));
    };
  }

  private static ByteString union(Stream<ByteString> carts) {
    return ByteString.copyFromUtf8(carts.flatMap(cart -> Arrays.stream(cart.toStringUtf8().split(","))).distinct()
        .collect(Collectors.joining(",")));
  }

  private String close(Duration time) throws InterruptedException {
    client.close();
    long deadline = System.nanoTime() + time.toNanos();
    // Netty starts one more thread as its event loop ends, so the threads must be listed again.
    for (var left = newThreads(); !left.isEmpty() && deadline - System.nanoTime() > 0; left = newThreads()) {
      left.get(0).join(Math.max(Duration.ofNanos(deadline - System.nanoTime()).toMillis(), 1));
    }
    return newThreads().isEmpty() ? "ok" : newThreads().toString();
  }

  private List<Thread> newThreads() {
    return Thread.getAllStackTraces().keySet().stream().filter(thread -> !threadsBefore.contains(thread)).toList();
  }

  private static String bench(Bucket bucket, boolean puts, String prefix, Duration time) throws InterruptedException {
    ByteString value = ByteString.copyFrom(new byte[BENCH_VALUE_BYTES]);
    List<ByteString> keys = IntStream.range(0, BENCH_KEYS).mapToObj(at -> ByteString.copyFromUtf8(prefix + at))
        .toList();
    var bench = new Bench(keys, key -> puts ? bucket.put(key, value) : bucket.get(key),
        System.nanoTime() + time.toNanos(), new LongAdder(), new CountDownLatch(BENCH_CALLS));
    for (int lane = 0; lane < BENCH_CALLS; lane++) {
      bench.next();
    }
    bench.lanes.await();
    return bench.succeeded.toString();
  }

  private record Bench(List<ByteString> keys, Function<ByteString, CompletableFuture<?>> call, long end,
      LongAdder succeeded, CountDownLatch lanes) {
    void next() {
      if (System.nanoTime() - end >= 0) {
        lanes.countDown();
        return;
      }
      call.apply(keys.get(ThreadLocalRandom.current().nextInt(keys.size()))).whenComplete((result, error) -> {
        succeeded.add(error == null ? 1 : 0);
        next();
      });
    }
  }
}
