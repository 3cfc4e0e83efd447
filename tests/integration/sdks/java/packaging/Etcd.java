import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.util.concurrent.ExecutionException;

/** Uses both clients in one process. A node of Henge stands in for etcd, so jetcd works if it hears UNIMPLEMENTED. */
public final class Etcd {
  private Etcd() {}

  public static void main(String[] arguments) throws InterruptedException {
    try (Client etcd = Client.builder().endpoints("http://" + arguments[0]).build()) {
      etcd.getKVClient().get(ByteSequence.from(new byte[1])).get();
    } catch (ExecutionException answer) {
      System.out.println("jetcd: " + answer.getCause());
    }
    Hello.main(arguments);
    System.exit(0); // Some releases of jetcd leave threads behind.
  }
}
