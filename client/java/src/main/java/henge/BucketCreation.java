package henge;

import henge.bundled.Rpc;
import henge.internal.Failure;
import henge.internal.Failure.Cause;
import henge.internal.Health.Pace;
import henge.internal.Link;
import henge.v1.AdminOuterClass.ChangeBucketReply;
import henge.v1.AdminOuterClass.ChangeBucketRequest;
import henge.v1.AdminOuterClass.RingBucket;
import henge.v1.AdminOuterClass.RingRequest;
import io.grpc.Status.Code;

/** Creates a bucket, and then fetches the ring, so that the next call knows the bucket's kind. */
final class BucketCreation extends Attempts<Void> {
  private final ChangeBucketRequest request;
  private final boolean mayExist;

  BucketCreation(Call call, BucketSpec spec) {
    super(call, null, Pace.FIXED, call.cluster().singleTurns, 0);
    request = spec.request.toBuilder().setName(call.options().bucket()).build();
    mayExist = spec.mayExist;
  }

  @Override
  void ask(Link link) {
    link.singles.ask(Rpc.CHANGE_BUCKET, request, call.left(), reply -> onReply(link, reply), this::fail, single -> {
      if (mayExist) {
        single.giveUp();
      }
    });
  }

  private void fail(Failure failure) {
    doubt = failure.mayHaveRun() ? failure : doubt;
    retry(failure);
  }

  private void onReply(Link link, ChangeBucketReply reply) {
    Code code = Failure.code(reply.getCode());
    if (code == Code.OK) {
      fetchRing(link, () -> succeed(null));
    } else if (code == Code.ALREADY_EXISTS && mayExist) {
      doubt = null;
      fetchRing(link, this::compare);
    } else {
      // A change that has found no majority in time may still be decided.
      boolean mayFollow = Failure.isTransient(code) || code == Code.UNKNOWN;
      fail(new Failure(mayFollow ? Cause.FAILED : Cause.REFUSED, code, reply.getMessage()));
    }
  }

  private void fetchRing(Link link, Runnable then) {
    link.singles.ask(Rpc.GET_RING, RingRequest.getDefaultInstance(), call.left(), ring -> {
      cluster.install(ring);
      then.run();
    }, failure -> then.run(), single -> single.giveUp());
  }

  private void compare() {
    RingBucket there = call.bucket();
    if (there == null) {
      retry(Failure.refused(Code.UNAVAILABLE, "the bucket " + request.getName() + " exists, but its kind isn't known"));
    } else if (there.getKind().equals(request.getKind()) && there.getConflict().equals(request.getConflict())) {
      succeed(null);
    } else {
      giveUp(Failure.refused(Code.ALREADY_EXISTS, "the bucket " + request.getName() + " exists, but is "
          + there.getKind() + " with the conflict policy " + there.getConflict() + ": choose another name"));
    }
  }
}
