package henge;

import com.google.protobuf.ByteString;
import henge.HengeException.NotApplied;
import henge.v1.AdminOuterClass.RingBucket;
import henge.v1.Client.Op;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import io.grpc.Status.Code;
import java.util.concurrent.CompletableFuture;

/** A put or a delete that replaces whatever the key holds, or what a context covers. */
final class Writes {
  /**
   * The context that covers no version. Before cluster version 0.7 a node returns an empty one instead, with which a
   * put of another SDK would replace all values.
   */
  static final ByteString COVERS_NOTHING = ByteString.copyFrom(new byte[1]);
  private static final double REREAD_PAUSE_MAX_S = 0.025;

  private Writes() {}

  static boolean coversNothing(ByteString context) {
    return context.isEmpty() || context.equals(COVERS_NOTHING);
  }

  static CompletableFuture<Reply> replace(Call call, Request.Builder write) {
    return call.whenStarted(() -> replaceByKind(call, write));
  }

  private static CompletableFuture<Reply> replaceByKind(Call call, Request.Builder write) {
    RingBucket bucket = call.bucket();
    if (bucket != null && !bucket.getKind().equals("versioned")) {
      return set(call, write);
    }
    boolean nodesReplace = call.cluster().ring().reply.getReplacingWrites();
    return nodesReplace ? call.send(write.setReplace(true)) : readFirst(call, write);
  }

  /**
   * Replaces the values that the context covers. A bucket without siblings refuses the write if the key holds something
   * else, since it would overwrite a value that the caller has not seen.
   */
  static CompletableFuture<Reply> over(Call call, Request.Builder write, ByteString context) {
    // Nodes before release 0.7 don't know the context that covers nothing. They also ignore keeps_unseen, and compare
    // the context in a typed bucket only with if_unchanged.
    return call.whenStarted(() -> {
      if (!coversNothing(context)) {
        RingBucket bucket = call.bucket();
        write.setContext(context).setIfUnchanged(bucket != null && bucket.getKind().equals("typed"));
      }
      return call.send(write.setKeepsUnseen(true));
    });
  }

  /** Writes to a linearizable or typed bucket. Sends no context, which would turn the write into a compare-and-set. */
  private static CompletableFuture<Reply> set(Call call, Request.Builder write) {
    return call.send(write.getOp() == Op.OP_PUT ? write.setOp(Op.OP_SET) : write);
  }

  /** Reads the key, and replaces the values that the read has found. Clusters before version 0.6 need this. */
  private static CompletableFuture<Reply> readFirst(Call call, Request.Builder write) {
    boolean puts = write.getOp() == Op.OP_PUT;
    return read(call, write, !call.isStrict() && call.options().quorum() == 1).thenCompose(seen -> {
      if (seen.getFacts().getLinearizable() || seen.getFacts().getTyped()) {
        return set(call, write);
      }
      if (seen.getFacts().getWithoutOwner() && !puts) {
        throw new NotApplied(Code.UNAVAILABLE,
            "no owner of the key answers, and their values would come back after a delete: try again");
      }
      return call.send(write.clone().setContext(seen.getContext())).exceptionallyCompose(error -> {
        // Since the read, other writers may have added so many concurrent versions that the key takes no more.
        boolean again = puts && Call.refusal(error) == Code.FAILED_PRECONDITION && call.left() > 2 * REREAD_PAUSE_MAX_S;
        return !again ? CompletableFuture.failedFuture(error)
            : call.cluster().loop.sleep(Math.random() * REREAD_PAUSE_MAX_S)
                .thenCompose(woken -> readFirst(call, write));
      });
    });
  }

  /**
   * Reads the key before a write: with the bucket's quorum first, and then with a quorum of 1 if {@code oneMayFollow}.
   * If the key is unreachable and the write is a sloppy (not strict) put, returns an empty reply, so that the put goes
   * on without a causal context.
   */
  private static CompletableFuture<Reply> read(Call call, Request.Builder write, boolean oneMayFollow) {
    boolean mayBeBlind = write.getOp() == Op.OP_PUT && !call.isStrict();
    Request.Builder get = call.request(Op.OP_GET, write.getKey());
    if (oneMayFollow || call.isStrict() || call.options().quorum() != 1) {
      get.clearQuorum();
    }
    double time = oneMayFollow ? Math.min(call.left() / 2, call.cluster().settings.failoverTimeout())
        : call.left() / (mayBeBlind ? 2 : 1);
    return new KeyRequest(call.within(time), get, mayBeBlind).start().exceptionallyCompose(error -> {
      Code code = Call.refusal(error);
      if ((code != Code.UNAVAILABLE && code != Code.DEADLINE_EXCEEDED) || !(oneMayFollow || mayBeBlind)) {
        return CompletableFuture.failedFuture(error);
      }
      return oneMayFollow ? read(call, write, false) : CompletableFuture.completedFuture(Reply.getDefaultInstance());
    });
  }
}
