package henge;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** How a client reaches its nodes. The files are read again for each connection, so that they can be replaced. */
record Settings(List<String> endpoints, boolean endpointsOnly, String cluster, double connectTimeout,
    double failoverTimeout, Path ca, Path certificate, Path key, String token, Path tokenFile) {
  private static final int MESSAGE_BYTES_MAX = 64 << 20;
  private static final int PING_S = 20;

  static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  Metadata metadata() throws IOException {
    var metadata = new Metadata();
    String word = tokenFile == null ? token : Files.readString(tokenFile);
    if (word != null) {
      if (!word.strip().matches("[!-~]{1,4096}")) {
        throw new IOException("a token is one word, as `henge access token` writes it");
      }
      metadata.put(header("authorization"), "Bearer " + word.strip());
    }
    return metadata;
  }

  ManagedChannel dial(String address, Loop loop) throws IOException {
    return NettyChannelBuilder.forTarget("dns:///" + address.replace("[", "%5B").replace("]", "%5D"), credentials())
        .eventLoopGroup(loop.io).channelType(NioSocketChannel.class).executor(loop::run).offloadExecutor(loop::callBack)
        .proxyDetector(target -> null).disableRetry().disableServiceConfigLookUp()
        .maxInboundMessageSize(MESSAGE_BYTES_MAX).keepAliveTime(PING_S, TimeUnit.SECONDS).build();
  }

  private ChannelCredentials credentials() throws IOException {
    if (ca == null) {
      return InsecureChannelCredentials.create();
    }
    var tls = TlsChannelCredentials.newBuilder().trustManager(ca.toFile());
    return (key == null ? tls : tls.keyManager(certificate.toFile(), key.toFile())).build();
  }
}
