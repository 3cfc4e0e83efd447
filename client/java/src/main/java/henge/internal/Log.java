package henge.internal;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Passes lines to the application's logger, in order and off the I/O thread, since a logger may block. A line must name
 * no key, value or token. Any thread may use this class.
 */
public final class Log {
  private static final int WAITING_MAX = 10_000;

  private final Logger logger;
  private final Executor blocking;
  private CompletableFuture<Void> written = CompletableFuture.completedFuture(null);
  private int waiting;

  Log(Logger logger, Executor blocking) {
    this.logger = logger;
    this.blocking = blocking;
  }

  public void warn(String line) {
    add(Level.WARNING, line);
  }

  void inform(String line) {
    add(Level.INFO, line);
  }

  /** Returns a future that completes once the logger has had all lines so far. */
  synchronized CompletableFuture<Void> whenWritten() {
    return written;
  }

  private synchronized void add(Level level, String line) {
    if (waiting < WAITING_MAX) {
      waiting++;
      written = written.thenRunAsync(() -> logger.log(level, line), blocking).handle((none, thrown) -> countOff());
    }
  }

  private synchronized Void countOff() {
    waiting--;
    return null;
  }
}
