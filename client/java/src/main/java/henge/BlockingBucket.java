package henge;

import static henge.Mailbox.Effect.NONE;
import static henge.Mailbox.Effect.WRITE;

import com.google.protobuf.ByteString;
import henge.v1.Client.CommandValue;
import henge.v1.Client.Facts;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The calls of a {@link Bucket}, with its settings, in a form that blocks and throws {@link HengeException}. Functions,
 * resolvers, codecs and the hook run on the calling thread. An interrupt ends a call with the code CANCELLED, and stays
 * set. The outcome of a write is then unknown, and a wait for a lock leaves nothing behind.
 */
public final class BlockingBucket {
  private final Bucket bucket;

  BlockingBucket(Bucket bucket) {
    this.bucket = bucket;
  }

  /** See {@link Bucket#as}. */
  public <T> BlockingBucketOf<T> as(Codec<T> codec) {
    return bucket.as(codec).blocking();
  }

  /** See {@link Bucket#get(ByteString)}. */
  public Read get(ByteString key) {
    return await(NONE, view -> view.get(key));
  }

  public Read get(String key) {
    return await(NONE, view -> view.get(key));
  }

  public Read get(byte[] key) {
    return await(NONE, view -> view.get(key));
  }

  /** Replaces whatever the key holds. */
  public Receipt put(ByteString key, ByteString value) {
    return await(WRITE, view -> view.put(key, value));
  }

  public Receipt put(String key, ByteString value) {
    return await(WRITE, view -> view.put(key, value));
  }

  public Receipt put(String key, String value) {
    return await(WRITE, view -> view.put(key, value));
  }

  public Receipt put(String key, byte[] value) {
    return await(WRITE, view -> view.put(key, value));
  }

  public Receipt put(byte[] key, byte[] value) {
    return await(WRITE, view -> view.put(key, value));
  }

  /** See {@link Bucket#put(ByteString, ByteString, ByteString)}. */
  public Receipt put(ByteString key, ByteString value, ByteString context) {
    return await(WRITE, view -> view.put(key, value, context));
  }

  public Receipt put(String key, ByteString value, ByteString context) {
    return await(WRITE, view -> view.put(key, value, context));
  }

  public Receipt put(String key, byte[] value, ByteString context) {
    return await(WRITE, view -> view.put(key, value, context));
  }

  /** See {@link Bucket#putIf(ByteString, ByteString, Condition)}. */
  public Receipt putIf(ByteString key, ByteString value, Condition condition) {
    return await(WRITE, view -> view.putIf(key, value, condition));
  }

  public Receipt putIf(String key, ByteString value, Condition condition) {
    return await(WRITE, view -> view.putIf(key, value, condition));
  }

  public Receipt putIf(String key, byte[] value, Condition condition) {
    return await(WRITE, view -> view.putIf(key, value, condition));
  }

  /** Deletes whatever the key holds. */
  public Receipt delete(ByteString key) {
    return await(WRITE, view -> view.delete(key));
  }

  public Receipt delete(String key) {
    return await(WRITE, view -> view.delete(key));
  }

  public Receipt delete(byte[] key) {
    return await(WRITE, view -> view.delete(key));
  }

  /** See {@link Bucket#delete(ByteString, ByteString)}. */
  public Receipt delete(ByteString key, ByteString context) {
    return await(WRITE, view -> view.delete(key, context));
  }

  public Receipt delete(String key, ByteString context) {
    return await(WRITE, view -> view.delete(key, context));
  }

  /** See {@link Bucket#deleteIf(ByteString, Condition)}. */
  public Receipt deleteIf(ByteString key, Condition condition) {
    return await(WRITE, view -> view.deleteIf(key, condition));
  }

  public Receipt deleteIf(String key, Condition condition) {
    return await(WRITE, view -> view.deleteIf(key, condition));
  }

  /** See {@link Bucket#update(ByteString, Function)}. */
  public Receipt update(ByteString key, Function<Read, Edit> function) {
    return await(WRITE, view -> view.update(key, function));
  }

  public Receipt update(String key, Function<Read, Edit> function) {
    return await(WRITE, view -> view.update(key, function));
  }

  public Receipt update(byte[] key, Function<Read, Edit> function) {
    return await(WRITE, view -> view.update(key, function));
  }

  /** See {@link Bucket#touch(ByteString, Duration)}. */
  public Receipt touch(ByteString key, Duration ttl) {
    return await(WRITE, view -> view.touch(key, ttl));
  }

  public Receipt touch(String key, Duration ttl) {
    return await(WRITE, view -> view.touch(key, ttl));
  }

  /** See {@link Bucket#increment(ByteString, long)}. */
  public long increment(ByteString key, long delta) {
    return await(WRITE, view -> view.increment(key, delta));
  }

  public long increment(String key, long delta) {
    return await(WRITE, view -> view.increment(key, delta));
  }

  /** See {@link Bucket#transact(List)}. */
  public Transaction.Result transact(List<Transaction.Item> items) {
    return await(WRITE, view -> view.transact(items));
  }

  public Transaction.Result transact(Transaction.Item... items) {
    return await(WRITE, view -> view.transact(items));
  }

  /** See {@link Bucket#getMany}. */
  public Map<String, Read> getMany(Collection<String> keys) {
    return await(NONE, view -> view.getMany(keys));
  }

  public Map<String, Receipt> putMany(Map<String, ByteString> items) {
    return await(WRITE, view -> view.putMany(items));
  }

  public Map<String, Receipt> deleteMany(Collection<String> keys) {
    return await(WRITE, view -> view.deleteMany(keys));
  }

  public Page page(Scan scan) {
    return await(NONE, view -> view.page(scan));
  }

  public Page page(Range range) {
    return await(NONE, view -> view.page(range));
  }

  /** See {@link Bucket#scan}. */
  public Stream<Read> scan(Scan scan) {
    return Pages.stream(scan, this::page);
  }

  /** See {@link Bucket#range(Range)}. */
  public Stream<Read> range(Range range) {
    return checkedRange(range, facts -> {});
  }

  /** See {@link Bucket#checkedRange}. */
  public Stream<Read> checkedRange(Range range, Consumer<Facts> onPartial) {
    return Pages.stream(range, this::page, onPartial);
  }

  /** See {@link Bucket#countRange}. */
  public Range.Count countRange(Range range) {
    return awaitLoop(NONE, new RangeLoop(range, Operation.COUNT_RANGE));
  }

  /** See {@link Bucket#deleteRange}. */
  public Range.Count deleteRange(Range range) {
    return awaitLoop(WRITE, new RangeLoop(range, Operation.DELETE_RANGE));
  }

  /** See {@link Bucket#lock(ByteString, ByteString, Duration, Duration)}. */
  public Lock lock(ByteString key, ByteString value, Duration ttl, Duration wait) {
    return await(NONE, view -> view.lock(key, value, ttl, wait));
  }

  public Lock lock(String key, Duration ttl, Duration wait) {
    return await(NONE, view -> view.lock(key, ttl, wait));
  }

  /** See {@link Bucket#campaign}. */
  public Lock campaign(String election, String value, Duration ttl, Duration wait) {
    return await(NONE, view -> view.campaign(election, value, ttl, wait));
  }

  /** See {@link Bucket#leader}. */
  public Optional<Leader> leader(String election) {
    return await(NONE, view -> view.leader(election));
  }

  /** Passes the present state to the listener on this thread, and returns. Changes then come on other threads. */
  public Watch watch(ByteString key, Consumer<Watch.Change> listener) {
    return await(NONE, view -> view.watch(key, listener));
  }

  public Watch watch(String key, Consumer<Watch.Change> listener) {
    return await(NONE, view -> view.watch(key, listener));
  }

  public Watch watchPrefix(ByteString prefix, Consumer<Watch.Change> listener) {
    return await(NONE, view -> view.watchPrefix(prefix, listener));
  }

  public Watch watchPrefix(String prefix, Consumer<Watch.Change> listener) {
    return await(NONE, view -> view.watchPrefix(prefix, listener));
  }

  /** See {@link Bucket#execute(String...)}. */
  public CommandValue execute(String... words) {
    return await(WRITE, view -> view.execute(words));
  }

  public CommandValue execute(List<byte[]> words) {
    return await(WRITE, view -> view.execute(words));
  }

  /** See {@link Bucket#create}. */
  public BlockingBucket create(BucketSpec spec) {
    await(WRITE, view -> view.create(spec));
    return this;
  }

  /** The error of an interrupt doesn't come from the loop, so it gets the progress here. */
  private Range.Count awaitLoop(Mailbox.Effect effect, RangeLoop loop) {
    try {
      return await(effect, loop::start);
    } catch (HengeException error) {
      throw loop.withProgress(error);
    }
  }

  private <T> T await(Mailbox.Effect effect, Function<Bucket, CompletableFuture<T>> call) {
    return Mailbox.await(bucket, effect, call);
  }
}
