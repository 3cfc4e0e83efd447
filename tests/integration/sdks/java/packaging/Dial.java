import henge.HengeClient;
import henge.HengeException;
import java.nio.file.Path;

/** Connects once for each argument, which is ENDPOINT[,AUTHORITY[,CERTIFICATE,KEY]], and prints a line about it. */
public final class Dial {
  private Dial() {}

  public static void main(String[] arguments) {
    for (String argument : arguments) {
      String[] parts = argument.split(",");
      var builder = HengeClient.builder(parts[0]).endpointsOnly(true);
      if (parts.length == 2) {
        builder.tls(Path.of(parts[1]));
      } else if (parts.length > 2) {
        builder.tls(Path.of(parts[1]), Path.of(parts[2]), Path.of(parts[3]));
      }
      try (HengeClient client = builder.connect()) {
        client.bucket("default").blocking().put("dialed", argument);
        System.out.println("OK");
      } catch (HengeException error) {
        System.out.println(error.code() + " " + error.getMessage());
      }
    }
  }
}
