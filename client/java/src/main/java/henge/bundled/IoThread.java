package henge.bundled;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** The thread that serves the sockets and timers of a client. */
public final class IoThread {
  private static final int END_S = 5;

  final EventLoop loop =
      new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("henge-io", true), NioIoHandler.newFactory()).next();

  /** Starts the thread now, so that its maker learns if the system has none to give. */
  public IoThread() {
    loop.execute(() -> {});
  }

  /** Runs the task on this thread, or on the caller's once this one has ended. */
  public void run(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException ended) {
      task.run();
    }
  }

  public Future<?> schedule(long nanoseconds, Runnable task) {
    return loop.schedule(task, nanoseconds, TimeUnit.NANOSECONDS);
  }

  public boolean isCurrent() {
    return loop.inEventLoop();
  }

  /** Closes the remaining sockets, and waits for the end of the thread. */
  public void end() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(END_S, TimeUnit.SECONDS);
  }
}
