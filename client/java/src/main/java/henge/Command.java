package henge;

import com.google.protobuf.ByteString;
import henge.bundled.Rpc;
import henge.internal.Failure;
import henge.internal.Failure.Cause;
import henge.internal.Health.Pace;
import henge.internal.Link;
import henge.internal.Singles.Single;
import henge.v1.Client.CommandValue;
import henge.v1.Client.ExecuteReply;
import henge.v1.Client.ExecuteRequest;
import henge.v1.Client.Outcome;
import io.grpc.Status.Code;
import java.util.List;

/**
 * One Redis command. A command has no operation id by which a node could detect a duplicate. So after a lost reply the
 * next attempt is marked as a retry. A node runs a retry only if the command is a read.
 */
final class Command extends Attempts<CommandValue> {
  private final ExecuteRequest.Builder request;
  /** Whether a second node is being asked, or has said that the command writes. */
  private boolean hasAskedOther;

  private Command(Call call, ByteString key, ExecuteRequest request) {
    super(call, key, Pace.FIXED, call.cluster().singleTurns, Checks.size(request));
    this.request = request.toBuilder();
  }

  /**
   * Routes the command by its first argument. Most commands name their key there, and a wrong guess only makes the node
   * forward the command.
   */
  static Command of(Call call, List<ByteString> words) {
    call.refuseSites("a Redis command");
    String bucket = call.options().bucket();
    return new Command(call, words.size() > 1 ? words.get(1) : null, ExecuteRequest.newBuilder().setBucket(bucket)
        .addCommands(ExecuteRequest.Command.newBuilder().addAllWords(words)).build());
  }

  /** A command stays at a silent node, because only that node can tell the result of a write. */
  @Override
  void ask(Link link) {
    double time = call.left();
    request.setRetry(doubt != null).setBudgetUs(budgetUs(time));
    link.singles.ask(Rpc.EXECUTE, request.build(), time, reply -> onReply(link, reply), failure -> {
      if (result.isDone()) {
        return;
      }
      if (failure.cause() == Cause.SILENT) {
        link.health.noteSilence(Math.min(time, cluster.settings.failoverTimeout()));
      }
      doubt = failure.mayHaveRun() ? failure : doubt;
      retry(failure);
    }, stranded -> askOther(link, stranded));
  }

  /** Sends a retry beside the attempt at a silent node. Only a read gets a result in that way. */
  private void askOther(Link silent, Single stranded) {
    Link other = hasAskedOther || call.future().isDone() ? null : cluster.choose(owners, tried, pace, spread);
    if (other == null || other == silent) {
      return;
    }
    hasAskedOther = true;
    double time = Math.max(call.left(), 0);
    ExecuteRequest retry = request.clone().setRetry(true).setBudgetUs(budgetUs(time)).build();
    other.singles.ask(Rpc.EXECUTE, retry, time, reply -> {
      Code code = Failure.code(reply.getCode());
      hasAskedOther = !Failure.isTransient(code);
      if (code == Code.OK) {
        onReply(other, reply);
        stranded.giveUp();
      }
    }, failure -> hasAskedOther = false, Single::giveUp);
  }

  private void onReply(Link link, ExecuteReply reply) {
    link.health.noteServed();
    link.noteVersion(reply.getStateVersion());
    Code code = Failure.code(reply.getCode());
    if (code == Code.OK && reply.getResults(0).getKind() == CommandValue.Kind.KIND_ERROR) {
      result.completeExceptionally(new HengeException.CommandFailed(reply.getResults(0).getText().toStringUtf8()));
    } else if (code == Code.OK) {
      succeed(reply.getResults(0));
    } else if (reply.getOutcome() != Outcome.OUTCOME_NOT_APPLIED) {
      result.completeExceptionally(new HengeException.OutcomeUnknown(code, reply.getMessage()));
    } else if (code == Code.ABORTED && doubt != null) {
      giveUp(doubt);
    } else {
      retry(Failure.refused(cluster.codeOfRefusal(code, reply.getStateVersion()), reply.getMessage()));
    }
  }
}
