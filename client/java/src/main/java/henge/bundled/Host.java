package henge.bundled;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * What a connection dials. gRPC's own resolver takes only the host names that java.net.URI does, and so refuses
 * ordinary ones such as shop_henge.
 *
 * @param turn which of the host's addresses to try first, so that a further dial doesn't meet the same silent node
 */
public record Host(String name, int port, int turn) {
  private static final String SCHEME = "henge";
  static final String TARGET = SCHEME + ":///node";

  /** Parses host:port, with an IPv6 address in brackets. */
  public static Host of(String address, int turn) {
    int colon = address.lastIndexOf(':');
    String name = address.substring(0, Math.max(colon, 0)).replace("[", "").replace("]", "");
    return new Host(name, Integer.parseInt(address.substring(colon + 1)), turn);
  }

  /** Returns the name as a certificate has it: without the dot that may end a full name. */
  public String certifiedName() {
    return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
  }

  private String authority() {
    String host = name.contains(":") ? "[" + name + "]" : certifiedName();
    // If URI can't tell the host from the port, gRPC gives TLS the whole authority as the host's name.
    return URI.create("//" + host).getHost() == null ? host : host + ":" + port;
  }

  NameResolver.Factory resolvers(Executor blocking) {
    return new NameResolver.Factory() {
      @Override
      public NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
        return new LookUp(Host.this, blocking);
      }

      @Override
      public String getDefaultScheme() {
        return SCHEME;
      }
    };
  }

  /** Looks the name up once. After a failure the client makes a new connection, and with it a new look-up. */
  private static final class LookUp extends NameResolver {
    private final Host host;
    private final Executor blocking;

    LookUp(Host host, Executor blocking) {
      this.host = host;
      this.blocking = blocking;
    }

    @Override
    public String getServiceAuthority() {
      return host.authority();
    }

    @Override
    public void start(Listener2 listener) {
      blocking.execute(() -> {
        try {
          listener.onResult(ResolutionResult.newBuilder().setAddressesOrError(StatusOr.fromValue(addresses())).build());
        } catch (UnknownHostException error) {
          listener.onError(Status.UNAVAILABLE.withCause(error));
        }
      });
    }

    private List<EquivalentAddressGroup> addresses() throws UnknownHostException {
      var found = new ArrayList<EquivalentAddressGroup>();
      for (InetAddress address : InetAddress.getAllByName(host.name)) {
        found.add(new EquivalentAddressGroup(new InetSocketAddress(address, host.port)));
      }
      Collections.rotate(found, -host.turn);
      return found;
    }

    @Override
    public void shutdown() {}
  }
}
