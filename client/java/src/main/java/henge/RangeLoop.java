package henge;

import com.google.protobuf.ByteString;
import henge.HengeException.NotApplied;
import henge.HengeException.OutcomeUnknown;
import henge.v1.Client.Facts;
import henge.v1.Client.Op;
import henge.v1.Client.RangeBounds;
import henge.v1.Client.RangeRequest;
import henge.v1.Client.Reply;
import java.util.concurrent.CompletableFuture;

/** Counts or deletes the keys of a range, in steps that each have the whole timeout. It is good for one call. */
final class RangeLoop {
  private final CompletableFuture<Range.Count> result = new CompletableFuture<>();
  private final RangeRequest range;
  private final boolean hasEnd;
  private final boolean deletes;
  private volatile Range.Count progress;
  /** Whether a step has deleted keys, or may have done so in an attempt whose reply was lost. */
  private boolean changed;

  RangeLoop(Range range, Operation operation) {
    this.range = range.request;
    hasEnd = range.hasEnd;
    deletes = operation == Operation.DELETE_RANGE;
    progress = new Range.Count(0, this.range.getCursor(), Facts.getDefaultInstance());
  }

  CompletableFuture<Range.Count> start(Bucket bucket) {
    return bucket.run(deletes ? Operation.DELETE_RANGE : Operation.COUNT_RANGE, call -> {
      try {
        check(call);
      } catch (HengeException unfit) {
        throw withProgress(unfit);
      }
      step(call);
      return result;
    });
  }

  HengeException withProgress(HengeException error) {
    return error.after(progress);
  }

  private void check(Call call) {
    if (range.getLimit() > 0 || range.getReverse()) {
      throw Checks.invalid("a count or a delete of a range takes no limit() and no reversed(): use between()");
    }
    if (hasEnd && range.getEnd().isEmpty()) {
      throw Checks.invalid("the end is empty, which would select all keys from the start on: give a whole key, or use "
          + "startingAt()");
    }
    Checks.bounds(range.getPrefix(), range.getStart(), range.getEnd(), range.getCursor());
    if (deletes) {
      call.refuseSites("a delete of a range");
    }
  }

  private void step(Call call) {
    var bounds = RangeBounds.newBuilder().setStart(range.getStart()).setEnd(range.getEnd())
        .setCursor(progress.cursor());
    var step = new KeyRequest(call.within(call.options().timeout()),
        call.request(deletes ? Op.OP_DELETE_RANGE : Op.OP_COUNT_RANGE, range.getPrefix()).setRange(bounds), false);
    // The callback is in place before the request starts, so a quick reply can't make the steps recurse.
    step.result.whenComplete((reply, error) -> {
      if (error != null) {
        fail((HengeException) error);
      } else {
        changed |= deletes && (reply.getNumber() > 0 || step.doubt != null);
        advance(call, reply);
      }
    });
    step.start();
  }

  private void advance(Call call, Reply reply) {
    progress = new Range.Count(progress.count() + reply.getNumber(),
        reply.getDone() ? ByteString.EMPTY : reply.getCursor(),
        progress.facts().getPartial() ? progress.facts() : reply.getFacts());
    if (reply.getDone()) {
      result.complete(progress);
    } else if (call.calls().isClosing()) {
      // The close would break off a further step, whose keys could then not be counted.
      fail(Calls.closed());
    } else {
      step(call);
    }
  }

  private void fail(HengeException error) {
    result.completeExceptionally(withProgress(changed && error instanceof NotApplied
        ? new OutcomeUnknown(error.code(), "a part of the range may be deleted, so go on from the cursor of "
            + "progress(): " + error.getMessage()) : error));
  }
}
