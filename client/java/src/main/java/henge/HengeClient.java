package henge;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The connections to one cluster. Make one for a process: threads may share it. */
public final class HengeClient implements AutoCloseable {
  private static final Pattern ENDPOINT = Pattern.compile("(\\[[\\w:.]+\\]|[\\w.-]+):([0-9]{1,5})");
  private static final Pattern BUCKET = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
  private static final int PORT_MAX = 65_535;

  private final Cluster cluster;
  private final double timeout;
  private final int quorum;
  private final boolean strict;

  private HengeClient(Cluster cluster, Builder builder) {
    this.cluster = cluster;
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
    return new Bucket(cluster, new Options(name, timeout, quorum, strict, null, 0, null));
  }

  public String clusterId() {
    return cluster.ring.reply.getCluster();
  }

  /** Fails the calls in flight, and ends the connections and threads. Locks that are still held expire by their TTL. */
  @Override
  public void close() {
    cluster.close();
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
    private Path ca;
    private Path certificate;
    private Path key;
    private String token;
    private Path tokenFile;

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

    /** Speaks TLS, and trusts the authority in this PEM file. */
    public Builder tls(Path authority) {
      ca = Objects.requireNonNull(authority, "authority");
      return this;
    }

    /** Speaks TLS with a client certificate. All three paths name PEM files, as {@code henge pki} makes them. */
    public Builder tls(Path authority, Path ownCertificate, Path ownKey) {
      certificate = Objects.requireNonNull(ownCertificate, "ownCertificate");
      key = Objects.requireNonNull(ownKey, "ownKey");
      return tls(authority);
    }

    public Builder token(String secret) {
      token = Objects.requireNonNull(secret, "secret");
      return this;
    }

    /** Reads the access token from this file, in place of {@link #token}. */
    public Builder tokenFile(Path file) {
      tokenFile = Objects.requireNonNull(file, "file");
      return this;
    }

    /** Blocks until a node is connected. It throws {@link HengeException.NotApplied} once each endpoint has failed. */
    public HengeClient connect() {
      var cluster = new Cluster(new Settings(endpoints, endpointsOnly, clusterId, connectTimeout, failoverTimeout, ca,
          certificate, key, token, tokenFile));
      try {
        Call.await(cluster.connect());
      } catch (HengeException error) {
        cluster.close();
        throw error;
      }
      return new HengeClient(cluster, this);
    }
  }
}
