package henge;

import com.google.protobuf.ByteString;
import henge.internal.Failure;
import henge.internal.Ring;
import henge.v1.AdminOuterClass.RingBucket;
import henge.v1.Client.Item;
import henge.v1.Client.Op;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import io.grpc.Status.Code;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Makes the same call for many keys, with a bounded number of calls in flight, or gets them in one request. */
final class Batch<K, T> {
  private static final int WINDOW_MAX = 256;
  /** Bounds the bytes in flight. More would only delay the client's other calls, such as the renewals of its locks. */
  private static final int BYTES_MAX = 32 << 20;
  private static final int AT_ONCE_MAX = 1000;
  /** With these codes a node says that it can't read the keys at one instant, though it may read each by itself. */
  private static final Set<Code> NOT_AT_ONCE =
      EnumSet.of(Code.INVALID_ARGUMENT, Code.NOT_FOUND, Code.FAILED_PRECONDITION, Code.UNIMPLEMENTED);

  private final CompletableFuture<Map<K, T>> future = new CompletableFuture<>();
  private final Map<K, T> results = new LinkedHashMap<>();
  private final Map<K, Throwable> failures = new LinkedHashMap<>();
  private final Call whole;
  private final int window;
  private final Iterator<K> unsent;
  private final Function<K, CompletableFuture<T>> call;
  private int inFlight;

  Batch(Call whole, Collection<K> keys, int valueBytesMax, Function<K, CompletableFuture<T>> call) {
    this.whole = whole;
    this.window = Math.clamp(BYTES_MAX / Math.max(valueBytesMax, 1), 1, WINDOW_MAX);
    Set<K> distinct = new LinkedHashSet<>(keys);
    this.unsent = distinct.iterator();
    this.call = call;
    // The calls end in any order. These placeholders keep the results in the order of the keys.
    distinct.forEach(key -> results.put(key, null));
  }

  /** Returns whether a node may be able to read the keys at one instant. In an unknown bucket it is worth a try. */
  static boolean mayGetAtOnce(Call call, List<String> keys) {
    RingBucket bucket = call.bucket();
    if (keys.size() < 2 || keys.size() > AT_ONCE_MAX || (bucket != null && !bucket.getKind().equals("typed"))) {
      return false;
    }
    boolean anyTags = bucket == null || bucket.hasHome();
    ByteString tag = Ring.tag(Checks.utf8(keys.get(0)));
    return keys.stream().map(Checks::utf8).allMatch(key -> Checks.isKey(key) && (anyTags || Ring.tag(key).equals(tag)));
  }

  /** Reads the keys at one instant, or with {@code oneByOne} if the node can't. */
  static CompletableFuture<Map<String, Read>> getAtOnce(Call call, List<String> keys,
      Supplier<CompletableFuture<Map<String, Read>>> oneByOne) {
    List<String> distinct = keys.stream().distinct().toList();
    Request.Builder request = call.request(Op.OP_GET_MANY, Checks.utf8(keys.get(0)));
    distinct.forEach(key -> request.addItems(Item.newBuilder().setKey(Checks.utf8(key))));
    return call.send(request).handle((reply, error) -> NOT_AT_ONCE.contains(Call.refusal(error)) ? oneByOne.get()
        : CompletableFuture.completedFuture(readsOf(distinct, reply, error))).thenCompose(Function.identity());
  }

  private static Map<String, Read> readsOf(List<String> keys, Reply reply, Throwable error) {
    var reads = new LinkedHashMap<String, Read>();
    var failures = new LinkedHashMap<String, Throwable>();
    for (int at = 0; at < keys.size(); at++) {
      String key = keys.get(at);
      Reply one = error == null ? reply.getResults(at) : null;
      if (one == null) {
        failures.put(key, error);
      } else if (KeyRequest.isRead(one)) {
        reads.put(key, Read.of(Checks.utf8(key), one));
      } else {
        failures.put(key, new HengeException.NotApplied(Failure.code(one.getCode()), one.getMessage()));
      }
    }
    if (!failures.isEmpty()) {
      throw new HengeException.BatchFailed(failures.values().iterator().next(), reads, failures);
    }
    return Collections.unmodifiableMap(reads);
  }

  CompletableFuture<Map<K, T>> start() {
    advance(null, null, null);
    return future;
  }

  private void advance(K ended, T result, Throwable error) {
    synchronized (this) {
      if (error != null) {
        failures.put(ended, Call.cause(error));
      } else if (ended != null) {
        results.put(ended, result);
      }
      inFlight -= ended == null ? 0 : 1;
      // Nothing more is sent after a failure, because each further group of calls might wait for a whole timeout.
      while (inFlight < window && unsent.hasNext() && failures.isEmpty() && !whole.future().isDone()) {
        K key = unsent.next();
        inFlight++;
        CompletableFuture.completedFuture(key).thenCompose(one -> whole.calls().asPartOfCall(() -> call.apply(one)))
            .whenComplete((value, failure) -> whole.steps().execute(() -> advance(key, value, failure)));
      }
      if (inFlight > 0) {
        return;
      }
    }
    if (failures.isEmpty() && unsent.hasNext()) {
      future.completeExceptionally(new CancellationException("the batch was cancelled"));
      return;
    }
    if (failures.isEmpty()) {
      future.complete(Collections.unmodifiableMap(results));
      return;
    }
    var skipped = new HengeException.NotApplied(Code.CANCELLED, "not sent, because another key has failed");
    unsent.forEachRemaining(key -> failures.put(key, skipped));
    results.keySet().removeAll(failures.keySet());
    Throwable first = failures.values().iterator().next();
    future.completeExceptionally(new HengeException.BatchFailed(first, results, failures));
  }
}
