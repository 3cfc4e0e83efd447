package henge;

import com.google.protobuf.ByteString;
import henge.v1.Client.Facts;
import henge.v1.Client.Reply;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * A key as a get, a scan or a range has found it.
 *
 * @param values the values, newest first; an absent key has none, and concurrent writes leave several
 * @param context the context to pass to the write that replaces these values
 * @param version the key's version in a linearizable bucket, which each write raises
 * @param expiresAtMs when each value expires, or 0 for never; empty if no value expires
 * @param readAtMs the time of the read by the cluster's clock; set if a value expires
 * @param type the Redis type, in a scan or a range of a typed bucket; there only a string has a value
 */
public record Read(ByteString key, List<ByteString> values, ByteString context, long version, List<Long> expiresAtMs,
    long readAtMs, String type, Facts facts) {

  /** Marks an item of Range.keysOnly() by its identity, since a further component would break record patterns. */
  private static final List<ByteString> NOT_READ = Collections.unmodifiableList(new ArrayList<>());

  static Read ofKeyOnly(ByteString key, Facts facts) {
    return new Read(key, NOT_READ, ByteString.EMPTY, 0, List.of(), 0, "", facts);
  }

  static Read of(ByteString key, Reply reply) {
    return new Read(key, reply.getValuesList(), reply.getContext(), reply.getVersion(), reply.getExpiresAtMsList(),
        reply.getNowMs(), "", reply.getFacts());
  }

  /** Returns the values. Throws {@link HengeException.NotApplied} for an item of {@link Range#keysOnly}. */
  @Override
  public List<ByteString> values() {
    refuseKeyOnly();
    return values;
  }

  /**
   * Returns true for an item of {@link Range#keysOnly}, and for a string of over 3 MiB, which a scan or a range lists
   * without its value.
   */
  public boolean valueOmitted() {
    return values == NOT_READ || (type.equals("string") && values.isEmpty());
  }

  /**
   * Returns the key's only value, if any. Throws {@link HengeException.Conflict} if the key has several, and
   * {@link HengeException.NotApplied} if {@link #valueOmitted} is true.
   */
  public Optional<ByteString> value() {
    refuseKeyOnly();
    if (valueOmitted()) {
      throw new HengeException.NotApplied(Code.FAILED_PRECONDITION, "the string '" + key.toStringUtf8()
          + "' is too long for a page: test valueOmitted() first, and read such a string with GETRANGE");
    }
    if (values.size() > 1) {
      throw new HengeException.Conflict("the key '" + key.toStringUtf8() + "' has " + values.size()
          + " concurrent values: merge values(), or give the bucket a resolver");
    }
    return values.isEmpty() ? Optional.empty() : Optional.of(values.get(0));
  }

  /** Returns {@link #value()}, decoded by the codec. Throws {@link HengeException.NotApplied} if that fails. */
  public <T> Optional<T> decode(Codec<T> codec) {
    return value().map(bytes -> Checks.decode(codec, bytes));
  }

  /** Returns a copy of {@link #value()}. */
  public Optional<byte[]> bytes() {
    return value().map(ByteString::toByteArray);
  }

  /** Returns {@link #value()}, decoded as UTF-8. */
  public Optional<String> text() {
    return value().map(ByteString::toStringUtf8);
  }

  /** Returns the time that the key had left when it was read, or empty if the key doesn't expire. */
  public Optional<Duration> ttl() {
    refuseKeyOnly();
    return lastExpiryMs() == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(lastExpiryMs() - readAtMs));
  }

  private void refuseKeyOnly() {
    if (values == NOT_READ) {
      throw new HengeException.NotApplied(Code.FAILED_PRECONDITION, "the range has read only the key '"
          + key.toStringUtf8() + "': get the key, or leave out keysOnly()");
    }
  }

  long lastExpiryMs() {
    return expiresAtMs.isEmpty() || expiresAtMs.contains(0L) ? 0 : Collections.max(expiresAtMs);
  }

  Read only(int index) {
    return with(values.get(index), expiresAtMs.isEmpty() ? 0 : expiresAtMs.get(index));
  }

  Read resolvedBy(Resolver resolver) {
    return resolver == null || values.size() < 2 ? this : with(resolver.merge(values), lastExpiryMs());
  }

  private Read with(ByteString value, long expiry) {
    return new Read(key, List.of(value), context, version, List.of(expiry), readAtMs, type, facts);
  }
}
