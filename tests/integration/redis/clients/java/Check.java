import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.params.SetParams;

/** Writes with Jedis, and continues with Lettuce. Arguments: plain or cluster, and the ports of three nodes. */
public class Check {
  public static void main(String[] args) {
    var first = new HostAndPort("127.0.0.1", Integer.parseInt(args[1]));
    var second = "redis://127.0.0.1:" + args[2];
    if (args[0].equals("cluster")) {
      try (var jedis = RedisClusterClient.create(first);
          var lettuce = io.lettuce.core.cluster.RedisClusterClient.create(second)) {
        same(jedis.getClusterNodes().size(), 3);
        same(lettuce.getPartitions().size(), 3);
        check(jedis, lettuce.connect().sync());
      }
      return;
    }
    try (var jedis = RedisClient.create(first);
        var lettuce = io.lettuce.core.RedisClient.create(second)) {
      var commands = lettuce.connect().sync();
      check(jedis, commands);
      commands.multi();
      commands.incr("java:n");
      same(commands.exec().get(0), 1L);
      try (var transaction = jedis.multi()) {
        transaction.incr("java:n");
        same(transaction.exec(), List.of(2L));
      }
    }
  }

  static void check(UnifiedJedis jedis, RedisClusterCommands<String, String> lettuce) {
    for (int i = 0; i < 10; i++) {
      var key = "java:" + i;
      same(jedis.set(key, "1", SetParams.setParams().nx().ex(100)), "OK");
      same(jedis.set(key, "5", SetParams.setParams().nx()), null);
      same(lettuce.incr(key), 2L);
      same(jedis.eval("return redis.call('get', KEYS[1])", 1, key), "2");
    }
    var fields = Map.of("a", "1", "b", "2");
    same(jedis.hset("java", fields), 2L);
    same(jedis.hgetAll("java"), fields);
    same(lettuce.hgetall("java"), fields);
    same(lettuce.del("java", "java:0", "java:1"), 3L);
  }

  static void same(Object got, Object wanted) {
    if (!Objects.equals(got, wanted)) {
      throw new AssertionError("got " + got + ", wanted " + wanted);
    }
  }
}
