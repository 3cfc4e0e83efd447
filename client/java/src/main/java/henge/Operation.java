package henge;

import java.util.Locale;

/** The kinds of calls. All SDKs give a hook the same names for them. */
enum Operation {
  GET, PUT, DELETE, PUT_IF, DELETE_IF, UPDATE, TOUCH, PERSIST, INCREMENT, GET_MANY, PUT_MANY, DELETE_MANY, SCAN, RANGE,
  EXECUTE, LOCK, UNLOCK, CREATE_BUCKET, TRANSACT, COUNT_RANGE, DELETE_RANGE, WATCH, BATCH;

  final String label = name().toLowerCase(Locale.ROOT);

  /** A watch is no call to a hook. Nor is a batch of the application's own calls, each of which is one. */
  boolean isHooked() {
    return this != WATCH && this != BATCH;
  }

  /** Returns whether the result lasts until the application closes it. */
  boolean claims() {
    return this == LOCK || this == WATCH;
  }
}
