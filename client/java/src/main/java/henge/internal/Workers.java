package henge.internal;

import static henge.internal.Backlog.DEPTHS;

import henge.internal.Backlog.Task;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * A bounded pool of threads for tasks that may block. Any thread may use it.
 *
 * <p>A task may make a call and wait for it, and the end of that call is a task, too. With a plain bound, the waiting
 * tasks could take all threads and never end. So a task has a depth: the number of running tasks that have caused it.
 * Each depth may use some threads that the lesser ones may not.
 *
 * <p>The tasks may also wait for a call that another thread has made, which the pool can't see. So it adds spare
 * threads while its queue stands still. The awaited call has mostly begun before those of the waiting tasks, or else
 * after them all, so spare threads serve the oldest and the newest call in turn. The last ones serve only calls that
 * are older than the standstill, and thus any number of tasks may wait for such a call.
 */
final class Workers implements Executor {
  static final int THREADS_PER_DEPTH = 16;
  static final int SPARES_PER_LOOK = 16;
  static final int SPARES_FOR_OLD_CALLS = 48;
  private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(10);
  private static final ScopedValue<Task> RUNNING = ScopedValue.newInstance();

  private final int threadsMax;
  private final int sparesMax;
  private final ThreadFactory factory;
  private final Consumer<Runnable> later;
  private final Runnable onExhausted;
  private final AtomicLong calls = new AtomicLong();
  private final ReentrantLock lock = new ReentrantLock();
  // The lock guards the rest.
  private final Backlog backlog = new Backlog();
  private final Deque<Condition> idle = new ArrayDeque<>();
  private int threads;
  /** The running tasks, without those on spare threads. */
  private int busy;
  private int spares;
  private int sparesAllowed;
  private boolean isTurnOfNewest;
  /** The newest call of which a task of depth 0 has begun in its turn. */
  private long newestServed;
  /** Whether such a task has begun since the last look. */
  private boolean hasMoved;
  private boolean isLookDue;
  private boolean isExhausted;
  /** A thread is on its way to the backlog. It summons the next one, so that a burst of tasks needs few wake-ups. */
  private boolean summoned;
  private boolean startFailed;
  private boolean ended;

  /**
   * Makes a pool without threads.
   *
   * @param threadsMax the bound for tasks of depth 0, while their queue moves
   * @param sparesMax the bound for the spare threads that serve any call
   * @param later runs a task after a pause; the pool uses it to look at the tasks that have got no thread
   * @param onExhausted runs once in a standstill that has used up those spare threads, and must not block
   */
  Workers(int threadsMax, int sparesMax, ThreadFactory factory, Consumer<Runnable> later, Runnable onExhausted) {
    this.threadsMax = threadsMax;
    this.sparesMax = sparesMax;
    this.factory = factory;
    this.later = later;
    this.onExhausted = onExhausted;
  }

  /** Starts the thread that stays until the end, or throws OutOfMemoryError if the system refuses it. */
  void start() {
    locked(this::startThread);
  }

  @Override
  public void execute(Runnable work) {
    add(new Task(work, null, 0, calls.incrementAndGet()));
  }

  /** Runs the work ahead of all ordinary tasks, also while those block their threads. */
  void executeUrgently(Runnable work) {
    add(new Task(work, null, DEPTHS - 1, 0));
  }

  /** Returns an executor for the tasks of a call that begins now, and that the present thread may wait for. */
  Executor forCaller() {
    Task origin = RUNNING.isBound() ? RUNNING.get() : null;
    long call = calls.incrementAndGet();
    return work -> {
      // Skipping these causes keeps the chain of causes short.
      Task cause = origin;
      int depth = 0;
      while (cause != null && (cause.work == null || cause.depth == DEPTHS - 1)) {
        depth = cause.work == null ? depth : DEPTHS - 1;
        cause = cause.cause;
      }
      add(new Task(work, cause, cause == null ? depth : Math.max(depth, cause.depth + 1), call));
    };
  }

  /** Lets each thread end once no task is left. A later task gets a new thread. */
  void end() {
    locked(() -> {
      ended = true;
      startFailed = false;
      isLookDue = false; // The timer may have ended with the client.
      idle.forEach(Condition::signal);
      summon();
    });
  }

  private void add(Task task) {
    boolean orphaned;
    lock.lock();
    try {
      backlog.add(task);
      summon();
      orphaned = ended && threads == 0 && backlog.remove(task);
    } finally {
      lock.unlock();
    }
    if (orphaned) {
      task.work.run();
    }
  }

  /** Returns the task whose turn it is, or null if there is none or its depth may use no further thread. */
  private Task inTurn() {
    for (int depth = DEPTHS - 1; depth >= 0 && busy < threadsMax + depth * THREADS_PER_DEPTH; depth--) {
      Task first = backlog.first(depth);
      if (first != null) {
        return first;
      }
    }
    return null;
  }

  private Task forSpareThread() {
    if (spares >= sparesAllowed || backlog.isEmpty()) {
      return null;
    }
    Task oldest = backlog.ofOldestCall();
    if (spares >= sparesMax) {
      return oldest.call <= newestServed ? oldest : null;
    }
    return isTurnOfNewest ? backlog.ofNewestCall() : oldest;
  }

  /** Takes a task that may begin now, or returns null. */
  private Task take() {
    Task task = inTurn();
    if (task != null) {
      busy++;
      if (task.depth == 0) {
        hasMoved = true;
        newestServed = Math.max(newestServed, task.call);
      }
    } else {
      task = forSpareThread();
      if (task == null) {
        return null;
      }
      spares++;
      task.isOnSpareThread = true;
      isTurnOfNewest = !isTurnOfNewest;
    }
    backlog.remove(task);
    return task;
  }

  private void summon() {
    if (summoned || backlog.isEmpty()) {
      return;
    }
    if (inTurn() == null && forSpareThread() == null) {
      lookLater();
    } else if (!idle.isEmpty()) {
      // The thread that has rested least comes first, so that needless threads reach their end.
      summoned = true;
      idle.pop().signal();
    } else if (!startFailed) {
      try {
        startThread();
      } catch (OutOfMemoryError refused) {
        // The present threads get the tasks until the next look.
        startFailed = !ended;
        lookLater();
      }
    }
  }

  private void lookLater() {
    if (!isLookDue) {
      isLookDue = true;
      hasMoved = false;
      later.accept(() -> locked(this::look));
    }
  }

  private void look() {
    isLookDue = false;
    startFailed = false;
    if (hasMoved || backlog.isEmpty()) {
      sparesAllowed = 0;
      isExhausted = false;
    } else {
      sparesAllowed = Math.min(spares + SPARES_PER_LOOK, sparesMax + SPARES_FOR_OLD_CALLS);
      if (spares >= sparesMax && !isExhausted) {
        isExhausted = true;
        onExhausted.run();
      }
      lookLater();
    }
    summon();
  }

  private void startThread() {
    factory.newThread(this::work).start();
    threads++;
    summoned = true;
  }

  private void work() {
    Condition wake = lock.newCondition();
    for (Task task = next(wake, null); task != null; task = next(wake, task)) {
      try {
        ScopedValue.where(RUNNING, task).run(task.work);
      } catch (RuntimeException | Error thrown) {
        Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), thrown);
      }
      task.work = null;
      Thread.interrupted(); // An interrupt that was meant for this task must not reach the next one.
    }
  }

  /** Waits for the task that follows {@code last}, which is null in a new thread. Returns null to end the thread. */
  private Task next(Condition wake, Task last) {
    lock.lock();
    try {
      if (last == null) {
        summoned = false;
      } else if (last.isOnSpareThread) {
        spares--;
      } else {
        busy--;
      }
      boolean needless = false;
      while (true) {
        Task task = take();
        summon();
        if (task != null) {
          return task;
        }
        if (ended || (needless && threads > 1)) {
          threads--;
          return null;
        }
        needless = rest(wake);
      }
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
