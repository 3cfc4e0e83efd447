package henge.internal;

import henge.bundled.Connection;
import henge.bundled.Rpc;
import henge.v1.Client.WatchFrame;
import henge.v1.Client.WatchOrders;
import henge.v1.Client.WatchReply;
import henge.v1.Client.WatchRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The watches of a connection, on one WatchMany stream, which ends with its last watch. The node sends one reply for
 * each that a watch asks for, and so skips the states that a slow reader has missed.
 */
public final class WatchStream implements Connection.Listener<WatchFrame> {
  /** Bounds the size of a message, since each of these orders has a key of up to 4 KiB. */
  private static final int OPENS_MAX = 512;

  /** The owner of a watch. */
  public interface Reader {
    void onReply(WatchReply reply);

    void onFailure(Failure failure);
  }

  double heardAt = Loop.now();
  private final Link link;
  private final Connection.Stream<WatchOrders> stream;
  private final Map<Long, Reader> readers = new HashMap<>();
  /** The orders that have not left, or null. */
  private WatchOrders.Builder orders;
  private long lastId;
  private boolean ended;

  WatchStream(Link link) {
    this.link = link;
    stream = link.connection.start(Rpc.WATCH_MANY, link.headers, this);
  }

  boolean hasEnded() {
    return ended;
  }

  /** Opens a watch, asks for its first reply, and returns its id. */
  public long open(WatchRequest request, Reader reader) {
    long id = ++lastId;
    readers.put(id, reader);
    orders().addOpen(WatchOrders.Open.newBuilder().setId(id).setRequest(request)).addNext(id);
    link.expectAnswer(0);
    if (orders.getOpenCount() == OPENS_MAX) {
      flush();
    }
    return id;
  }

  public void next(long id) {
    if (readers.containsKey(id)) {
      orders().addNext(id);
    }
  }

  public void close(long id) {
    if (readers.remove(id) != null) {
      orders().addClose(id);
    }
  }

  private WatchOrders.Builder orders() {
    if (orders == null) {
      orders = WatchOrders.newBuilder();
      link.loop.run(this::flush);
    }
    return orders;
  }

  private void flush() {
    if (orders != null && !ended) {
      stream.send(orders.build());
    }
    orders = null;
    // The node ends a stream without watches, so the next watch must begin a new one.
    if (readers.isEmpty() && !ended) {
      ended = true;
      stream.finish();
    }
  }

  @Override
  public void onMessage(WatchFrame frame) {
    link.noteLife();
    heardAt = Loop.now();
    for (WatchFrame.Item item : frame.getItemsList()) {
      Reader reader = item.getCode() == 0 ? readers.get(item.getId()) : readers.remove(item.getId());
      if (reader != null && item.getCode() == 0) {
        reader.onReply(item.getReply());
      } else if (reader != null) {
        reader.onFailure(Failure.refused(Failure.code(item.getCode()), link.address + ": " + item.getMessage()));
      }
    }
    if (readers.isEmpty()) {
      flush();
    }
  }

  @Override
  public void onEnd(Connection.Ending ending) {
    ended = true;
    fail(Failure.of(link.address, ending));
  }

  void fail(Failure why) {
    if (!ended) {
      ended = true;
      stream.cancel();
    }
    List<Reader> failed = List.copyOf(readers.values());
    readers.clear();
    failed.forEach(reader -> reader.onFailure(why));
  }
}
