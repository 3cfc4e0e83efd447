package henge.internal;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.function.IntSupplier;

/**
 * Bounds the requests in flight, in number and in bytes. Further ones wait here, where they are sure to have had no
 * effect if their time runs out. The oldest call comes first, so a call of several steps doesn't queue anew for each.
 */
public final class Turns {
  private static final int BYTES_MAX = 16 << 20;

  private final Loop loop;
  private final IntSupplier requestsMax;
  private final NavigableSet<Waiter> waiting = new TreeSet<>(
      Comparator.comparingDouble((Waiter waiter) -> waiter.callBegun).thenComparingLong(waiter -> waiter.number));
  private long lastNumber;
  private int requests;
  private long bytes;
  private boolean admitting;

  private static final class Waiter {
    double callBegun;
    long number;
    int bytes;
    double until;
    Runnable onTurn;
    Runnable onMiss;
    Future<?> timer;
  }

  Turns(Loop loop, IntSupplier requestsMax) {
    this.loop = loop;
    this.requestsMax = requestsMax;
  }

  /** Takes a turn if one is free and nobody waits. */
  public boolean tryTake(int size) {
    return waiting.isEmpty() && take(size);
  }

  /** Runs {@code onTurn} with a turn that was taken before {@code until}, or else {@code onMiss}. */
  public void await(double callBegun, int size, double until, Runnable onTurn, Runnable onMiss) {
    var waiter = new Waiter();
    waiter.callBegun = callBegun;
    waiter.number = ++lastNumber;
    waiter.bytes = size;
    waiter.until = until;
    waiter.onTurn = onTurn;
    waiter.onMiss = onMiss;
    waiter.timer = loop.schedule(until - Loop.now(), () -> {
      waiting.remove(waiter);
      onMiss.run();
      admit();
    });
    waiting.add(waiter);
    admit();
  }

  public void giveBack(int size) {
    requests--;
    bytes -= size;
    admit();
  }

  private boolean take(int size) {
    if (requests > 0 && (requests >= requestsMax.getAsInt() || bytes + size > BYTES_MAX)) {
      return false;
    }
    requests++;
    bytes += size;
    return true;
  }

  /** Starts the waiters for which there is room. Once the client is closed, all of them miss their turn. */
  void admit() {
    // A request may end at once and give its turn back. That must not recurse through the whole queue.
    if (admitting) {
      return;
    }
    admitting = true;
    try {
      while (!waiting.isEmpty()) {
        Waiter first = waiting.first();
        boolean missed = loop.isClosed() || Loop.now() > first.until;
        if (!missed && !take(first.bytes)) {
          return;
        }
        waiting.pollFirst();
        first.timer.cancel(false);
        (missed ? first.onMiss : first.onTurn).run();
      }
    } finally {
      admitting = false;
    }
  }
}
