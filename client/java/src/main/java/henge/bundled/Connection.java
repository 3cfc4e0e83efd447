package henge.bundled;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;

/** A gRPC channel to one address. Its listeners run on the I/O thread, and never within a method of this class. */
public final class Connection {
  /** A node bounds the results in a reply to 512 MiB. The rest is for their framing. */
  private static final int REPLY_BYTES_MAX = 576 << 20;
  private static final int PING_S = 20;

  private final ManagedChannel channel;

  /** The status of a call. The description and the cause may be null. */
  public record Ending(int code, String description, Throwable cause) {}

  /** Hears what a node sends in one call. */
  public interface Listener<R> {
    /** Gets a function that returns the header of a name, or null. */
    default void onHeaders(UnaryOperator<String> headers) {}

    void onMessage(R message);

    /** Tells that the stream has room for more messages. */
    default void onReady() {}

    void onEnd(Ending ending);
  }

  /** The client's side of one call. */
  public static final class Stream<Q> {
    private final ClientCall<Q, ?> call;

    private Stream(ClientCall<Q, ?> call) {
      this.call = call;
    }

    public boolean isReady() {
      return call.isReady();
    }

    public void send(Q message) {
      call.sendMessage(message);
    }

    /** Tells the node that no further message follows. */
    public void finish() {
      call.halfClose();
    }

    public void cancel() {
      call.cancel("the client has stopped waiting", null);
    }
  }

  /**
   * Prepares the channel, which connects with its first call.
   *
   * @param trust null for a connection without TLS
   * @param key null for one without a client certificate
   * @param blocking where the host's name is looked up
   */
  @SuppressWarnings("deprecation") // The successor of nameResolverFactory() is a registry for the whole process.
  public Connection(Host host, TrustManager trust, KeyManager key, IoThread io, Executor blocking) {
    channel = NettyChannelBuilder.forTarget(Host.TARGET, credentials(trust, key))
        .nameResolverFactory(host.resolvers(blocking))
        .eventLoopGroup(io.loop).channelType(NioSocketChannel.class).executor(io::run).offloadExecutor(blocking)
        .disableRetry().disableServiceConfigLookUp()
        .maxInboundMessageSize(REPLY_BYTES_MAX).keepAliveTime(PING_S, TimeUnit.SECONDS).build();
  }

  private static ChannelCredentials credentials(TrustManager trust, KeyManager key) {
    if (trust == null) {
      return InsecureChannelCredentials.create();
    }
    var tls = TlsChannelCredentials.newBuilder().trustManager(trust);
    return (key == null ? tls : tls.keyManager(key)).build();
  }

  /** Begins a call without a deadline. */
  public <Q extends MessageLite, R extends MessageLite> Stream<Q> start(Rpc<Q, R> rpc, Map<String, String> headers,
      Listener<R> listener) {
    var metadata = new Metadata();
    headers.forEach((name, value) -> metadata.put(header(name), value));
    ClientCall<Q, R> call = channel.newCall(rpc.method, CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<R>() {
      @Override
      public void onHeaders(Metadata received) {
        listener.onHeaders(name -> received.get(header(name)));
      }

      @Override
      public void onMessage(R message) {
        listener.onMessage(message);
      }

      @Override
      public void onReady() {
        listener.onReady();
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        listener.onEnd(new Ending(status.getCode().value(), status.getDescription(), status.getCause()));
      }
    }, metadata);
    call.request(Integer.MAX_VALUE);
    return new Stream<>(call);
  }

  /** Makes a call with one request. Exactly one of the two consumers runs. */
  public <Q extends MessageLite, R extends MessageLite> Stream<Q> ask(Rpc<Q, R> rpc, Map<String, String> headers,
      Q request, Consumer<R> onReply, Consumer<Ending> onFailure) {
    Stream<Q> stream = start(rpc, headers, new Listener<R>() {
      private R reply;

      @Override
      public void onMessage(R message) {
        reply = message;
      }

      @Override
      public void onEnd(Ending ending) {
        if (reply != null) {
          onReply.accept(reply);
        } else {
          onFailure.accept(ending);
        }
      }
    });
    stream.send(request);
    stream.finish();
    return stream;
  }

  private static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /** Ends all calls, and closes the socket. */
  public void close() {
    channel.shutdownNow();
  }

  public void awaitClosed(long nanoseconds) throws InterruptedException {
    channel.awaitTermination(nanoseconds, TimeUnit.NANOSECONDS);
  }
}
