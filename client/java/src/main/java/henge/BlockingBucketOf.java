package henge;

import static henge.Mailbox.Effect.NONE;
import static henge.Mailbox.Effect.WRITE;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The calls of a {@link BucketOf} in the form of a {@link BlockingBucket}. */
public final class BlockingBucketOf<T> {
  private final BucketOf<T> of;

  BlockingBucketOf(BucketOf<T> of) {
    this.of = of;
  }

  /** See {@link BucketOf#withResolver}. */
  public BlockingBucketOf<T> withResolver(Function<List<T>, T> resolver) {
    return of.withResolver(resolver).blocking();
  }

  public Decoded<T> get(ByteString key) {
    return await(NONE, view -> view.get(key));
  }

  public Decoded<T> get(String key) {
    return await(NONE, view -> view.get(key));
  }

  public Receipt put(ByteString key, T value) {
    return await(WRITE, view -> view.put(key, value));
  }

  public Receipt put(String key, T value) {
    return await(WRITE, view -> view.put(key, value));
  }

  public Receipt put(ByteString key, T value, ByteString context) {
    return await(WRITE, view -> view.put(key, value, context));
  }

  public Receipt put(String key, T value, ByteString context) {
    return await(WRITE, view -> view.put(key, value, context));
  }

  public Receipt putIf(ByteString key, T value, Condition condition) {
    return await(WRITE, view -> view.putIf(key, value, condition));
  }

  public Receipt putIf(String key, T value, Condition condition) {
    return await(WRITE, view -> view.putIf(key, value, condition));
  }

  public Receipt update(ByteString key, Function<Optional<T>, T> function) {
    return await(WRITE, view -> view.update(key, function));
  }

  public Receipt update(String key, Function<Optional<T>, T> function) {
    return await(WRITE, view -> view.update(key, function));
  }

  private <R> R await(Mailbox.Effect effect, Function<BucketOf<T>, CompletableFuture<R>> call) {
    return Mailbox.await(of.bucket, effect, view -> call.apply(view.as(of.codec)));
  }
}
