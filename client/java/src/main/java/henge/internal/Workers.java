package henge.internal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * A bounded pool of threads for tasks that may block. Any thread may use it.
 *
 * <p>A task may make a call and wait for it, and the end of that call is a task, too. With a plain bound, the waiting
 * tasks could take all threads and never end. So a task has a depth: the number of running tasks that have caused it.
 * Each depth may use some threads that the lesser ones may not.
 */
final class Workers implements Executor {
  static final int DEPTHS = 4;
  static final int THREADS_PER_DEPTH = 16;
  private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(10);
  private static final ThreadLocal<Task> RUNNING = new ThreadLocal<>();

  private final int threadsMax;
  private final ThreadFactory factory;
  private final Consumer<Runnable> later;
  private final ReentrantLock lock = new ReentrantLock();
  // The lock guards the rest.
  private final List<Deque<Task>> queues = new ArrayList<>();
  private final Deque<Condition> idle = new ArrayDeque<>();
  private int threads;
  private int busy;
  /** A thread is on its way to the queues. It summons the next one, so that a burst of tasks needs few wake-ups. */
  private boolean summoned;
  private boolean startFailed;
  private boolean ended;

  private static final class Task {
    final Task cause;
    final int depth;
    /** Null once the task has ended. */
    volatile Runnable work;

    Task(Runnable work, Task cause) {
      this.work = work;
      this.cause = cause;
      depth = cause == null ? 0 : cause.depth + 1;
    }
  }

  /**
   * Makes a pool without threads.
   *
   * @param threadsMax the bound for tasks of depth 0
   * @param later runs a task after a pause; the pool uses it to try again when the system has refused a thread
   */
  Workers(int threadsMax, ThreadFactory factory, Consumer<Runnable> later) {
    this.threadsMax = threadsMax;
    this.factory = factory;
    this.later = later;
    for (int depth = 0; depth < DEPTHS; depth++) {
      queues.add(new ArrayDeque<>());
    }
  }

  /** Starts the thread that stays until the end, or throws OutOfMemoryError if the system refuses it. */
  void start() {
    locked(this::startThread);
  }

  @Override
  public void execute(Runnable work) {
    add(work, null);
  }

  /** Returns an executor for tasks that the present thread may wait for. */
  Executor forCaller() {
    Task running = RUNNING.get();
    return running == null ? this : work -> add(work, running);
  }

  /** Lets each thread end once no task is left. A later task gets a new thread. */
  void end() {
    locked(() -> {
      ended = true;
      startFailed = false;
      idle.forEach(Condition::signal);
      summon();
    });
  }

  private void add(Runnable work, Task origin) {
    Task cause = origin;
    while (cause != null && (cause.work == null || cause.depth == DEPTHS - 1)) {
      cause = cause.cause;
    }
    var task = new Task(work, cause);
    boolean orphaned;
    lock.lock();
    try {
      queues.get(task.depth).add(task);
      summon();
      orphaned = ended && threads == 0 && queues.get(task.depth).remove(task);
    } finally {
      lock.unlock();
    }
    if (orphaned) {
      work.run();
    }
  }

  /** Returns the deepest queue whose first task may begin now, or null. */
  private Deque<Task> due() {
    for (int depth = DEPTHS - 1; depth >= 0 && busy < threadsMax + depth * THREADS_PER_DEPTH; depth--) {
      if (!queues.get(depth).isEmpty()) {
        return queues.get(depth);
      }
    }
    return null;
  }

  private void summon() {
    if (summoned || due() == null) {
      return;
    }
    if (!idle.isEmpty()) {
      // The thread that has rested least comes first, so that spare threads reach their end.
      summoned = true;
      idle.pop().signal();
    } else if (!startFailed) {
      try {
        startThread();
      } catch (OutOfMemoryError refused) {
        pauseStarts();
      }
    }
  }

  /** Leaves the tasks to the present threads for a while. */
  private void pauseStarts() {
    if (!ended) {
      startFailed = true;
      later.accept(() -> locked(() -> {
        startFailed = false;
        summon();
      }));
    }
  }

  private void startThread() {
    factory.newThread(this::work).start();
    threads++;
    summoned = true;
  }

  private void work() {
    Condition wake = lock.newCondition();
    for (Task task = next(wake, true); task != null; task = next(wake, false)) {
      RUNNING.set(task);
      try {
        task.work.run();
      } catch (RuntimeException | Error thrown) {
        Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), thrown);
      }
      task.work = null;
      Thread.interrupted(); // An interrupt that was meant for this task must not reach the next one.
    }
  }

  /** Waits for a task. Returns null if the thread shall end. */
  private Task next(Condition wake, boolean isNew) {
    lock.lock();
    try {
      if (isNew) {
        summoned = false;
      } else {
        busy--;
      }
      boolean spare = false;
      while (due() == null) {
        if (ended || (spare && threads > 1)) {
          threads--;
          return null;
        }
        spare = rest(wake);
      }
      Task task = due().remove();
      busy++;
      summon();
      return task;
    } finally {
      lock.unlock();
    }
  }

  /** Waits for a summons, and returns true if none has come. */
  private boolean rest(Condition wake) {
    idle.push(wake);
    try {
      wake.awaitNanos(IDLE_NS);
    } catch (InterruptedException stray) {
      // Only the pool ends its threads, so this counts as a rest that is over.
    }
    boolean unwanted = idle.remove(wake);
    if (!unwanted) {
      summoned = false;
    }
    return unwanted;
  }

  private void locked(Runnable action) {
    lock.lock();
    try {
      action.run();
    } finally {
      lock.unlock();
    }
  }
}
