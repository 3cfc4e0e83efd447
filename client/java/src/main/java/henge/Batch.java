package henge;

import io.grpc.Status.Code;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Makes the same call for many keys, with a bounded number of calls in flight. */
final class Batch<K, T> {
  private static final int WINDOW_MAX = 256;
  /** Bounds the bytes in flight. More would only delay the client's other calls, such as the renewals of its locks. */
  private static final int BYTES_MAX = 32 << 20;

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
    this.window = Math.max(Math.min(BYTES_MAX / Math.max(valueBytesMax, 1), WINDOW_MAX), 1);
    Set<K> distinct = new LinkedHashSet<>(keys);
    this.unsent = distinct.iterator();
    this.call = call;
    // The calls end in any order. These placeholders keep the results in the order of the keys.
    distinct.forEach(key -> results.put(key, null));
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
