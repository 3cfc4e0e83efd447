package henge.internal;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/** The tasks of {@link Workers} that have not begun, in a queue for each depth and by the age of their calls. */
final class Backlog {
  static final int DEPTHS = 4;

  private final List<Set<Task>> queues = new ArrayList<>();
  private final NavigableSet<Task> byAge =
      new TreeSet<>(Comparator.comparingLong((Task task) -> task.call).thenComparingLong(task -> task.number));
  private long lastNumber;

  static final class Task {
    final Task cause;
    final int depth;
    /** Orders the calls by their beginning. */
    final long call;
    /** Null once the task has ended. */
    volatile Runnable work;
    boolean isOnSpareThread;
    private long number;

    Task(Runnable work, Task cause, int depth, long call) {
      this.work = work;
      this.cause = cause;
      this.depth = depth;
      this.call = call;
    }
  }

  Backlog() {
    for (int depth = 0; depth < DEPTHS; depth++) {
      queues.add(new LinkedHashSet<>());
    }
  }

  void add(Task task) {
    task.number = ++lastNumber;
    queues.get(task.depth).add(task);
    byAge.add(task);
  }

  boolean remove(Task task) {
    byAge.remove(task);
    return queues.get(task.depth).remove(task);
  }

  boolean isEmpty() {
    return byAge.isEmpty();
  }

  /** Returns the task of this depth that has waited longest, or null. */
  Task first(int depth) {
    Set<Task> queue = queues.get(depth);
    return queue.isEmpty() ? null : queue.iterator().next();
  }

  Task ofOldestCall() {
    return byAge.first();
  }

  Task ofNewestCall() {
    return byAge.last();
  }
}
