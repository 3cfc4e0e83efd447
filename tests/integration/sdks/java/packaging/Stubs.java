import henge.v1.AdminGrpc;
import henge.v1.AdminOuterClass.RingRequest;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;

/** Uses the stubs in the SDK's jar beside the SDK, with the gRPC that is on the class path. */
public final class Stubs {
  private Stubs() {}

  public static void main(String[] arguments) {
    ManagedChannel channel = ManagedChannelBuilder.forTarget(arguments[0]).usePlaintext().build();
    var ring = AdminGrpc.newBlockingStub(channel).getRing(RingRequest.getDefaultInstance());
    System.out.println("nodes: " + ring.getNodesCount());
    channel.shutdownNow();
    Hello.main(arguments);
  }
}
