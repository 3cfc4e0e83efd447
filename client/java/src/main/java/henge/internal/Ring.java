package henge.internal;

import com.google.protobuf.ByteString;
import henge.v1.AdminOuterClass.RingBucket;
import henge.v1.AdminOuterClass.RingReply;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;

/** One version of the ring, indexed for looking up the owners of a key. It is immutable, so threads share it. */
public final class Ring {
  private static final int SLOTS = 16_384;
  private static final int CRC_POLYNOMIAL = 0x1021;

  public final RingReply reply;
  public final Map<String, RingBucket> buckets = new HashMap<>();
  private final List<List<String>> owners;

  Ring(RingReply reply) {
    this.reply = reply;
    var addresses = new HashMap<Integer, String>();
    reply.getNodesList().forEach(node -> addresses.put(node.getId(), node.getAddress()));
    reply.getBucketsList().forEach(bucket -> buckets.put(bucket.getName(), bucket));
    owners = reply.getRangesList().stream().map(range -> range.getOwnersList().stream().map(addresses::get).toList())
        .toList();
  }

  /** Returns the addresses of the key's owners, in the order in which to ask them. */
  public List<String> owners(String name, ByteString key) {
    RingBucket bucket = buckets.getOrDefault(name, RingBucket.getDefaultInstance());
    int partition = bucket.hasHome() ? bucket.getHome() : slot(key);
    if (!bucket.hasHome() && bucket.getTabletsCount() > 0) {
      int tablet = search(bucket.getTabletsCount(), at -> bucket.getTablets(at).getLastSlot(), partition);
      partition = bucket.getTablets(tablet).getPartition();
    }
    return owners.isEmpty() ? List.of() : owners.get(search(owners.size(), at -> reply.getRanges(at).getLast(),
        partition));
  }

  private static int search(int count, IntUnaryOperator lastOf, int wanted) {
    int low = 0;
    for (int high = count - 1; low < high;) {
      int middle = (low + high) / 2;
      if (lastOf.applyAsInt(middle) < wanted) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns the key's hash tag, or the whole key if it has none. */
  public static ByteString tag(ByteString key) {
    int open = find(key, '{', 0);
    int close = find(key, '}', open);
    return close < key.size() && close > open + 1 ? key.substring(open + 1, close) : key;
  }

  /** Returns the key's hash slot, from the CRC16-XMODEM of its {@link #tag}. */
  public static int slot(ByteString key) {
    ByteString tag = tag(key);
    int crc = 0;
    for (int at = 0; at < tag.size(); at++) {
      crc ^= (tag.byteAt(at) & 0xff) << Byte.SIZE;
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        crc = (crc << 1) ^ (crc >> (Short.SIZE - 1) & 1) * CRC_POLYNOMIAL;
      }
    }
    return crc & (SLOTS - 1);
  }

  private static int find(ByteString key, char wanted, int from) {
    int at = from;
    while (at < key.size() && key.byteAt(at) != wanted) {
      at++;
    }
    return at;
  }
}
