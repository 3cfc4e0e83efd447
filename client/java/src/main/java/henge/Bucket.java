package henge;

import static com.google.protobuf.ByteString.copyFrom;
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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The calls on the keys of one bucket. A Bucket is immutable and cheap to copy, so a setting for one call can be
 * chained: {@code bucket.withQuorum(3).get("k")}. Strings are encoded as UTF-8, and arrays are copied. A future fails
 * with a {@link HengeException}. Cancelling a future ends the retries, and leaves the outcome of a write unknown.
 */
public final class Bucket {
  private static final int OTHER_SITES_MAX = 4;

  private final Calls calls;
  private final Options of;

  Bucket(Calls calls, Options options) {
    this.calls = calls;
    this.of = options;
  }

  /**
   * Returns a view with this timeout. It bounds a call with all its retries, one page, one key of a batch, or one step
   * of a count or a delete of a range.
   */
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
    return new Bucket(calls, new Options(of.bucket(), of.timeout(), of.quorum(), of.strict(), of.ttlMs(), of.sites(),
        resolver));
  }

  private Bucket with(double timeout, int quorum, boolean strict, Long ttlMs, int sites) {
    return new Bucket(calls, new Options(of.bucket(), timeout, quorum, strict, ttlMs, sites, of.resolver()));
  }

  /** Returns a view whose values have a type of the program. */
  public <T> BucketOf<T> as(Codec<T> codec) {
    return new BucketOf<>(this, codec);
  }

  /** Returns the same calls, with the same settings, in a form that blocks. */
  public BlockingBucket blocking() {
    return new BlockingBucket(this);
  }

  /**
   * Creates this bucket in the cluster, which needs the role admin. Fails with ALREADY_EXISTS if there is one of this
   * name, unless the spec has {@link BucketSpec#ifAbsent}.
   */
  public CompletableFuture<Bucket> create(BucketSpec spec) {
    return run(Operation.CREATE_BUCKET, call -> new BucketCreation(call, spec).start().thenApply(none -> this));
  }

  /** Reads a key. The result for an absent key has no values, but it has a causal context for a later write. */
  public CompletableFuture<Read> get(ByteString key) {
    return of.resolver() == null ? run(Operation.GET, call -> fetch(call, key)) : read(key, Function.identity());
  }

  public CompletableFuture<Read> get(String key) {
    return get(utf8(key));
  }

  public CompletableFuture<Read> get(byte[] key) {
    return get(copyFrom(key));
  }

  /** Replaces whatever the key holds. */
  public CompletableFuture<Receipt> put(ByteString key, ByteString value) {
    return write(Operation.PUT, call -> Writes.replace(call, call.expiring(Op.OP_PUT, key).setValue(value)));
  }

  public CompletableFuture<Receipt> put(String key, ByteString value) {
    return put(utf8(key), value);
  }

  public CompletableFuture<Receipt> put(String key, String value) {
    return put(utf8(key), utf8(value));
  }

  public CompletableFuture<Receipt> put(String key, byte[] value) {
    return put(utf8(key), copyFrom(value));
  }

  public CompletableFuture<Receipt> put(byte[] key, byte[] value) {
    return put(copyFrom(key), copyFrom(value));
  }

  /**
   * Replaces only the values that the causal context covers: those that the read which returned the context has seen.
   * An empty context replaces nothing, so the value becomes a sibling. Linearizable and typed buckets keep no siblings:
   * there the put fails with {@link HengeException.ConditionFailed} if the key holds anything else.
   */
  public CompletableFuture<Receipt> put(ByteString key, ByteString value, ByteString context) {
    return write(Operation.PUT, call -> Writes.over(call, call.expiring(Op.OP_PUT, key).setValue(value), context));
  }

  public CompletableFuture<Receipt> put(String key, ByteString value, ByteString context) {
    return put(utf8(key), value, context);
  }

  public CompletableFuture<Receipt> put(String key, byte[] value, ByteString context) {
    return put(utf8(key), copyFrom(value), context);
  }

  /** Writes only if the condition holds, and otherwise fails with {@link HengeException.ConditionFailed}. */
  public CompletableFuture<Receipt> putIf(ByteString key, ByteString value, Condition condition) {
    Op op = condition.fields.getIfUnchanged() ? Op.OP_PUT : Op.OP_SET;
    return write(Operation.PUT_IF, call -> call.send(conditional(call.expiring(op, key).setValue(value), condition)));
  }

  public CompletableFuture<Receipt> putIf(String key, ByteString value, Condition condition) {
    return putIf(utf8(key), value, condition);
  }

  public CompletableFuture<Receipt> putIf(String key, byte[] value, Condition condition) {
    return putIf(utf8(key), copyFrom(value), condition);
  }

  /** Deletes whatever the key holds. */
  public CompletableFuture<Receipt> delete(ByteString key) {
    return write(Operation.DELETE, call -> Writes.replace(call, call.request(Op.OP_DELETE, key)));
  }

  public CompletableFuture<Receipt> delete(String key) {
    return delete(utf8(key));
  }

  public CompletableFuture<Receipt> delete(byte[] key) {
    return delete(copyFrom(key));
  }

  /**
   * Deletes only the values that the causal context covers: those that the read which returned the context has seen.
   */
  public CompletableFuture<Receipt> delete(ByteString key, ByteString context) {
    return write(Operation.DELETE, call -> Writes.over(call, call.request(Op.OP_DELETE, key), covering(context)));
  }

  public CompletableFuture<Receipt> delete(String key, ByteString context) {
    return delete(utf8(key), context);
  }

  /** Deletes only if the condition holds, and otherwise fails with {@link HengeException.ConditionFailed}. */
  public CompletableFuture<Receipt> deleteIf(ByteString key, Condition condition) {
    Op op = condition.fields.getIfUnchanged() ? Op.OP_DELETE : Op.OP_DELETE_IF;
    return write(Operation.DELETE_IF, call -> call.send(conditional(call.request(op, key), condition)));
  }

  public CompletableFuture<Receipt> deleteIf(String key, Condition condition) {
    return deleteIf(utf8(key), condition);
  }

  /**
   * Reads the key, and writes what the function returns for it. If somebody else writes in between, the update starts
   * again, so the function may run several times. The value keeps its expiry, unless {@link #withTtl} gives another.
   */
  public CompletableFuture<Receipt> update(ByteString key, Function<Read, Edit> function) {
    return run(Operation.UPDATE, call -> call.whenStarted(() -> new Update(call, key, function).read()));
  }

  public CompletableFuture<Receipt> update(String key, Function<Read, Edit> function) {
    return update(utf8(key), function);
  }

  public CompletableFuture<Receipt> update(byte[] key, Function<Read, Edit> function) {
    return update(copyFrom(key), function);
  }

  /**
   * Makes the key's values expire {@code ttl} from now, or never if it is zero. Fails with NOT_FOUND if the key has no
   * value.
   */
  public CompletableFuture<Receipt> touch(ByteString key, Duration ttl) {
    if (ttl.isZero()) {
      return write(Operation.PERSIST, call -> call.send(call.request(Op.OP_PERSIST, key)));
    }
    return write(Operation.TOUCH, call -> call.send(call.request(Op.OP_TOUCH, key)
        .setTtlMs(Checks.millis(ttl, true, "the TTL"))));
  }

  public CompletableFuture<Receipt> touch(String key, Duration ttl) {
    return touch(utf8(key), ttl);
  }

  /** Adds to a counter in a linearizable or typed bucket, and returns the sum. Only a new counter gets the TTL. */
  public CompletableFuture<Long> increment(ByteString key, long delta) {
    return run(Operation.INCREMENT, call -> {
      call.refuseSites("an increment");
      return call.send(call.expiring(Op.OP_INCREMENT, key).setDelta(delta)).thenApply(Reply::getNumber);
    });
  }

  public CompletableFuture<Long> increment(String key, long delta) {
    return increment(utf8(key), delta);
  }

  /**
   * Applies all items or none, in a typed bucket. Their keys need one hash tag, unless the bucket is a together one. If
   * the condition of an item doesn't hold, it fails with {@link HengeException.ConditionFailed}, and
   * {@link HengeException#failedItem} names the item. A view with {@link #withTtl} refuses it: give the items the TTL.
   */
  public CompletableFuture<Transaction.Result> transact(List<Transaction.Item> items) {
    List<Transaction.Item> copy = List.copyOf(items);
    return run(Operation.TRANSACT, call -> Transaction.send(call, copy));
  }

  public CompletableFuture<Transaction.Result> transact(Transaction.Item... items) {
    return transact(List.of(items));
  }

  /**
   * Makes a call for each key, 256 at a time. The first failure ends the batch with {@link HengeException.BatchFailed}.
   */
  public <K, T> CompletableFuture<Map<K, T>> batch(Collection<K> keys, Function<K, CompletableFuture<T>> call) {
    keys.forEach(key -> Objects.requireNonNull(key, "key"));
    return run(Operation.BATCH, whole -> new Batch<>(whole, keys, 0, call).start());
  }

  /**
   * Reads the keys. In a typed bucket it reads 2 to 1,000 with up to 4 MiB of values at one instant, within one
   * timeout, if they have one hash tag or the bucket is a together one. The facts of each read tell with
   * {@code getSnapshot()} whether it has. Otherwise it reads each key by itself, with a timeout of its own.
   */
  public CompletableFuture<Map<String, Read>> getMany(Collection<String> keys) {
    List<String> all = List.copyOf(keys);
    return run(Operation.GET_MANY, whole -> {
      var oneByOne = new Batch<String, Read>(whole, all, 0, partOf(whole)::get);
      return Batch.mayGetAtOnce(whole, all) ? Batch.getAtOnce(whole, all, oneByOne::start) : oneByOne.start();
    });
  }

  public CompletableFuture<Map<String, Receipt>> putMany(Map<String, ByteString> items) {
    Map<String, ByteString> values = Map.copyOf(items);
    int bytesMax = values.values().stream().mapToInt(ByteString::size).max().orElse(0);
    return many(Operation.PUT_MANY, items.keySet(), bytesMax, (part, key) -> part.put(key, values.get(key)));
  }

  public CompletableFuture<Map<String, Receipt>> deleteMany(Collection<String> keys) {
    return many(Operation.DELETE_MANY, keys, 0, Bucket::delete);
  }

  public CompletableFuture<Page> page(Scan scan) {
    return run(Operation.SCAN, call -> new Pages(call, scan).start());
  }

  public CompletableFuture<Page> page(Range range) {
    return run(Operation.RANGE, call -> new Pages(call, range).start());
  }

  /** Returns the keys of a scan. The stream blocks while it fetches a page, and throws if a page fails. */
  public Stream<Read> scan(Scan scan) {
    return Pages.stream(scan, rest -> Call.await(page(rest)));
  }

  /** Returns the keys of a range. The stream blocks while it fetches a page, and throws if a page fails. */
  public Stream<Read> range(Range range) {
    return checkedRange(range, facts -> {});
  }

  /**
   * Returns the keys of a range, and reports the pages that fewer than R owners have answered. Such a page may lack
   * keys, and show deleted keys or older values.
   *
   * @param onPartial gets the facts of such a page before its keys come, and also if it has none
   */
  public Stream<Read> checkedRange(Range range, Consumer<Facts> onPartial) {
    return Pages.stream(range, rest -> Call.await(page(rest)), onPartial);
  }

  /**
   * Counts the keys of a range, which must have no limit and no empty end, and not be reversed. After a failure,
   * {@link HengeException#progress} has the count so far, and the cursor to go on from.
   */
  public CompletableFuture<Range.Count> countRange(Range range) {
    return new RangeLoop(range, Operation.COUNT_RANGE).start(this);
  }

  /**
   * Deletes the keys of a range, and counts them as {@link #countRange} does. It is not atomic: a key that is written
   * meanwhile may stay or go. A failure after some keys have gone is {@link HengeException.OutcomeUnknown}.
   */
  public CompletableFuture<Range.Count> deleteRange(Range range) {
    return new RangeLoop(range, Operation.DELETE_RANGE).start(this);
  }

  /**
   * Takes a lock in a linearizable bucket. Fails with {@link HengeException.ConditionFailed} if another client still
   * holds the lock when the wait is over. The wait also ends, and leaves nothing behind, if you cancel the future or
   * one that you have derived from it, or if a thread is interrupted in their {@code get()}.
   *
   * @param value what gets and watches of the key show, such as the winner of an election
   * @param ttl how long the lock outlives a holder that has died
   */
  public CompletableFuture<Lock> lock(ByteString key, ByteString value, Duration ttl, Duration wait) {
    return run(Operation.LOCK, call -> LockWait.acquire(call, key, value, Checks.seconds(ttl, "the TTL"),
        Checks.millis(wait, true, "the wait") / 1e3));
  }

  public CompletableFuture<Lock> lock(String key, Duration ttl, Duration wait) {
    return lock(utf8(key), ByteString.EMPTY, ttl, wait);
  }

  /**
   * Waits to become the leader of an election in a linearizable bucket. The leadership is a lock: close it to resign.
   * A watch of the election's key shows each new leader.
   *
   * @param value what others learn about the leader, such as its address
   */
  public CompletableFuture<Lock> campaign(String election, String value, Duration ttl, Duration wait) {
    return lock(utf8(election), utf8(value), ttl, wait);
  }

  /** Returns the present leader of an election, or the holder of a lock. */
  public CompletableFuture<Optional<Leader>> leader(String election) {
    return read(utf8(election), read -> {
      if (!read.facts().getLinearizable()) {
        throw Checks.invalid("an election needs a linearizable bucket, and '" + of.bucket() + "' is none");
      }
      return read.value().map(value -> new Leader(value, read.version()));
    });
  }

  /**
   * Watches a key. The future completes once the listener has had the present state, which is nothing for an absent
   * key. A slow listener misses states in between, but never the last one.
   */
  public CompletableFuture<Watch> watch(ByteString key, Consumer<Watch.Change> listener) {
    return run(Operation.WATCH, call -> new Watch(call, key, false, listener).open());
  }

  public CompletableFuture<Watch> watch(String key, Consumer<Watch.Change> listener) {
    return watch(utf8(key), listener);
  }

  /** Watches all keys that begin with the prefix. See {@link #watch}. */
  public CompletableFuture<Watch> watchPrefix(ByteString prefix, Consumer<Watch.Change> listener) {
    return run(Operation.WATCH, call -> new Watch(call, prefix, true, listener).open());
  }

  public CompletableFuture<Watch> watchPrefix(String prefix, Consumer<Watch.Change> listener) {
    return watchPrefix(utf8(prefix), listener);
  }

  /** Runs one Redis command that doesn't block. Use a Redis client for blocking commands or transactions. */
  public CompletableFuture<CommandValue> execute(String... words) {
    return run(Operation.EXECUTE, call -> Command.of(call, Arrays.stream(words).map(Checks::utf8).toList()).start());
  }

  public CompletableFuture<CommandValue> execute(List<byte[]> words) {
    return run(Operation.EXECUTE, call -> Command.of(call, words.stream().map(ByteString::copyFrom).toList()).start());
  }

  /** Returns a view whose calls run the application's code on this executor. */
  Bucket withSteps(Executor steps) {
    return new Bucket(calls, of.runBy(steps, false));
  }

  Executor callbacks() {
    return calls.cluster.loop.callbacks();
  }

  <T> CompletableFuture<T> run(Operation operation, Function<Call, CompletableFuture<T>> body) {
    return calls.run(of, operation, body);
  }

  /** Makes a get that includes the resolver and the conversion, so that the hook sees their errors. */
  <T> CompletableFuture<T> read(ByteString key, Function<Read, T> convert) {
    return run(Operation.GET, call -> fetch(call, key).thenApplyAsync(
        found -> calls.asPartOfCall(() -> convert.apply(found.resolvedBy(of.resolver()))), call.steps()));
  }

  private static CompletableFuture<Read> fetch(Call call, ByteString key) {
    return call.send(call.request(Op.OP_GET, key)).thenApply(reply -> Read.of(key, reply));
  }

  private CompletableFuture<Receipt> write(Operation operation, Function<Call, CompletableFuture<Reply>> body) {
    return run(operation, call -> body.apply(call).thenApply(Receipt::of));
  }

  private <T> CompletableFuture<Map<String, T>> many(Operation operation, Collection<String> keys, int valueBytesMax,
      BiFunction<Bucket, String, CompletableFuture<T>> call) {
    keys.forEach(key -> Objects.requireNonNull(key, "key"));
    return run(operation, whole -> {
      Bucket part = partOf(whole);
      return new Batch<>(whole, keys, valueBytesMax, key -> call.apply(part, key)).start();
    });
  }

  private Bucket partOf(Call whole) {
    return new Bucket(calls, of.runBy(whole.steps(), true));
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
}
