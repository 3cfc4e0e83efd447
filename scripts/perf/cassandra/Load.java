import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.CqlSessionBuilder;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.Statement;
import com.datastax.oss.driver.api.core.metadata.NodeState;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * The load of `henge bench` on a cluster of Cassandra, by its official driver: the same keys, values and closed loops of
 * clients, and the same options and report, as far as scripts/measure/compare uses them.
 */
public final class Load {
  private static final int POOL_BYTES = 1 << 20;
  private static final int PREFILL_CLIENTS = 256;
  private static final int PREFILL_PASSES_MAX = 3;
  private static final int WARM_UP_CLIENTS = 64;
  private static final long LATENCY_NS_MAX = Duration.ofMinutes(1).toNanos();
  private static final Duration REQUEST_TIME = Duration.ofSeconds(10);
  private static final Duration START_TIME = Duration.ofMinutes(2);

  private final CqlSession session;
  private final PreparedStatement put;
  private final PreparedStatement get;
  private final byte[] pool;
  private final int valueSize;
  private final long keys;

  private Load(CqlSession session, long keys, int valueSize) {
    this.session = session;
    this.keys = keys;
    this.valueSize = valueSize;
    pool = new byte[POOL_BYTES + valueSize];
    new Random(1).nextBytes(pool);
    put = session.prepare("INSERT INTO bench.kv (key, value) VALUES (?, ?)");
    get = session.prepare("SELECT value FROM bench.kv WHERE key = ?");
  }

  /** The requests of one phase. Used by all of the driver's threads. */
  private static final class Phase {
    final ConcurrentHistogram latencies = new ConcurrentHistogram(LATENCY_NS_MAX, 3);
    final AtomicLong misses = new AtomicLong();
    final Queue<Long> failed = new ConcurrentLinkedQueue<>(); // the keys' indexes
    final AtomicReference<String> firstError = new AtomicReference<>("");
    double seconds;
  }

  private static String keyName(long index) {
    return String.format(Locale.ROOT, "bench:%012d", index);
  }

  private Statement<?> putOf(long index, Random random) {
    return put.bind(keyName(index), ByteBuffer.wrap(pool, random.nextInt(POOL_BYTES), valueSize).slice());
  }

  /** One logical client: its next request starts when the last one has ended. */
  private final class Client {
    private final Phase phase;
    private final Random random;
    private final boolean reads;
    private final LongSupplier next; // the key's index, or -1 at the end
    private final CountDownLatch ended;

    Client(Phase phase, long seed, boolean reads, LongSupplier next, CountDownLatch ended) {
      this.phase = phase;
      this.random = new Random(seed);
      this.reads = reads;
      this.next = next;
      this.ended = ended;
    }

    void go() {
      final long index = next.getAsLong();
      if (index < 0) {
        ended.countDown();
        return;
      }
      final long begun = System.nanoTime();
      session.executeAsync(reads ? get.bind(keyName(index)) : putOf(index, random)).whenComplete((rows, error) -> {
        note(index, begun, rows, error);
        go();
      });
    }

    private void note(long index, long begun, AsyncResultSet rows, Throwable error) {
      if (error != null) {
        phase.failed.add(index);
        phase.firstError.compareAndSet("", error.toString());
        return;
      }
      phase.latencies.recordValue(Math.min(LATENCY_NS_MAX, System.nanoTime() - begun));
      if (reads && rows.one() == null) phase.misses.incrementAndGet();
    }
  }

  private Phase run(int clients, boolean reads, LongSupplier next) throws InterruptedException {
    final Phase phase = new Phase();
    final CountDownLatch ended = new CountDownLatch(clients);
    final long begun = System.nanoTime();
    for (int i = 0; i < clients; ++i) new Client(phase, begun + i, reads, next, ended).go();
    ended.await();
    phase.seconds = (System.nanoTime() - begun) / 1e9;
    return phase;
  }

  private Phase runFor(double seconds, int clients, boolean reads) throws InterruptedException {
    final long end = System.nanoTime() + (long) (seconds * 1e9);
    return run(clients, reads, () -> System.nanoTime() >= end ? -1
        : java.util.concurrent.ThreadLocalRandom.current().nextLong(keys));
  }

  /** Writes each key. Until Java has compiled the nodes, some writes may take too long; another pass repeats them. */
  private void prefill() throws InterruptedException {
    Queue<Long> missing = LongStream.range(0, keys).boxed().collect(Collectors.toCollection(ConcurrentLinkedQueue::new));
    for (int pass = 1; !missing.isEmpty(); ++pass) {
      final Queue<Long> left = missing;
      final Phase phase = run(PREFILL_CLIENTS, false, () -> {
        final Long index = left.poll();
        return index == null ? -1 : index;
      });
      missing = phase.failed;
      if (!missing.isEmpty() && pass == PREFILL_PASSES_MAX) {
        throw new IllegalStateException("prefill: " + phase.firstError);
      }
    }
  }

  private static double cpuSeconds(long pid) {
    return ProcessHandle.of(pid).flatMap(process -> process.info().totalCpuDuration()).orElseThrow().toNanos() / 1e9;
  }

  private static long residentBytes(long pid) throws java.io.IOException {
    final String line = Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
        .filter(text -> text.startsWith("VmRSS:")).findFirst().orElseThrow();
    return Long.parseLong(line.replaceAll("\\D", "")) * 1024;
  }

  private static String json(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replaceAll("\\p{Cntrl}", " ") + '"';
  }

  private static String report(Phase phase) {
    final Histogram latencies = phase.latencies;
    final String percentiles = Arrays.stream(new double[] {50, 99, 99.9})
        .mapToObj(p -> String.format(Locale.ROOT, "\"p%s\": %.1f", p == 99.9 ? "99.9" : (int) p,
            latencies.getValueAtPercentile(p) / 1e3))
        .collect(Collectors.joining(", "));
    return String.format(Locale.ROOT, "{\"ops\": %d, \"ops_per_s\": %.1f, \"latency_us\": {%s, \"max\": %.1f}, "
        + "\"misses\": %d, \"errors\": %d, \"first_error\": %s}", latencies.getTotalCount(),
        latencies.getTotalCount() / phase.seconds, percentiles, latencies.getMaxValue() / 1e3, phase.misses.get(),
        phase.failed.size(), json(phase.firstError.get()));
  }

  private String stage(int clients, boolean reads, double warmUp, double seconds, List<Long> watched)
      throws InterruptedException, java.io.IOException {
    runFor(warmUp, clients, reads);
    final long self = ProcessHandle.current().pid();
    final double selfBefore = cpuSeconds(self);
    final double watchedBefore = watched.stream().mapToDouble(Load::cpuSeconds).sum();
    final Phase phase = runFor(seconds, clients, reads);
    final double operations = Math.max(1, phase.latencies.getTotalCount());
    final double selfUs = (cpuSeconds(self) - selfBefore) * 1e6 / operations;
    final double watchedUs = (watched.stream().mapToDouble(Load::cpuSeconds).sum() - watchedBefore) * 1e6 / operations;
    final List<String> processes = new ArrayList<>();
    for (final long pid : watched) processes.add("{\"resident_bytes\": " + residentBytes(pid) + "}");
    return String.format(Locale.ROOT, "{\"clients\": %d, \"put\": %s, \"get\": %s, \"client_cpu_us_per_op\": %.2f, "
        + "\"watched_cpu_us_per_op\": %.2f, \"watched\": [%s], \"notes\": {}}", clients, reads ? "null" : report(phase),
        reads ? report(phase) : "null", selfUs, watchedUs, String.join(", ", processes));
  }

  private static CqlSession connect(List<String> endpoints) throws InterruptedException {
    final CqlSessionBuilder builder = CqlSession.builder().withLocalDatacenter("datacenter1").withConfigLoader(
        DriverConfigLoader.programmaticBuilder()
            .withString(DefaultDriverOption.REQUEST_CONSISTENCY, "QUORUM")
            .withDuration(DefaultDriverOption.REQUEST_TIMEOUT, REQUEST_TIME)
            .withDuration(DefaultDriverOption.CONNECTION_INIT_QUERY_TIMEOUT, REQUEST_TIME)
            .build());
    for (final String endpoint : endpoints) {
      final int colon = endpoint.lastIndexOf(':');
      builder.addContactPoint(
          new InetSocketAddress(endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1))));
    }
    final CqlSession session = builder.build();
    final long end = System.nanoTime() + START_TIME.toNanos();
    while (session.getMetadata().getNodes().values().stream().filter(node -> node.getState() == NodeState.UP).count()
        < endpoints.size()) {
      if (System.nanoTime() > end) throw new IllegalStateException("the nodes did not find each other");
      Thread.sleep(100);
    }
    return session;
  }

  private static void makeTable(CqlSession session, int replicas) {
    session.execute("CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': "
        + replicas + "}");
    session.execute("CREATE TABLE bench.kv (key text PRIMARY KEY, value blob)");
  }

  public static void main(String[] arguments) throws Exception {
    final Map<String, String> options = new HashMap<>();
    for (int i = 0; i + 1 < arguments.length; i += 2) options.put(arguments[i], arguments[i + 1]);
    final List<String> endpoints = List.of(options.get("--endpoints").split(","));
    final List<Long> watched = Arrays.stream(options.get("--watch-pid").split(",")).map(Long::valueOf).toList();
    final double compileTime = Double.parseDouble(options.get("--compile-time"));
    final double warmUp = Double.parseDouble(options.get("--warm-up"));
    final double seconds = Double.parseDouble(options.get("--seconds"));
    final List<String> stages = new ArrayList<>();
    try (CqlSession session = connect(endpoints)) {
      makeTable(session, Math.min(3, endpoints.size()));
      final Load load = new Load(session, Long.parseLong(options.get("--keys")),
          Integer.parseInt(options.get("--value-size")));
      load.prefill();
      // The virtual machines compile what they run often, and are slow until then.
      for (final boolean reads : new boolean[] {false, true}) load.runFor(compileTime / 2, WARM_UP_CLIENTS, reads);
      for (final String share : options.get("--read-share").split(",")) {
        for (final String clients : options.get("--clients").split(",")) {
          stages.add(load.stage(Integer.parseInt(clients), share.equals("1"), warmUp, seconds, watched));
        }
      }
    }
    System.out.println("{\"target\": \"cassandra\", \"stages\": [" + String.join(",\n", stages) + "]}");
  }
}
