import com.google.protobuf.ByteString;
import henge.Bucket;
import henge.HengeException;
import henge.Range;
import henge.Read;
import henge.Transaction;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/** The calls of ../README.md for transactions, for gets of one instant, and for the items and the loops of ranges. */
final class ManyKeys {
  private ManyKeys() {}

  static CompletableFuture<?> transact(Bucket bucket, String word) {
    List<Transaction.Item> items = word.equals("-") ? List.of()
        : Stream.of(word.split("=")).map(item -> item(item.split(",", -1))).toList();
    return bucket.transact(items).thenApply(done -> Map.of("numbers", done.numbers(),
        "contexts", done.contexts().stream().map(ManyKeys::hex).toList()));
  }

  private static Transaction.Item item(String[] parts) {
    Transaction.Item item = switch (parts[0]) {
      case "put" -> Transaction.put(parts[1], NamedCalls.expand(parts[2]));
      case "delete" -> Transaction.delete(parts[1]);
      case "increment" -> Transaction.increment(parts[1], Long.parseLong(parts[2]));
      default -> Transaction.check(parts[1]);
    };
    item = parts[3].isEmpty() ? item : item.withTtl(Duration.ofMillis(Long.parseLong(parts[3])));
    return switch (parts[4]) {
      case "" -> item;
      case "absent" -> item.ifAbsent();
      default -> item.ifUnchanged(NamedCalls.unhex(parts[4]));
    };
  }

  static CompletableFuture<?> read(Bucket bucket, List<String> keys) {
    return bucket.getMany(keys).handle((reads, error) -> {
      if (error == null) {
        return keys.stream().map(key -> describe(reads.get(key))).toList();
      }
      if (!(Caller.cause(error) instanceof HengeException.BatchFailed failed)) {
        throw new CompletionException(Caller.cause(error));
      }
      return keys.stream().map(key -> failed.failures().get(key) instanceof HengeException own
          ? Map.<String, Object>of("error", own.code().name()) : describe((Read) failed.results().get(key))).toList();
    });
  }

  private static Map<String, Object> describe(Read read) {
    return Map.of("values", NamedCalls.texts(read), "context", hex(read.context()),
        "snapshot", read.facts().getSnapshot());
  }

  static CompletableFuture<?> items(Bucket bucket, String prefix, boolean keysOnly) {
    return bucket.page(keysOnly ? Range.prefix(prefix).keysOnly() : Range.prefix(prefix))
        .thenApply(page -> Map.of("items", page.items().stream().map(ManyKeys::describeItem).toList(),
            "snapshot", page.facts().getSnapshot(), "partial", page.facts().getPartial()));
  }

  private static Map<String, Object> describeItem(Read item) {
    var fields = new HashMap<String, Object>(Map.of("key", item.key().toStringUtf8(), "context", hex(item.context())));
    fields.put("values", item.valueOmitted() ? null : NamedCalls.texts(item));
    return fields;
  }

  static CompletableFuture<?> loop(Bucket bucket, boolean deletes, String[] parts) {
    Range rest = Range.prefix(parts[0]).after(NamedCalls.unhex(parts[3]));
    Range range = parts[2].isEmpty() ? rest.startingAt(parts[1]) : rest.between(parts[1], parts[2]);
    return (deletes ? bucket.deleteRange(range) : bucket.countRange(range)).thenApply(ManyKeys::describeCount);
  }

  private static Map<String, Object> describeCount(Range.Count count) {
    return Map.of("count", count.count(), "cursor", hex(count.cursor()));
  }

  /** Returns the result of a call that has failed, or null if it has none. */
  static Object resultOfFailure(String name, HengeException error) {
    if (name.equals("transact")) {
      return Collections.singletonMap("item", error.failedItem().isPresent() ? error.failedItem().getAsInt() : null);
    }
    return error.progress().map(ManyKeys::describeCount).orElse(null);
  }

  private static String hex(ByteString bytes) {
    return HexFormat.of().formatHex(bytes.toByteArray());
  }
}
