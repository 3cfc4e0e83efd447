import henge.HengeException;
import henge.Watch;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** The listener of one watch, which keeps the state that it was told. */
final class Watcher implements Consumer<Watch.Change> {
  private final long pauseMs;
  private final Map<String, String> state = new HashMap<>();
  private int changes;
  private volatile String ended;

  Watcher(long pauseMs) {
    this.pauseMs = pauseMs;
  }

  @Override
  public void accept(Watch.Change change) {
    synchronized (this) {
      changes++;
      if (change.values().isEmpty()) {
        state.remove(change.key().toStringUtf8());
      } else {
        state.put(change.key().toStringUtf8(), change.values().get(0).toStringUtf8());
      }
    }
    long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pauseMs);
    while (until - System.nanoTime() > 0) {
      LockSupport.parkNanos(until - System.nanoTime());
    }
  }

  /** Returns the number of keys. */
  synchronized int onFirstState(Watch watch) {
    watch.whenEnded().exceptionally(error -> {
      ended = ((HengeException) Caller.cause(error)).code().name();
      return null;
    });
    return state.size();
  }

  synchronized Map<String, Object> describe() {
    var description = new HashMap<String, Object>(Map.of("state", Map.copyOf(state), "changes", changes));
    description.put("ended", ended);
    return description;
  }
}
