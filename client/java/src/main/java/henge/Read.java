package henge;

import com.google.protobuf.ByteString;
import henge.v1.Client.Facts;
import henge.v1.Client.Reply;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * A key as a get, a scan or a range has found it.
 *
 * @param values none if the key is absent; several after concurrent writes, the newest first
 * @param context for the write that replaces these values
 * @param version in a linearizable bucket, each write to the key makes a greater one
 * @param expiresAtMs of each value, 0 for never; empty if none expires
 * @param readAtMs by the cluster's clock, if a value expires
 * @param type in the scan of a typed bucket, the Redis type; only a string has a value
 */
public record Read(ByteString key, List<ByteString> values, ByteString context, long version, List<Long> expiresAtMs,
    long readAtMs, String type, Facts facts) {

  static Read of(ByteString key, Reply reply) {
    return new Read(key, reply.getValuesList(), reply.getContext(), reply.getVersion(), reply.getExpiresAtMsList(),
        reply.getNowMs(), "", reply.getFacts());
  }

  /** The only value. It throws {@link HengeException.Conflict} rather than drop one of several. */
  public Optional<ByteString> value() {
    if (values.size() > 1) {
      throw new HengeException.Conflict("the key '" + key.toStringUtf8() + "' has " + values.size()
          + " concurrent values: merge values(), or give the bucket a resolver");
    }
    return values.isEmpty() ? Optional.empty() : Optional.of(values.get(0));
  }

  /** The only value as UTF-8. */
  public Optional<String> text() {
    return value().map(ByteString::toStringUtf8);
  }

  /** The time that the key had left when it was read. It is empty if the key doesn't expire. */
  public Optional<Duration> ttl() {
    return lastExpiryMs() == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(lastExpiryMs() - readAtMs));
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
