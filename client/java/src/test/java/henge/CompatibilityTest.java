package henge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Programs of release 0.6 have such method references, which compile only while the method has no overload. */
class CompatibilityTest extends Nodes {
  private static <T, R> Function<T, R> inferred(Function<T, R> function) {
    return function;
  }

  @Test
  void methodReferencesStayExact() throws Exception {
    control.putIf(key, bytes("1"), Condition.absent()).join();
    control.putIf(key, bytes("2"), inferred(Condition::value).apply(bytes("1"))).join();
    assertEquals(0, inferred(plain::range).apply(Range.prefix(key)).count());
    Read read = control.get(key).join();
    ExecutorService executor = Executors.newSingleThreadExecutor();
    assertEquals(Optional.of(bytes("2")), executor.submit(read::value).get());
    executor.submit(client::close).get();
    executor.shutdown();
    assertTrue(control.get(key).isCompletedExceptionally());
  }
}
