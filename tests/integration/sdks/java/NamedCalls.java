import com.google.protobuf.ByteString;
import henge.Bucket;
import henge.BucketOf;
import henge.BucketSpec;
import henge.Codec;
import henge.Condition;
import henge.Edit;
import henge.Leader;
import henge.Lock;
import henge.Page;
import henge.Range;
import henge.Read;
import henge.Receipt;
import henge.Scan;
import henge.v1.Client.CommandValue;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The calls of ../README.md by their names. Each future has the call's result, in a form for JSON. */
final class NamedCalls {
  private static final ByteString TWO = ByteString.copyFromUtf8("2");

  /** The type of the calls with the JSON codec. */
  record Cart(List<Long> items) {
    static Cart union(List<Cart> carts) {
      return new Cart(carts.stream().flatMap(cart -> cart.items.stream()).distinct().sorted().toList());
    }
  }

  volatile Receipt receipt;
  private final Map<String, Lock> locks = new ConcurrentHashMap<>();
  private final Map<String, Watcher> watchers = new ConcurrentHashMap<>();

  CompletableFuture<?> begin(String name, Bucket bucket, String word, Duration time) {
    String[] parts = word.split("=", -1);
    String key = parts[0];
    return switch (name) {
      case "get" -> bucket.get(word).thenApply(NamedCalls::texts);
      case "increment" -> bucket.increment(word, 1);
      case "put-many" -> none(bucket.putMany(Stream.of(parts).collect(Collectors.toMap(one -> one, one -> TWO))));
      case "get-many" -> bucket.getMany(List.of(parts))
          .thenApply(reads -> reads.values().stream().map(NamedCalls::texts).toList());
      case "delete-many" -> none(bucket.deleteMany(List.of(parts)));
      case "read-many" -> ManyKeys.read(bucket, List.of(parts));
      case "transact" -> ManyKeys.transact(bucket, word);
      case "range-items" -> ManyKeys.items(bucket, key, parts[1].equals("1"));
      case "count-range", "delete-range" -> ManyKeys.loop(bucket, name.equals("delete-range"), parts);
      case "range" -> CompletableFuture.completedFuture(keys(bucket.range(Range.prefix(word))));
      case "scan" -> CompletableFuture.completedFuture(keys(bucket.scan(Scan.prefix(word))));
      case "range-page" -> bucket.page(Range.prefix(key).after(unhex(parts[1])).limit(Integer.parseInt(parts[2])))
          .thenApply(NamedCalls::describe);
      case "scan-page" -> bucket.page(Scan.prefix(key).after(unhex(parts[1]))).thenApply(NamedCalls::describe);
      case "command" -> bucket.execute(Stream.of(parts).map(NamedCalls::expand).toArray(String[]::new))
          .thenApply(NamedCalls::bytesIn);
      case "lock" -> bucket.lock(utf8(key), utf8(parts[2]), Duration.ofMillis(Long.parseLong(parts[1])), time)
          .thenAccept(lock -> locks.put(key, lock));
      case "campaign" -> bucket.campaign(key, parts[2], Duration.ofMillis(Long.parseLong(parts[1])), time)
          .thenAccept(lock -> locks.put(key, lock));
      case "unlock" -> locks.get(key).release();
      case "leader" -> bucket.leader(key).thenApply(leader -> leader.map(Leader::text).orElse(null));
      case "watch" -> watch(bucket, key, Long.parseLong(parts[1]));
      case "get-json" -> carts(bucket).get(key).thenApply(cart -> cart.value().orElse(null));
      case "create-bucket" -> none(bucket.create(spec(word)));
      default -> {
        CompletableFuture<Receipt> write = write(name, bucket, word, Arrays.copyOf(parts, 3));
        yield write == null ? none(bucket.execute(name, word)) : write.thenAccept(written -> receipt = written);
      }
    };
  }

  /** Answers the lines that ask about a lock or a watch. */
  Object state(String name, String key) {
    return name.equals("held") ? locks.containsKey(key) && locks.get(key).isHeld() : watchers.get(key).describe();
  }

  /** Returns null if the name is not that of a write. */
  private static CompletableFuture<Receipt> write(String name, Bucket bucket, String word, String[] parts) {
    String key = parts[0];
    return switch (name) {
      case "put" -> bucket.put(word, TWO);
      case "blind-put" -> bucket.put(word, TWO, ByteString.EMPTY);
      case "delete" -> bucket.delete(word);
      case "put-if-absent" -> bucket.putIf(word, TWO, Condition.absent());
      case "put-twice" -> bucket.put(word, TWO, ByteString.EMPTY)
          .thenCompose(first -> bucket.put(word, utf8("3"), first.context()));
      case "put-if-unchanged" -> bucket.get(word)
          .thenCompose(read -> bucket.putIf(word, TWO, Condition.unchanged(read.context())));
      case "append" -> bucket.update(word, read -> Edit.put(read.text().orElse("") + "+"));
      case "append-to-1" -> bucket.update(word,
          read -> read.text().orElseThrow().equals("1") ? Edit.put("1+") : Edit.KEEP);
      case "add" -> bucket.withResolver(lists -> union(lists.stream()))
          .update(key, list -> Edit.put(union(Stream.concat(list.values().stream(), Stream.of(utf8(parts[1]))))));
      case "write" -> bucket.put(key, utf8(parts[1]));
      case "write-over" -> bucket.put(key, utf8(parts[1]), unhex(parts[2]));
      case "write-if" -> bucket.putIf(key, utf8(parts[1]), Condition.unchanged(unhex(parts[2])));
      case "write-absent" -> bucket.putIf(key, utf8(parts[1]), Condition.absent());
      case "delete-over" -> bucket.delete(key, unhex(parts[2]));
      case "touch" -> bucket.touch(key, Duration.ofHours(1));
      case "persist" -> bucket.touch(key, Duration.ZERO);
      case "put-json" -> carts(bucket).put(key, cart(parts[1]));
      case "add-json" -> carts(bucket).update(key,
          before -> Cart.union(Stream.concat(before.stream(), Stream.of(cart(parts[1]))).toList()));
      default -> null;
    };
  }

  private CompletableFuture<Integer> watch(Bucket bucket, String prefix, long pauseMs) {
    var watcher = new Watcher(pauseMs);
    watchers.put(prefix, watcher);
    return bucket.watchPrefix(prefix, watcher).thenApply(watcher::onFirstState);
  }

  private static BucketSpec spec(String kind) {
    return switch (kind) {
      case "linearizable" -> BucketSpec.linearizable();
      case "typed" -> BucketSpec.typed();
      default -> BucketSpec.versioned();
    };
  }

  private static BucketOf<Cart> carts(Bucket bucket) {
    return bucket.as(Codec.json(Cart.class)).withResolver(Cart::union);
  }

  private static Cart cart(String item) {
    return new Cart(List.of(Long.parseLong(item)));
  }

  private static ByteString union(Stream<ByteString> lists) {
    return utf8(lists.flatMap(list -> Arrays.stream(list.toStringUtf8().split(","))).distinct()
        .collect(Collectors.joining(",")));
  }

  private static Map<String, Object> describe(Page page) {
    return Map.of("keys", keys(page.items().stream()), "cursor", HexFormat.of().formatHex(page.cursor().toByteArray()),
        "done", page.done());
  }

  static String expand(String word) {
    return word.matches("\\*[0-9]+") ? "x".repeat(Integer.parseInt(word.substring(1))) : word;
  }

  private static long bytesIn(CommandValue value) {
    return value.getText().size() + value.getElementsList().stream().mapToLong(NamedCalls::bytesIn).sum();
  }

  private static List<String> keys(Stream<Read> items) {
    return items.map(item -> item.key().toStringUtf8()).toList();
  }

  static List<String> texts(Read read) {
    return read.values().stream().map(ByteString::toStringUtf8).toList();
  }

  private static CompletableFuture<Void> none(CompletableFuture<?> call) {
    return call.thenRun(() -> {});
  }

  private static ByteString utf8(String text) {
    return text == null ? ByteString.EMPTY : ByteString.copyFromUtf8(text);
  }

  static ByteString unhex(String digits) {
    return digits == null ? ByteString.EMPTY : ByteString.copyFrom(HexFormat.of().parseHex(digits));
  }
}
