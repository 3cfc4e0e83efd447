package henge;

import static henge.Checks.utf8;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A {@link Bucket} whose values have a type of the program, from {@link Bucket#as}. It keeps the settings of that
 * bucket. A value that the codec can't read or write fails the call with {@link HengeException.NotApplied}.
 */
public final class BucketOf<T> {
  final Bucket bucket;
  final Codec<T> codec;

  BucketOf(Bucket bucket, Codec<T> codec) {
    this.bucket = bucket;
    this.codec = Objects.requireNonNull(codec, "codec");
  }

  /** Returns a view whose gets and updates merge concurrent values into one, which must keep the changes of all. */
  public BucketOf<T> withResolver(Function<List<T>, T> resolver) {
    Objects.requireNonNull(resolver, "resolver");
    return new BucketOf<>(bucket.withResolver(values -> Checks.encode(codec, resolver.apply(decode(values)))), codec);
  }

  /** Returns the same calls in a form that blocks. */
  public BlockingBucketOf<T> blocking() {
    return new BlockingBucketOf<>(this);
  }

  /** See {@link Bucket#get(ByteString)}. */
  public CompletableFuture<Decoded<T>> get(ByteString key) {
    return bucket.read(key, read -> new Decoded<>(decode(read.values()), read));
  }

  public CompletableFuture<Decoded<T>> get(String key) {
    return get(utf8(key));
  }

  /** Replaces whatever the key holds. */
  public CompletableFuture<Receipt> put(ByteString key, T value) {
    return encoded(Operation.PUT, value, bytes -> bucket.put(key, bytes));
  }

  public CompletableFuture<Receipt> put(String key, T value) {
    return put(utf8(key), value);
  }

  /** See {@link Bucket#put(ByteString, ByteString, ByteString)}. */
  public CompletableFuture<Receipt> put(ByteString key, T value, ByteString context) {
    return encoded(Operation.PUT, value, bytes -> bucket.put(key, bytes, context));
  }

  public CompletableFuture<Receipt> put(String key, T value, ByteString context) {
    return put(utf8(key), value, context);
  }

  /** See {@link Bucket#putIf(ByteString, ByteString, Condition)}. */
  public CompletableFuture<Receipt> putIf(ByteString key, T value, Condition condition) {
    return encoded(Operation.PUT_IF, value, bytes -> bucket.putIf(key, bytes, condition));
  }

  public CompletableFuture<Receipt> putIf(String key, T value, Condition condition) {
    return putIf(utf8(key), value, condition);
  }

  /**
   * Writes what the function returns for the present value. The function may run several times. To keep or delete the
   * key instead, use {@link Bucket#update(ByteString, Function)} with {@link Read#decode} and
   * {@link Edit#put(Object, Codec)}.
   */
  public CompletableFuture<Receipt> update(ByteString key, Function<Optional<T>, T> function) {
    return bucket.update(key, read -> Edit.put(function.apply(read.decode(codec)), codec));
  }

  public CompletableFuture<Receipt> update(String key, Function<Optional<T>, T> function) {
    return update(utf8(key), function);
  }

  private List<T> decode(List<ByteString> values) {
    return values.stream().map(value -> Checks.decode(codec, value)).toList();
  }

  /** Encodes the value at once, since the caller may change it after the call has begun. */
  private CompletableFuture<Receipt> encoded(Operation operation, T value,
      Function<ByteString, CompletableFuture<Receipt>> write) {
    ByteString bytes;
    try {
      bytes = Checks.encode(codec, value);
    } catch (HengeException unfit) {
      return bucket.run(operation, call -> {
        throw unfit;
      });
    }
    return write.apply(bytes);
  }
}
