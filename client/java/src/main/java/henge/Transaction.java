package henge;

import static henge.Checks.utf8;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import henge.internal.Session;
import henge.v1.Client;
import henge.v1.Client.Facts;
import henge.v1.Client.Item.Kind;
import henge.v1.Client.Op;
import henge.v1.Client.Reply;
import henge.v1.Client.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Makes the items of {@link Bucket#transact(List)}. */
public final class Transaction {
  private static final int BYTES_MAX = 4 << 20;
  /** Very many short items could fill a frame, which would end the stream and the requests of other callers. */
  private static final int ENCODED_BYTES_MAX = 8 << 20;

  /** What a transaction does with one key. An Item is immutable. */
  public static final class Item {
    private final Client.Item fields;

    private Item(Client.Item.Builder fields) {
      this.fields = fields.build();
    }

    /** Returns a put or an increment whose value lasts this long, instead of the bucket's TTL. Zero means forever. */
    public Item withTtl(Duration ttl) {
      return new Item(fields.toBuilder().setTtlMs(Checks.millis(ttl, true, "the TTL")));
    }

    /** Returns an item that fails the transaction if its key has a value, of any type. */
    public Item ifAbsent() {
      return new Item(fields.toBuilder().setIfAbsent(true));
    }

    /** Returns an item that fails the transaction if its key was written after the call that returned the context. */
    public Item ifUnchanged(ByteString context) {
      return new Item(fields.toBuilder().setIfUnchanged(context));
    }
  }

  /**
   * A transaction that has taken effect. Each list has an entry for each item, in their order.
   *
   * @param contexts the contexts of the keys after the transaction
   * @param numbers the sums of the increments, and 0 for other items
   * @param facts which nodes and how many other sites have the writes
   */
  public record Result(List<ByteString> contexts, List<Long> numbers, Facts facts) {
    static Result of(Reply reply) {
      return new Result(reply.getResultsList().stream().map(Reply::getContext).toList(),
          reply.getResultsList().stream().map(Reply::getNumber).toList(), reply.getFacts());
    }
  }

  private Transaction() {}

  /** Returns an item that replaces what the key holds, and its expiry. */
  public static Item put(ByteString key, ByteString value) {
    return new Item(fields(Kind.KIND_PUT, key).setValue(value));
  }

  public static Item put(String key, ByteString value) {
    return put(utf8(key), value);
  }

  public static Item put(String key, String value) {
    return put(utf8(key), utf8(value));
  }

  public static Item put(String key, byte[] value) {
    return put(utf8(key), ByteString.copyFrom(value));
  }

  /** Encodes the value at once. Throws {@link HengeException.NotApplied} if the codec can't. */
  public static <T> Item put(ByteString key, T value, Codec<T> codec) {
    return put(key, Checks.encode(codec, value));
  }

  public static <T> Item put(String key, T value, Codec<T> codec) {
    return put(utf8(key), value, codec);
  }

  /** Returns an item that deletes the key, if it is there. */
  public static Item delete(ByteString key) {
    return new Item(fields(Kind.KIND_DELETE, key));
  }

  public static Item delete(String key) {
    return delete(utf8(key));
  }

  /** Returns an item that adds to a counter. Only a new counter gets the TTL. */
  public static Item increment(ByteString key, long delta) {
    return new Item(fields(Kind.KIND_INCREMENT, key).setDelta(delta));
  }

  public static Item increment(String key, long delta) {
    return increment(utf8(key), delta);
  }

  /** Returns an item that changes nothing, so that only the condition that you give it counts. */
  public static Item check(ByteString key) {
    return new Item(fields(Kind.KIND_CHECK, key));
  }

  public static Item check(String key) {
    return check(utf8(key));
  }

  private static Client.Item.Builder fields(Kind kind, ByteString key) {
    return Client.Item.newBuilder().setKind(kind).setKey(key);
  }

  static CompletableFuture<Result> send(Call call, List<Item> items) {
    var request = new KeyRequest(call, request(call, items), false);
    return request.start().handle((reply, error) -> {
      if (error != null) {
        throw ((HengeException) error).ofItem(request.failedItem - 1);
      }
      return Result.of(reply);
    });
  }

  private static Request.Builder request(Call call, List<Item> items) {
    if (items.isEmpty()) {
      throw Checks.invalid("the transaction has no items: give at least one");
    }
    if (call.options().ttlMs() != null) {
      throw Checks.invalid("a transaction takes no TTL of the whole call: use withTtl() on its items instead");
    }
    Request.Builder request = call.request(Op.OP_TRANSACT, items.get(0).fields.getKey());
    long bytes = 0;
    long encoded = 0;
    for (Item item : items) {
      try {
        Checks.sizes(item.fields.getKey(), item.fields.getValue(), item.fields.getIfUnchanged());
      } catch (HengeException unfit) {
        throw unfit.ofItem(request.getItemsCount());
      }
      bytes += Session.payload(item.fields);
      encoded += CodedOutputStream.computeMessageSize(Request.ITEMS_FIELD_NUMBER, item.fields);
      request.addItems(item.fields);
    }
    if (bytes > BYTES_MAX) {
      throw Checks.invalid("the transaction has " + bytes + " bytes of keys, values and contexts, and may have 4 MiB "
          + "at most: split it");
    }
    if (encoded > ENCODED_BYTES_MAX) {
      throw Checks.invalid("the transaction has " + items.size() + " items, which is too many to send: split it");
    }
    return request;
  }
}
