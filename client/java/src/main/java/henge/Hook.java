package henge;

import java.util.function.Consumer;

/**
 * Runs around each call with all its retries, for traces and metrics. An update, a batch, a page, a count or a delete
 * of a range, and a wait for a lock are one call each. Watches and the renewals of locks are none. An exception of the
 * hook is logged, and changes nothing about the call.
 */
@FunctionalInterface
public interface Hook {
  /**
   * Runs on the thread that makes the call, before anything is sent.
   *
   * @param operation the kind of call, such as "get" or "put_if"
   * @return what gets the call's error, or null for a success, just before the caller does; maybe on another thread
   */
  Consumer<Throwable> begin(String operation, String bucket);
}
