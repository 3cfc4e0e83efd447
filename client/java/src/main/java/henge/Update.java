package henge;

import com.google.protobuf.ByteString;
import henge.HengeException.NotApplied;
import henge.HengeException.OutcomeUnknown;
import henge.internal.Loop;
import henge.v1.Client.Op;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import io.grpc.Status.Code;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Reads, changes and writes a key. client/src/calls/update_plan.h explains the rules, which all SDKs share: the writers
 * of one key rely on these rules to agree on how to resolve concurrent versions. The steps run one after another, and
 * never on the I/O thread.
 */
final class Update {
  private static final double RIVAL_WAIT_S = 0.25;
  private static final double BYSTANDER_WAIT_S = 1;
  private static final double ROUND_PAUSE_S = 0.001;
  private static final double ROUND_PAUSE_MAX_S = 0.02;

  private final CompletableFuture<Receipt> result = new CompletableFuture<>();
  private final Call call;
  private final ByteString key;
  private final Function<Read, Edit> function;
  private final Resolver resolver;
  private final boolean strict;
  private boolean leased;
  /**
   * The write whose value each read looks for: an applied write that had concurrent versions, or a refused write that
   * may still show up.
   */
  private Request.Builder sought;
  /**
   * A refused write whose earlier attempt may have made a version. Later writes supersede it, so that it can't turn up
   * after the update has ended.
   */
  private Request.Builder superseded;
  private Receipt written;
  private ByteString lastContext = ByteString.EMPTY;
  /** The context of the concurrent versions for which this update waits, since their writers may still resolve them. */
  private ByteString awaited;
  private double settledBy;
  private double leftOutAfter;
  private double unseenAt;
  private double lastStepAt;
  private int rounds;

  Update(Call call, ByteString key, Function<Read, Edit> function) {
    this.call = call;
    this.key = key;
    this.function = function;
    resolver = call.options().resolver();
    strict = call.isStrict();
    leased = strict ? call.cluster().ring().reply.getLeases() : call.cluster().ring().reply.getReplacingWrites();
  }

  CompletableFuture<Receipt> read() {
    Request.Builder get = call.request(Op.OP_GET, key);
    then(call.send(sought == null ? get : get.setOpIdHigh(sought.getOpIdHigh()).setOpIdLow(sought.getOpIdLow())),
        (reply, error) -> {
          if (error == null) {
            onRead(Read.of(key, reply), reply.getOwn(), Loop.now());
          } else {
            onError(error);
          }
        });
    return result;
  }

  /**
   * Runs the step on a callback thread once the future is done. An exception of the step, such as one from the
   * application's function, ends the update.
   */
  private <T> void then(CompletableFuture<T> first, BiConsumer<T, Throwable> step) {
    first.handleAsync((value, error) -> call.calls().asPartOfCall(() -> {
      step.accept(value, Call.cause(error));
      return false;
    }), call.steps()).exceptionally(thrown -> result.completeExceptionally(outcomeOf(thrown)));
  }

  /**
   * Returns the error to report for an exception. The function may throw in a later round, after an earlier write of
   * the update may have been applied. The outcome is then unknown.
   */
  private Throwable outcomeOf(Throwable thrown) {
    Throwable cause = Call.cause(thrown);
    if (sought == null || cause instanceof OutcomeUnknown) {
      return cause;
    }
    return new OutcomeUnknown(Code.UNKNOWN, "the change may have been made: " + cause).initCause(cause);
  }

  private void again() {
    double pause = Math.random() * Math.min(++rounds * ROUND_PAUSE_S, ROUND_PAUSE_MAX_S);
    if (call.left() - pause < Attempts.ATTEMPT_MIN_S) {
      onError(new NotApplied(Code.DEADLINE_EXCEEDED, "other writers came between " + rounds
          + " times: give the update a longer timeout"));
    } else {
      then(call.cluster().loop.sleep(pause), (woken, error) -> read());
    }
  }

  /**
   * Decides what follows a read. {@code own} is the position, counted from 1, of this update's own value (see {@code
   * sought}) among the values read, or 0 if that value is absent.
   */
  private void onRead(Read read, int own, double now) {
    if (own == 0) {
      unseenAt = lastStepAt;
    } else if (written == null) {
      noteWritten(new Receipt(lastContext, 0, 0, read.facts(), true), unseenAt, now);
    }
    lastStepAt = now;
    int count = read.values().size();
    boolean replaced = written != null && resolver == null && own == 0;
    if (replaced && now >= leftOutAfter) {
      throw new OutcomeUnknown(Code.ABORTED,
          "others have replaced the concurrent versions of the key, maybe without the change: read the key");
    }
    boolean isNewest = resolver == null && own == 1 && leased && !strict;
    if (written != null && (replaced || isNewest || count < 2)) {
      // Return the read's context only if the key has just this update's value. Otherwise a later write with that
      // context would replace values that the caller has not seen.
      result.complete(new Receipt(own == 1 && count < 2 ? read.context() : written.context(), count, written.version(),
          written.facts(), true));
    } else if (count > 1 && resolver != null) {
      decide(read.resolvedBy(resolver), written != null);
    } else if (count > 1 && awaits(read, own, now)) {
      again();
    } else if (written == null) {
      decide(read, false);
    } else if (leased && own == 1) {
      decide(read.only(0), true);
    } else if (count > 2) {
      throw new OutcomeUnknown(Code.ABORTED, "the change is in one of " + count
          + " concurrent versions: read the key and write what replaces them, or give the bucket a resolver");
    } else {
      decide(read.only(2 - own), false);
    }
  }

  private boolean awaits(Read read, int own, double now) {
    if (written != null && (own != 1 || !leased)) {
      return own == 1 && now < settledBy;
    }
    if (!read.context().equals(awaited)) {
      awaited = read.context();
      settledBy = now + BYSTANDER_WAIT_S;
    }
    return strict && now < settledBy;
  }

  private void decide(Read read, boolean hasChange) {
    Edit edit = hasChange ? Edit.put(read.values().get(0)) : function.apply(read);
    if (edit == Edit.KEEP) {
      if (written == null && superseded != null) {
        throw new OutcomeUnknown(Code.ABORTED, "the function now leaves the key as it is, but no answer came to the "
            + "write of its earlier change, which may still turn up: read the key");
      }
      result.complete(written != null ? written
          : new Receipt(read.context(), read.values().size(), read.version(), read.facts(), false));
      return;
    }
    Request.Builder write;
    if (edit == Edit.DELETE) {
      write = call.request(Op.OP_DELETE, key);
    } else if (read.values().isEmpty() || (call.options().ttlMs() != null && !hasChange)) {
      write = call.expiring(Op.OP_PUT, key).setValue(edit.value);
    } else if (read.lastExpiryMs() == 0) {
      write = call.request(Op.OP_PUT, key).setValue(edit.value).setTtlMs(0);
    } else {
      write = call.request(Op.OP_PUT, key).setValue(edit.value).setExpiresAtMs(read.lastExpiryMs());
    }
    if (superseded != null) {
      write.setSupersedesHigh(superseded.getOpIdHigh()).setSupersedesLow(superseded.getOpIdLow());
    }
    var request = new KeyRequest(call, write.setContext(read.context()).setIfUnchanged(true), false);
    then(request.start(), (reply, error) -> onWritten(write, reply, error, request.count > 1, request.mayRedo));
  }

  private void noteWritten(Receipt receipt, double since, double now) {
    written = receipt;
    awaited = null;
    settledBy = now + RIVAL_WAIT_S;
    leftOutAfter = leased && !strict ? since : since + BYSTANDER_WAIT_S;
  }

  private void onWritten(Request.Builder write, Reply reply, Throwable error, boolean retried, boolean mayRedo) {
    double begun = lastStepAt;
    lastStepAt = Loop.now();
    lastContext = write.getContext();
    boolean isUnwritten = written == null && superseded == null;
    if (error == null) {
      leased = strict ? leased : reply.getFacts().getLeased();
      if (reply.getSiblings() <= (write.getOp() == Op.OP_PUT ? 1 : 0)) {
        result.complete(Receipt.of(reply));
        return;
      }
      sought = write;
      noteWritten(Receipt.of(reply), begun, lastStepAt);
    } else if (mayRedo && isUnwritten && error instanceof HengeException failed && failed.code() == Code.ABORTED) {
      // A write supersedes only one other, so a second refusal of this kind ends the update as unknown.
      superseded = write;
      sought = write;
      unseenAt = begun;
    } else if (Call.refusal(error) == Code.ABORTED) {
      // Nodes before release 0.7 call a retry "not applied" although an earlier attempt may have made a version.
      if (retried && isUnwritten) {
        sought = write;
        unseenAt = begun;
      }
    } else if (Call.refusal(error) != Code.OUT_OF_RANGE || write.getExpiresAtMs() == 0) {
      onError(error);
      return;
    }
    again();
  }

  private void onError(Throwable error) {
    if (written != null && resolver != null) {
      result.complete(written); // The change is stored, and the next reader merges the versions.
    } else if (sought != null && error instanceof NotApplied refused) {
      result.completeExceptionally(new OutcomeUnknown(refused.code(), "the change may have been made: "
          + refused.getMessage()));
    } else {
      result.completeExceptionally(error);
    }
  }
}
