package henge;

import com.google.protobuf.ByteString;
import henge.bundled.Rpc;
import henge.internal.Failure;
import henge.internal.Failure.Cause;
import henge.internal.Health.Pace;
import henge.internal.Link;
import henge.internal.Loop;
import henge.internal.Singles.Single;
import henge.v1.Client.Facts;
import henge.v1.Client.RangeRequest;
import henge.v1.Client.ScanEntry;
import henge.v1.Client.ScanPageRequest;
import io.grpc.Status.Code;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The request for one page of a scan or a range. Both only read, so the request may be repeated at the next node after
 * any failure.
 */
final class Pages extends Attempts<Page> {
  private final ScanPageRequest.Builder scan;
  private final RangeRequest.Builder range;

  Pages(Call call, Scan wanted) {
    super(call, null, Pace.FIXED, call.cluster().singleTurns, Checks.size(wanted.request));
    range = null;
    scan = wanted.request.toBuilder().setBucket(call.options().bucket()).setStrict(call.options().strict());
    if (call.options().quorum() > 0) {
      scan.setQuorum(call.options().quorum());
    }
  }

  Pages(Call call, Range wanted) {
    super(call, wanted.request.getPrefix(), Pace.READ, call.cluster().singleTurns, Checks.size(wanted.request));
    scan = null;
    range = wanted.request.toBuilder().setBucket(call.options().bucket()).setMode(call.options().mode());
    if (call.options().quorum() > 0) {
      range.setQuorum(call.options().quorum());
    }
  }

  static Stream<Read> stream(Scan scan, Function<Scan, Page> fetch) {
    return items(scan.request.getCursor(), cursor -> fetch.apply(scan.after(cursor)));
  }

  static Stream<Read> stream(Range range, Function<Range, Page> fetch, Consumer<Facts> onPartial) {
    var missing = new AtomicInteger(range.request.getLimit());
    return items(range.request.getCursor(), cursor -> {
      Page page = fetch.apply((missing.get() > 0 ? range.limit(missing.get()) : range).after(cursor));
      if (page.facts().getPartial()) {
        onPartial.accept(page.facts());
      }
      boolean full = missing.get() > 0 && missing.addAndGet(-page.items().size()) <= 0;
      return new Page(page.items(), page.cursor(), page.done() || full);
    });
  }

  private static Stream<Read> items(ByteString cursor, Function<ByteString, Page> fetch) {
    return Stream.iterate(new Page(List.of(), cursor, false), Objects::nonNull,
        page -> page.done() ? null : fetch.apply(page.cursor())).flatMap(page -> page.items().stream());
  }

  @Override
  void ask(Link link) {
    boolean others = cluster.hasOther(link);
    double sent = Loop.now();
    // When its timeout ends, the node returns a partial page. So a short timeout loses no work.
    double time = !others ? call.left()
        : Math.min(call.left(), stretched(link.health.patience(2 * cluster.settings.failoverTimeout())));
    Consumer<Failure> onFailure = failure -> {
      if (failure.cause() == Cause.SILENT) {
        link.health.noteSilence(time);
      }
      retry(failure.code() == Code.UNIMPLEMENTED ? tooOld("ranges") : failure);
    };
    Consumer<Single> onStranded = single -> {
      if (Loop.now() - sent >= stretched(cluster.settings.failoverTimeout())) {
        single.giveUp();
      }
    };
    if (scan != null) {
      link.singles.ask(Rpc.SCAN, scan.setAsksOthers(others).setBudgetUs(budgetUs(time)).build(), time, page -> {
        if (page.getCode() == 0 && scan.getParts() > 1 && page.getParts() != scan.getParts()) {
          giveUp(tooOld("parallel scans"));
        } else if (isServed(link, page.getCode(), page.getMessage())) {
          take(page.getEntriesList(), page.getNowMs(), Facts.getDefaultInstance(), page.getCursor(), page.getDone());
        }
      }, onFailure, onStranded);
      return;
    }
    link.singles.ask(Rpc.RANGE, range.setAsksOthers(others).setBudgetUs(budgetUs(time)).build(), time, page -> {
      link.noteVersion(page.getFacts().getStateVersion());
      if (isServed(link, page.getCode(), page.getMessage())) {
        link.health.latency(pace).noteAnswer(Loop.now() - sent, Loop.now());
        take(page.getEntriesList(), page.getNowMs(), page.getFacts(), page.getCursor(), page.getDone());
      }
    }, onFailure, onStranded);
  }

  private static Failure tooOld(String feature) {
    return Failure.refused(Code.UNIMPLEMENTED, "a node is of a release without " + feature + ": upgrade to 0.6");
  }

  private boolean isServed(Link link, int code, String message) {
    link.health.noteServed();
    if (code != 0) {
      retry(Failure.refused(call.codeWithoutVersion(Failure.code(code), count), message));
    }
    return code == 0;
  }

  private void take(List<ScanEntry> entries, long nowMs, Facts facts, ByteString cursor, boolean done) {
    boolean keysOnly = range != null && range.getKeysOnly();
    succeed(new Page(entries.stream().map(one -> keysOnly ? Read.ofKeyOnly(one.getKey(), facts)
        : new Read(one.getKey(), one.getValuesList(), one.getContext(), one.getVersion(), one.getExpiresAtMsList(),
            nowMs, one.getType(), facts)).toList(), cursor, done, facts));
  }
}
