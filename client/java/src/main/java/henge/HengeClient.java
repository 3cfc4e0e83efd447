package henge;

import henge.HengeException.NotApplied;
import henge.internal.Cluster;
import henge.internal.Credentials.Source;
import henge.internal.Credentials.Sources;
import henge.internal.Failure;
import henge.internal.Settings;
import io.grpc.Status.Code;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The connections to one cluster. Make one for a process: threads may share it. */
public final class HengeClient implements AutoCloseable {
  private static final Pattern ENDPOINT = Pattern.compile("(\\[[\\w:.]+\\]|[\\w.-]+):([0-9]{1,5})");
  private static final Pattern BUCKET = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
  private static final int PORT_MAX = 65_535;
  private static final Duration CLOSE_GRACE = Duration.ofSeconds(5);

  private final Calls calls;
  private final double timeout;
  private final int quorum;
  private final boolean strict;

  private HengeClient(Cluster cluster, Builder builder) {
    calls = new Calls(cluster, builder.hook);
    timeout = builder.timeout;
    quorum = builder.quorum;
    strict = builder.strict;
  }

  /** Returns a builder. The endpoints are the client ports of any nodes, as host:port and separated by commas. */
  public static Builder builder(String endpoints) {
    List<String> addresses = Arrays.stream(endpoints.split(",", -1)).map(String::strip).distinct().toList();
    for (String address : addresses) {
      Matcher parts = ENDPOINT.matcher(address);
      int port = parts.matches() ? Integer.parseInt(parts.group(2)) : 0;
      if (port == 0 || port > PORT_MAX) {
        throw Checks.invalid("'" + address + "' is not an endpoint: write host:port, such as 127.0.0.1:7400");
      }
    }
    return new Builder(addresses);
  }

  /** Connects with the default settings. */
  public static HengeClient connect(String endpoints) {
    return builder(endpoints).connect();
  }

  /** Returns a handle for calls on the bucket with this name. Each cluster has the bucket "default". */
  public Bucket bucket(String name) {
    if (!BUCKET.matcher(name).matches()) {
      throw Checks.invalid("'" + name + "' can't name a bucket: give 1 to 64 letters, digits, '-', '_' and '.'");
    }
    return new Bucket(calls, new Options(name, timeout, quorum, strict, null, 0, null));
  }

  /** Returns the id of the cluster, which is empty until a node has told it. */
  public String clusterId() {
    return calls.cluster.ring().reply.getCluster();
  }

  /** Closes the client, and gives the calls in flight 5 s to end. See {@link #closeWithin}. */
  @Override
  public void close() {
    closeWithin(CLOSE_GRACE);
  }

  /**
   * Refuses new calls, and ends the watches and the waits for locks. Lets the other calls end within the grace. Then
   * tells the holders of locks that these are lost, releases the locks, and ends the connections and threads.
   */
  public void closeWithin(Duration grace) {
    calls.close(Checks.millis(grace, true, "the grace") / 1e3);
  }

  /** The settings of a client. */
  public static final class Builder {
    private final List<String> endpoints;
    private boolean endpointsOnly;
    private String clusterId = "";
    private double connectTimeout = 10;
    private double failoverTimeout = 0.5;
    private double timeout = 5;
    private int quorum;
    private boolean strict;
    private Source ca;
    private Source certificate;
    private Source key;
    private Source token;
    private Source tokenFile;
    private Source tokenSupplier;
    private Executor executor;
    private System.Logger logger;
    private Hook hook;

    private Builder(List<String> endpoints) {
      this.endpoints = endpoints;
    }

    /** Dials nothing but the endpoints, for nodes behind a load balancer or a tunnel. */
    public Builder endpointsOnly(boolean only) {
      endpointsOnly = only;
      return this;
    }

    /** Accepts only the cluster with this id. By default the client stays with the first cluster that answers. */
    public Builder clusterId(String id) {
      clusterId = Objects.requireNonNull(id, "id");
      return this;
    }

    /** Sets how long a node may take to accept a connection. The default is 10 s. */
    public Builder connectTimeout(Duration time) {
      connectTimeout = Checks.seconds(time, "connectTimeout");
      return this;
    }

    /** Sets how long a call waits for a silent node before it asks another one. The default is 0.5 s. */
    public Builder failoverTimeout(Duration time) {
      failoverTimeout = Checks.seconds(time, "failoverTimeout");
      return this;
    }

    /** Sets the timeout of calls that don't use {@link Bucket#withTimeout}. The default is 5 s. */
    public Builder timeout(Duration time) {
      timeout = Checks.seconds(time, "the timeout");
      return this;
    }

    /** Sets the quorum of calls that don't use {@link Bucket#withQuorum}. By default each bucket's quorum applies. */
    public Builder quorum(int replicas) {
      quorum = Options.quorum(replicas);
      return this;
    }

    /** Sets whether calls that don't use {@link Bucket#withStrict} are strict. */
    public Builder strict(boolean ownersOnly) {
      strict = ownersOnly;
      return this;
    }

    /** Speaks TLS, and trusts the authorities in this PEM file. */
    public Builder tls(Path authority) {
      ca = Source.ofFile("the authority's file", Objects.requireNonNull(authority, "authority"));
      return this;
    }

    /**
     * Speaks TLS with a client certificate. All three paths name PEM files. The certificate's file may have its chain,
     * and the key may be of PKCS#8, PKCS#1 or SEC1.
     */
    public Builder tls(Path authority, Path ownCertificate, Path ownKey) {
      certificate = Source.ofFile("the certificate's file", Objects.requireNonNull(ownCertificate, "ownCertificate"));
      key = Source.ofFile("the key's file", Objects.requireNonNull(ownKey, "ownKey"));
      return tls(authority);
    }

    /** Speaks TLS, and trusts the authorities in this PEM text. */
    public Builder tlsPem(String authority) {
      ca = given("the authority's PEM text", authority);
      return this;
    }

    /** Speaks TLS with a client certificate. The arguments are the texts that tls() would read from files. */
    public Builder tlsPem(String authority, String ownCertificate, String ownKey) {
      certificate = given("the certificate's PEM text", ownCertificate);
      key = given("the key's PEM text", ownKey);
      return tlsPem(authority);
    }

    public Builder token(String secret) {
      token = given("the token", secret);
      return this;
    }

    /** Reads the access token from this file, in place of {@link #token}. */
    public Builder tokenFile(Path file) {
      tokenFile = Source.ofFile("the token's file", Objects.requireNonNull(file, "file"));
      return this;
    }

    /**
     * Gets the access token from this function, in place of a file or a fixed one. The client asks for each new
     * connection, and when a node refuses a call. The function may block, and runs on one thread at a time. If it
     * throws or takes over a second, the client goes on with the last token.
     */
    public Builder tokenSupplier(Supplier<String> supplier) {
      tokenSupplier = new Source("the token from its supplier", supplier::get);
      return this;
    }

    /**
     * Runs the callbacks of futures, the functions of updates, resolvers and listeners on this executor. The client
     * never shuts it down. A task that the executor rejects runs on a thread of the client.
     */
    public Builder executor(Executor callbacks) {
      executor = Objects.requireNonNull(callbacks, "callbacks");
      return this;
    }

    /** Sets the logger for lost nodes, ended watches and lost locks. The default is the one named "henge". */
    public Builder logger(System.Logger lines) {
      logger = Objects.requireNonNull(lines, "lines");
      return this;
    }

    public Builder hook(Hook aroundCalls) {
      hook = Objects.requireNonNull(aroundCalls, "aroundCalls");
      return this;
    }

    /**
     * Returns a client at once, also while the cluster is down. It connects in the background, and each call waits for
     * a connection within its own timeout.
     */
    public HengeClient build() {
      Source anyToken = Stream.of(tokenSupplier, tokenFile, token).filter(Objects::nonNull).findFirst().orElse(null);
      var settings = new Settings(endpoints, endpointsOnly, clusterId, connectTimeout, failoverTimeout,
          new Sources(ca, certificate, key, anyToken), executor, logger == null ? System.getLogger("henge") : logger);
      try {
        return new HengeClient(new Cluster(settings), this);
      } catch (OutOfMemoryError refused) {
        throw (NotApplied) new NotApplied(Code.RESOURCE_EXHAUSTED, "the client can't start its threads: raise the "
            + "limit of threads or memory of this process (" + refused.getMessage() + ")").initCause(refused);
      } catch (LinkageError unfit) {
        throw (NotApplied) new NotApplied(Code.INTERNAL, Failure.ofBug(unfit).message()).initCause(unfit);
      }
    }

    /** Blocks until a node is connected. It throws {@link HengeException.NotApplied} once each endpoint has failed. */
    public HengeClient connect() {
      HengeClient client = build();
      Failure failure = client.calls.cluster.awaitFirstAnswers();
      if (failure != null) {
        client.closeWithin(Duration.ZERO);
        throw new NotApplied(failure.code(), failure.message());
      }
      return client;
    }

    private static Source given(String name, String text) {
      Objects.requireNonNull(text, name);
      return new Source(name, () -> text);
    }
  }
}
