package henge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.ResourceBundle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A token function or a logger that misbehaves. */
class FaultyFunctionsTest extends Nodes {
  private final Relay relay = new Relay(ENDPOINTS.split(",")[0]);
  private final HengeClient.Builder builder = HengeClient.builder(relay.address()).endpointsOnly(true).timeout(LONG);
  private final CompletableFuture<String> never = new CompletableFuture<>();

  /** A logger that does the same for each line. */
  private record Acting(Consumer<String> action) implements System.Logger {
    @Override
    public String getName() {
      return "acting";
    }

    @Override
    public boolean isLoggable(Level level) {
      return true;
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String line, Throwable thrown) {
      action.accept(line);
    }

    @Override
    public void log(Level level, ResourceBundle bundle, String format, Object... values) {
      action.accept(format);
    }
  }

  FaultyFunctionsTest() throws IOException {}

  @AfterEach
  void endTheFaults() throws IOException {
    never.complete("late");
    relay.close();
  }

  @Test
  void aTokenFunctionThatHangsLeavesTheLastTokenInUse() throws IOException {
    var hangs = new AtomicBoolean();
    var hanging = new AtomicInteger();
    builder.tokenSupplier(() -> hangs.get() ? hanging.incrementAndGet() + never.join() : "first");
    try (HengeClient far = builder.connect()) {
      hangs.set(true);
      for (int round = 0; round < 2; round++) {
        relay.setBroken(false);
        far.bucket("default").get(key).join();
      }
      assertEquals(1, hanging.get());
    }
  }

  @Test
  void theFirstTokenMayBeSlow() {
    builder.tokenSupplier(() -> new CompletableFuture<String>().completeOnTimeout("slow", 1500, TimeUnit.MILLISECONDS)
        .join()).connect().close();
  }

  @Test
  void aLoggerThatBlocksOrThrowsStopsNothing() throws IOException {
    Consumer<String> throwing = line -> {
      throw new AssertionError();
    };
    for (Consumer<String> action : List.of(line -> never.join(), throwing)) {
      try (HengeClient far = builder.logger(new Acting(action)).connect()) {
        Lock lock = far.bucket("linearizable").blocking().lock(key, Duration.ofSeconds(1), LONG);
        relay.setBroken(true);
        lock.whenLost().join();
        relay.setBroken(false);
        far.bucket("linearizable").blocking().lock(key, LONG, LONG);
      }
      assertEquals(Optional.empty(), control.leader(key).join());
    }
  }

  @Test
  void aLoggerMayCloseTheClient() throws IOException {
    var made = new CompletableFuture<HengeClient>();
    var closed = new CompletableFuture<String>();
    try (HengeClient far = builder.logger(new Acting(line -> {
      made.join().close();
      closed.complete(line);
    })).connect()) {
      Lock lock = far.bucket("linearizable").blocking().lock(key, LONG, LONG);
      made.complete(far);
      relay.setBroken(false);
      assertEquals("lost the node " + relay.address() + ", and keeps dialing it: it closed the connection",
          closed.join());
      assertTrue(lock.whenLost().isDone());
    }
  }
}
