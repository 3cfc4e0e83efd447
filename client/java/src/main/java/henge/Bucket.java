package henge;

import static henge.Checks.utf8;

import com.google.protobuf.ByteString;
import henge.v1.Client.CommandValue;
import henge.v1.Client.Facts;
import henge.v1.Client.Op;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The calls on the keys of one bucket. A Bucket is immutable and cheap to copy, so a setting for one call can be
 * chained: {@code bucket.withQuorum(3).get("k")}. Strings are encoded as UTF-8. A future fails with a {@link
 * HengeException}. Cancelling a future ends the retries, and leaves the outcome of a write unknown.
 */
public final class Bucket {
  private static final int OTHER_SITES_MAX = 4;

  private final Cluster cluster;
  private final Options of;

  Bucket(Cluster cluster, Options options) {
    this.cluster = cluster;
    this.of = options;
  }

  /** Returns a view with this timeout. It bounds a call with all its retries, one page, or one key of a batch. */
  public Bucket withTimeout(Duration timeout) {
    return with(Checks.seconds(timeout, "the timeout"), of.quorum(), of.strict(), of.ttlMs(), of.sites());
  }

  /** Returns a view whose calls need this many replicas to take part. */
  public Bucket withQuorum(int quorum) {
    return with(of.timeout(), Options.quorum(quorum), of.strict(), of.ttlMs(), of.sites());
  }

  /** Returns a view in which, if {@code strict}, only the owners of a key count towards the quorum. */
  public Bucket withStrict(boolean strict) {
    return with(of.timeout(), of.quorum(), strict, of.ttlMs(), of.sites());
  }

  /** Returns a view whose written values last this long, instead of the bucket's TTL. Zero means forever. */
  public Bucket withTtl(Duration ttl) {
    return with(of.timeout(), of.quorum(), of.strict(), Checks.millis(ttl, true, "the TTL"), of.sites());
  }

  /**
   * Returns a view whose writes wait for this many other sites. If the timeout comes first, a write still succeeds with
   * fewer sites, so check the number in {@link Receipt#facts}.
   */
  public Bucket withSites(int sites) {
    Checks.between(sites, 0, OTHER_SITES_MAX, "the number of sites");
    return with(of.timeout(), of.quorum(), of.strict(), of.ttlMs(), sites);
  }

  /** Returns a view whose gets and updates merge concurrent values with this resolver. */
  public Bucket withResolver(Resolver resolver) {
    return new Bucket(cluster, new Options(of.bucket(), of.timeout(), of.quorum(), of.strict(), of.ttlMs(), of.sites(),
        resolver));
  }

  private Bucket with(double timeout, int quorum, boolean strict, Long ttlMs, int sites) {
    return new Bucket(cluster, new Options(of.bucket(), timeout, quorum, strict, ttlMs, sites, of.resolver()));
  }

  /** Reads a key. The result for an absent key has no values, but it has a causal context for a later write. */
  public CompletableFuture<Read> get(ByteString key) {
    return run(call -> {
      var read = call.send(call.request(Op.OP_GET, key)).thenApply(reply -> Read.of(key, reply));
      return of.resolver() == null ? read
          : read.thenApplyAsync(found -> found.resolvedBy(of.resolver()), cluster.loop::callBack);
    });
  }

  public CompletableFuture<Read> get(String key) {
    return get(utf8(key));
  }

  /** Replaces whatever the key holds. */
  public CompletableFuture<Receipt> put(ByteString key, ByteString value) {
    return write(call -> Writes.replace(call, call.expiring(Op.OP_PUT, key).setValue(value)));
  }

  public CompletableFuture<Receipt> put(String key, ByteString value) {
    return put(utf8(key), value);
  }

  public CompletableFuture<Receipt> put(String key, String value) {
    return put(utf8(key), utf8(value));
  }

  /**
   * Replaces only the values that the causal context covers: those that the read which returned the context has seen.
   * An empty context replaces nothing, so the value becomes a sibling. Linearizable and typed buckets keep no siblings:
   * there the put fails with {@link HengeException.ConditionFailed} if the key holds anything else.
   */
  public CompletableFuture<Receipt> put(ByteString key, ByteString value, ByteString context) {
    return write(call -> Writes.over(call, call.expiring(Op.OP_PUT, key).setValue(value), context));
  }

  public CompletableFuture<Receipt> put(String key, ByteString value, ByteString context) {
    return put(utf8(key), value, context);
  }

  /** Writes only if the condition holds, and otherwise fails with {@link HengeException.ConditionFailed}. */
  public CompletableFuture<Receipt> putIf(ByteString key, ByteString value, Condition condition) {
    Op op = condition.fields.getIfUnchanged() ? Op.OP_PUT : Op.OP_SET;
    return write(call -> call.send(conditional(call.expiring(op, key).setValue(value), condition)));
  }

  public CompletableFuture<Receipt> putIf(String key, ByteString value, Condition condition) {
    return putIf(utf8(key), value, condition);
  }

  /** Deletes whatever the key holds. */
  public CompletableFuture<Receipt> delete(ByteString key) {
    return write(call -> Writes.replace(call, call.request(Op.OP_DELETE, key)));
  }

  public CompletableFuture<Receipt> delete(String key) {
    return delete(utf8(key));
  }

  /**
   * Deletes only the values that the causal context covers: those that the read which returned the context has seen.
   */
  public CompletableFuture<Receipt> delete(ByteString key, ByteString context) {
    return write(call -> Writes.over(call, call.request(Op.OP_DELETE, key), covering(context)));
  }

  public CompletableFuture<Receipt> delete(String key, ByteString context) {
    return delete(utf8(key), context);
  }

  /** Deletes only if the condition holds, and otherwise fails with {@link HengeException.ConditionFailed}. */
  public CompletableFuture<Receipt> deleteIf(ByteString key, Condition condition) {
    Op op = condition.fields.getIfUnchanged() ? Op.OP_DELETE : Op.OP_DELETE_IF;
    return write(call -> call.send(conditional(call.request(op, key), condition)));
  }

  public CompletableFuture<Receipt> deleteIf(String key, Condition condition) {
    return deleteIf(utf8(key), condition);
  }

  /**
   * Reads the key, and writes what the function returns for it. If somebody else writes in between, the update starts
   * again, so the function may run several times. The value keeps its expiry, unless {@link #withTtl} gives another.
   */
  public CompletableFuture<Receipt> update(ByteString key, Function<Read, Edit> function) {
    return run(call -> new Update(call, key, function).read());
  }

  public CompletableFuture<Receipt> update(String key, Function<Read, Edit> function) {
    return update(utf8(key), function);
  }

  /**
   * Makes the key's values expire {@code ttl} from now, or never if it is zero. Fails with NOT_FOUND if the key has no
   * value.
   */
  public CompletableFuture<Receipt> touch(ByteString key, Duration ttl) {
    return write(call -> call.send(ttl.isZero() ? call.request(Op.OP_PERSIST, key)
        : call.request(Op.OP_TOUCH, key).setTtlMs(Checks.millis(ttl, true, "the TTL"))));
  }

  public CompletableFuture<Receipt> touch(String key, Duration ttl) {
    return touch(utf8(key), ttl);
  }

  /** Adds to a counter in a linearizable or typed bucket, and returns the sum. Only a new counter gets the TTL. */
  public CompletableFuture<Long> increment(ByteString key, long delta) {
    return run(call -> {
      call.refuseSites("an increment");
      return call.send(call.expiring(Op.OP_INCREMENT, key).setDelta(delta)).thenApply(Reply::getNumber);
    });
  }

  public CompletableFuture<Long> increment(String key, long delta) {
    return increment(utf8(key), delta);
  }

  /**
   * Makes a call for each key, 256 at a time. The first failure ends the batch with {@link HengeException.BatchFailed}.
   */
  public <K, T> CompletableFuture<Map<K, T>> batch(Collection<K> keys, Function<K, CompletableFuture<T>> call) {
    keys.forEach(key -> Objects.requireNonNull(key, "key"));
    return new Batch<>(cluster.loop, keys, 0, call).start();
  }

  public CompletableFuture<Map<String, Read>> getMany(Collection<String> keys) {
    return batch(keys, this::get);
  }

  public CompletableFuture<Map<String, Receipt>> putMany(Map<String, ByteString> items) {
    Map<String, ByteString> values = Map.copyOf(items);
    int bytesMax = values.values().stream().mapToInt(ByteString::size).max().orElse(0);
    return new Batch<>(cluster.loop, items.keySet(), bytesMax, key -> put(key, values.get(key))).start();
  }

  public CompletableFuture<Map<String, Receipt>> deleteMany(Collection<String> keys) {
    return batch(keys, this::delete);
  }

  public CompletableFuture<Page> page(Scan scan) {
    return run(call -> new Pages(call, scan).start());
  }

  public CompletableFuture<Page> page(Range range) {
    return run(call -> new Pages(call, range).start());
  }

  /** Returns the keys of a scan. The stream blocks while it fetches a page, and throws if a page fails. */
  public Stream<Read> scan(Scan scan) {
    return items(scan.request.getCursor(), cursor -> Call.await(page(scan.after(cursor))));
  }

  /** Returns the keys of a range. The stream blocks while it fetches a page, and throws if a page fails. */
  public Stream<Read> range(Range range) {
    return range(range, facts -> {});
  }

  /**
   * Returns the keys of a range, and reports the pages that fewer than R owners have answered. Such a page may lack
   * keys, and show deleted keys or older values.
   *
   * @param onPartial gets the facts of such a page before its keys come, and also if it has none
   */
  public Stream<Read> range(Range range, Consumer<Facts> onPartial) {
    var missing = new AtomicInteger(range.request.getLimit());
    return items(range.request.getCursor(), cursor -> {
      Page page = Call.await(page((missing.get() > 0 ? range.limit(missing.get()) : range).after(cursor)));
      if (page.facts().getPartial()) {
        onPartial.accept(page.facts());
      }
      boolean full = missing.get() > 0 && missing.addAndGet(-page.items().size()) <= 0;
      return new Page(page.items(), page.cursor(), page.done() || full);
    });
  }

  /**
   * Takes a lock in a linearizable bucket. Fails with {@link HengeException.ConditionFailed} if another client still
   * holds the lock when the wait is over.
   *
   * @param value what gets and watches of the key show, such as the winner of an election
   * @param ttl how long the lock outlives a holder that has died
   */
  public CompletableFuture<Lock> lock(ByteString key, ByteString value, Duration ttl, Duration wait) {
    return run(call -> Lock.acquire(call, key, value, Checks.seconds(ttl, "the TTL"),
        Checks.millis(wait, true, "the wait") / 1e3));
  }

  public CompletableFuture<Lock> lock(String key, Duration ttl, Duration wait) {
    return lock(utf8(key), ByteString.EMPTY, ttl, wait);
  }

  /**
   * Watches a key. The future completes once the watch has begun. If the key has a value, the listener has received
   * that value by then.
   */
  public CompletableFuture<Watch> watch(ByteString key, Consumer<Watch.Change> listener) {
    return run(call -> new Watch(call, key, false, listener).open());
  }

  public CompletableFuture<Watch> watch(String key, Consumer<Watch.Change> listener) {
    return watch(utf8(key), listener);
  }

  /** Watches all keys that begin with the prefix. See {@link #watch}. */
  public CompletableFuture<Watch> watchPrefix(ByteString prefix, Consumer<Watch.Change> listener) {
    return run(call -> new Watch(call, prefix, true, listener).open());
  }

  public CompletableFuture<Watch> watchPrefix(String prefix, Consumer<Watch.Change> listener) {
    return watchPrefix(utf8(prefix), listener);
  }

  /** Runs one Redis command that doesn't block. Use a Redis client for blocking commands or transactions. */
  public CompletableFuture<CommandValue> execute(String... words) {
    return run(call -> new Command(call, Arrays.stream(words).map(Checks::utf8).toList()).start());
  }

  private <T> CompletableFuture<T> run(Function<Call, CompletableFuture<T>> body) {
    return Call.run(cluster, of, body);
  }

  private CompletableFuture<Receipt> write(Function<Call, CompletableFuture<Reply>> body) {
    return run(call -> body.apply(call).thenApply(Receipt::of));
  }

  private static Request.Builder conditional(Request.Builder write, Condition condition) {
    write.mergeFrom(condition.fields);
    return write.getIfUnchanged() ? write.setContext(covering(write.getContext())) : write;
  }

  /** Returns the context, or rejects it if it covers nothing. Without a context, a node would delete all values. */
  private static ByteString covering(ByteString context) {
    if (Writes.coversNothing(context)) {
      throw Checks.invalid("this context covers no value: read the key, and pass that context");
    }
    return context;
  }

  private static Stream<Read> items(ByteString cursor, Function<ByteString, Page> fetch) {
    return Stream.iterate(new Page(List.of(), cursor, false), Objects::nonNull,
        page -> page.done() ? null : fetch.apply(page.cursor())).flatMap(page -> page.items().stream());
  }
}
