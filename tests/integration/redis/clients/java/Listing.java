import io.lettuce.core.ScanIterator;
import java.util.ArrayList;
import java.util.function.Supplier;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/** For each line of input, prints what KEYS, SCAN and DBSIZE count, and flushes. Arguments: a library and a port. */
public class Listing {
  public static void main(String[] args) {
    int port = Integer.parseInt(args[1]);
    Supplier<String> countAndFlush = args[0].equals("jedis") ? withJedis(port) : withLettuce(port);
    while (IO.readln() != null) {
      IO.println(countAndFlush.get());
    }
    System.exit(0);
  }

  static Supplier<String> withJedis(int port) {
    var jedis = RedisClusterClient.create(new HostAndPort("127.0.0.1", port));
    IO.println(jedis.getClusterNodes().size());
    return () -> {
      int keys = jedis.keys("*").size();
      int scanned = jedis.scanIteration(10, "*").collect(new ArrayList<>()).size();
      String counts = keys + " " + scanned + " " + jedis.dbSize();
      jedis.flushAll();
      return counts;
    };
  }

  static Supplier<String> withLettuce(int port) {
    var connection = io.lettuce.core.cluster.RedisClusterClient.create("redis://127.0.0.1:" + port).connect();
    var lettuce = connection.sync();
    IO.println(connection.getPartitions().size());
    return () -> {
      int keys = lettuce.keys("*").size();
      String counts = keys + " " + ScanIterator.scan(lettuce).stream().count() + " " + lettuce.dbsize();
      lettuce.flushall();
      return counts;
    };
  }
}
