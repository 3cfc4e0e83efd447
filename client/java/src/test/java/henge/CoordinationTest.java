package henge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import henge.HengeException.ConditionFailed;
import henge.HengeException.NotApplied;
import henge.v1.Client.Op;
import io.grpc.Status.Code;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CoordinationTest extends Nodes {
  private static final Duration TTL = Duration.ofMillis(1500);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final String FIRST = ENDPOINTS.split(",")[0];

  private static HengeClient through(String endpoints) {
    return HengeClient.builder(endpoints).endpointsOnly(true).timeout(LONG).failoverTimeout(LONG).connect();
  }

  @Test
  void aLockOutlivesItsTtlAndTokensGrow() {
    CompletableFuture<Lock> next;
    long token;
    try (Lock first = control.lock(key, TTL, Duration.ZERO).join()) {
      failure(ConditionFailed.class, control.lock(key, TTL, TTL.plusMillis(500)));
      assertTrue(first.isHeld());
      token = first.token();
      next = control.lock(key, LONG, LONG);
    }
    try (Lock second = next.join()) {
      assertTrue(second.token() > token);
    }
  }

  @Test
  void aHolderWithoutNodesLearnsOfItsLoss() throws IOException {
    try (var relay = new Relay(FIRST); var far = through(relay.address())) {
      Lock lock = far.bucket("linearizable").lock(key, TTL, LONG).join();
      relay.setBroken(true);
      assertTrue(lock.whenLost().join().getMessage().contains(key));
      assertFalse(lock.isHeld());
      assertThrows(HengeException.LockLost.class, lock::close);
    }
  }

  @Test
  void aCancelledWaiterDoesNotKeepTheLock() {
    Lock first = control.lock(key, HOUR, LONG).join();
    CompletableFuture<Lock> waiter = control.lock(key, HOUR, HOUR);
    failure(ConditionFailed.class, control.lock(key, HOUR, Duration.ofMillis(100)));
    assertTrue(waiter.cancel(true));
    first.close();
    try (Lock third = control.lock(key, HOUR, LONG).join()) {
      assertTrue(third.token() > first.token());
    }
  }

  @Test
  void aCancelledCallSendsNothingMore() {
    var step = new CompletableFuture<Call>();
    var write = step.thenCompose(call -> call.send(call.request(Op.OP_SET, bytes(key)).setValue(bytes("1"))));
    var calls = new ArrayList<Call>();
    control.run(Operation.PUT, call -> {
      calls.add(call);
      return write;
    }).cancel(true);
    step.complete(calls.get(0));
    assertEquals(Code.CANCELLED, failure(NotApplied.class, write).code());
    assertEquals(List.of(), control.get(key).join().values());
  }

  @Test
  void aWatchReportsWhatChangedWhileItWasCutOff() throws IOException, InterruptedException {
    List.of("kept", "gone").forEach(name -> control.put(key + name, "1").join());
    var seen = new LinkedBlockingQueue<String>();
    try (var relay = new Relay(FIRST); var far = through(relay.address())) {
      Watch watch = far.bucket("linearizable").watchPrefix(key, change ->
          seen.add(change.key().toStringUtf8().replace(key, "") + change.values().size())).join();
      assertEquals(Set.of("kept1", "gone1"), new HashSet<>(List.of(seen.take(), seen.take())));
      relay.setBroken(true);
      control.delete(key + "gone").join();
      control.put(key + "new", "1").join();
      relay.setBroken(false);
      assertEquals(Set.of("gone0", "new1"), new HashSet<>(List.of(seen.take(), seen.take())));
      control.delete(key + "kept").join();
      assertEquals("kept0", seen.take());
      watch.close();
      watch.whenEnded().join();
    }
  }

  @Test
  void aWatchEndsWithALastingError() {
    assertEquals(Code.NOT_FOUND, failure(NotApplied.class, client.bucket("none").watch(key, change -> { })).code());
    Watch watch = control.watch(key, change -> {
      throw new IllegalStateException();
    }).join();
    control.put(key, "1").join();
    failure(IllegalStateException.class, watch.whenEnded());
  }

  @Test
  void closingTheClientEndsWhatWaits() {
    Lock lock = control.lock(key, HOUR, LONG).join();
    CompletableFuture<Lock> waiter = control.lock(key, HOUR, HOUR);
    Watch watch = plain.watch(key, change -> { }).join();
    plain.get(key).thenRun(client::close).join();
    assertEquals(Code.CANCELLED, failure(NotApplied.class, waiter).code());
    assertEquals(Code.CANCELLED, failure(NotApplied.class, watch.whenEnded()).code());
    assertTrue(lock.whenLost().join().getMessage().contains("closed"));
  }

  @Test
  void blockedCallbacksStallNothing() throws InterruptedException {
    var entered = new CountDownLatch(32);
    var gate = new CompletableFuture<Void>();
    var updates = IntStream.range(0, 32).mapToObj(at -> plain.update(key + at, read -> {
      plain.get(key).join();
      entered.countDown();
      gate.join();
      return Edit.put("1");
    })).toList();
    entered.await();
    plain.put(key, "1").join();
    gate.complete(null);
    updates.forEach(update -> assertTrue(update.join().written()));
  }

  @Test
  void onlyACommandThatReadsLeavesAFrozenNode() throws IOException {
    try (var relay = new Relay(FIRST); var far = HengeClient.builder(relay.address()).endpointsOnly(true).connect()) {
      Bucket typed = far.bucket("typed").withTimeout(LONG);
      typed.execute("SET", key, "1").join();
      relay.freeze();
      var write = typed.execute("INCR", key);
      assertEquals(bytes("1"), typed.execute("GET", key).join().getText());
      relay.setBroken(false);
      failure(HengeException.OutcomeUnknown.class, write);
      assertEquals(bytes("1"), typed.execute("GET", key).join().getText());
    }
  }

  @Test
  void readsPassOverASlowNodeAndComeBack() throws IOException {
    // The client sees only the relays' addresses, so it recognizes neither node as an owner, and chooses by speed
    // alone.
    try (var relay = new Relay(FIRST); var other = new Relay(ENDPOINTS.split(",")[1]);
        var far = through(relay.address() + "," + other.address())) {
      Bucket bucket = far.bucket("default");
      // If the awaited state never comes, the test's timeout ends these loops.
      while (coordinators(bucket).size() < 2) {
        Thread.onSpinWait();
      }
      relay.delayMs = 40;
      Set<Integer> quick = coordinators(bucket);
      while (quick.size() > 1) {
        quick = coordinators(bucket);
      }
      try (var direct = through(other.address())) {
        assertEquals(coordinators(direct.bucket("default")), quick);
      }
      relay.delayMs = 0;
      while (coordinators(bucket).size() < 2 || coordinators(bucket).size() < 2) {
        Thread.onSpinWait();
      }
    }
  }

  /**
   * Returns the nodes that serve 30 reads. If neither of two nodes is preferred, the chance that one node serves all
   * reads is 1 in 2^29.
   */
  private Set<Integer> coordinators(Bucket bucket) {
    return new HashSet<>(IntStream.range(0, 30).mapToObj(at -> bucket.get(key).join().facts().getCoordinator())
        .toList());
  }
}
