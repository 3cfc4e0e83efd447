import henge.Codec;
import henge.HengeClient;
import henge.v1.AdminGrpc;
import henge.v1.AdminOuterClass.RingReply;
import henge.v1.Client.ClientFrame;
import henge.v1.Client.Reply;
import henge.v1.Client.ServerFrame;
import henge.v1.KvGrpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.net.InetSocketAddress;

/** Makes a few calls to a server of its own, so that the JVM can archive their classes before any node runs. */
public final class Rehearsal {
  private Rehearsal() {}

  public static void main(String[] arguments) throws Exception {
    RingReply ring = RingReply.newBuilder().setCluster("rehearsal").setVersion(1).build();
    Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
        .addService(ServerServiceDefinition.builder(AdminGrpc.SERVICE_NAME)
            .addMethod(AdminGrpc.getGetRingMethod(), ServerCalls.asyncUnaryCall((request, replies) -> {
              replies.onNext(ring);
              replies.onCompleted();
            })).build())
        .addService(ServerServiceDefinition.builder(KvGrpc.SERVICE_NAME)
            .addMethod(KvGrpc.getSessionMethod(), Rehearsal::session).build())
        .build().start();
    try (var client = HengeClient.connect("127.0.0.1:" + server.getPort())) {
      client.bucket("default").put("key", "value").join();
      client.bucket("default").get("key").join();
      Codec.json(Object.class).encode("result");
    } finally {
      server.shutdownNow();
    }
  }

  private static ServerCall.Listener<ClientFrame> session(ServerCall<ClientFrame, ServerFrame> call, Metadata headers) {
    headers.put(Metadata.Key.of("henge-time-us", Metadata.ASCII_STRING_MARSHALLER), "1");
    call.sendHeaders(headers);
    call.request(Integer.MAX_VALUE);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(ClientFrame frame) {
        frame.getRequestsList().forEach(request -> call.sendMessage(ServerFrame.newBuilder()
            .addReplies(Reply.newBuilder().setId(request.getId())).build()));
      }
    };
  }
}
