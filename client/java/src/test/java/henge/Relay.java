package henge;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A TCP relay to a node, which a test can slow down or break. */
final class Relay implements AutoCloseable {
  volatile int delayMs;
  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final List<Socket> frozen = new CopyOnWriteArrayList<>();
  private boolean broken;

  Relay(String node) throws IOException {
    threads.submit(() -> {
      while (true) {
        connect(listener.accept(), node.split(":"));
      }
    });
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Lets the present connections pass nothing more, as a frozen node behind a load balancer does. */
  void freeze() {
    frozen.addAll(sockets);
  }

  synchronized void setBroken(boolean now) throws IOException {
    broken = now;
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private synchronized void connect(Socket near, String[] node) throws IOException {
    if (broken) {
      near.close();
      return;
    }
    var far = new Socket(node[0], Integer.parseInt(node[1]));
    sockets.addAll(List.of(near, far));
    threads.submit(() -> pass(near, far));
    threads.submit(() -> pass(far, near));
  }

  private Void pass(Socket from, Socket to) throws IOException, InterruptedException {
    try (from; to) {
      to.setTcpNoDelay(true);
      byte[] buffer = new byte[1 << 16];
      for (int size = from.getInputStream().read(buffer); size > 0; size = from.getInputStream().read(buffer)) {
        Thread.sleep(frozen.contains(from) ? Long.MAX_VALUE : delayMs);
        to.getOutputStream().write(buffer, 0, size);
      }
      return null;
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    setBroken(true);
    threads.shutdownNow();
  }
}
