import henge.HengeException;
import henge.Hook;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.ResourceBundle;
import java.util.function.Consumer;

/** The caller's hook and logger, which keep what they get until a test asks. */
final class Recorder implements Hook, System.Logger {
  private static final int CALLS_MAX = 1000;

  private final List<String> calls = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();
  private volatile boolean isFull;

  @Override
  public Consumer<Throwable> begin(String operation, String bucket) {
    return error -> {
      if (!isFull) {
        add(operation + " " + bucket + " " + (error == null ? "OK" : ((HengeException) error).code()));
      }
    };
  }

  private synchronized void add(String call) {
    if (!isFull) {
      calls.add(call);
      isFull = calls.size() == CALLS_MAX;
    }
  }

  synchronized List<String> takeCalls() {
    isFull = false;
    return take(calls);
  }

  synchronized List<String> takeLines() {
    return take(lines);
  }

  private static List<String> take(List<String> list) {
    List<String> taken = List.copyOf(list);
    list.clear();
    return taken;
  }

  @Override
  public String getName() {
    return "caller";
  }

  @Override
  public boolean isLoggable(Level level) {
    return level.getSeverity() >= Level.INFO.getSeverity();
  }

  @Override
  public synchronized void log(Level level, ResourceBundle bundle, String message, Throwable thrown) {
    if (isLoggable(level)) {
      lines.add(level.getName().toLowerCase(Locale.ROOT) + " " + message);
    }
  }

  @Override
  public void log(Level level, ResourceBundle bundle, String format, Object... parameters) {
    log(level, bundle, format, (Throwable) null);
  }
}
