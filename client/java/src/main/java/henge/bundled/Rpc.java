package henge.bundled;

import com.google.protobuf.MessageLite;
import henge.v1.AdminOuterClass.ChangeBucketReply;
import henge.v1.AdminOuterClass.ChangeBucketRequest;
import henge.v1.AdminOuterClass.RingReply;
import henge.v1.AdminOuterClass.RingRequest;
import henge.v1.Client.ClientFrame;
import henge.v1.Client.ExecuteReply;
import henge.v1.Client.ExecuteRequest;
import henge.v1.Client.RangeReply;
import henge.v1.Client.RangeRequest;
import henge.v1.Client.ScanPageReply;
import henge.v1.Client.ScanPageRequest;
import henge.v1.Client.ServerFrame;
import henge.v1.Client.WatchFrame;
import henge.v1.Client.WatchOrders;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.protobuf.lite.ProtoLiteUtils;

/** A method of a node. The generated stubs can't serve here, because they belong to the application's gRPC. */
public final class Rpc<Q extends MessageLite, R extends MessageLite> {
  public static final Rpc<ClientFrame, ServerFrame> SESSION = new Rpc<>("Kv/Session", MethodType.BIDI_STREAMING,
      ClientFrame.getDefaultInstance(), ServerFrame.getDefaultInstance());
  public static final Rpc<WatchOrders, WatchFrame> WATCH_MANY = new Rpc<>("Kv/WatchMany", MethodType.BIDI_STREAMING,
      WatchOrders.getDefaultInstance(), WatchFrame.getDefaultInstance());
  public static final Rpc<ExecuteRequest, ExecuteReply> EXECUTE = new Rpc<>("Kv/Execute", MethodType.UNARY,
      ExecuteRequest.getDefaultInstance(), ExecuteReply.getDefaultInstance());
  public static final Rpc<ScanPageRequest, ScanPageReply> SCAN = new Rpc<>("Kv/Scan", MethodType.UNARY,
      ScanPageRequest.getDefaultInstance(), ScanPageReply.getDefaultInstance());
  public static final Rpc<RangeRequest, RangeReply> RANGE = new Rpc<>("Kv/Range", MethodType.UNARY,
      RangeRequest.getDefaultInstance(), RangeReply.getDefaultInstance());
  public static final Rpc<RingRequest, RingReply> GET_RING = new Rpc<>("Admin/GetRing", MethodType.UNARY,
      RingRequest.getDefaultInstance(), RingReply.getDefaultInstance());
  public static final Rpc<ChangeBucketRequest, ChangeBucketReply> CHANGE_BUCKET = new Rpc<>("Admin/ChangeBucket",
      MethodType.UNARY, ChangeBucketRequest.getDefaultInstance(), ChangeBucketReply.getDefaultInstance());

  final MethodDescriptor<Q, R> method;

  private Rpc(String name, MethodType type, Q request, R reply) {
    method = MethodDescriptor.newBuilder(ProtoLiteUtils.marshaller(request), ProtoLiteUtils.marshaller(reply))
        .setFullMethodName("henge.v1." + name).setType(type).build();
  }
}
