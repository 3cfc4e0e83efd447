package henge;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** A test with a client of the nodes that tests/integration/sdks/sdk_test.py has started, and a key of its own. */
@Timeout(value = 40, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class Nodes {
  static final String ENDPOINTS = Objects.requireNonNull(System.getenv("HENGE_ENDPOINTS"),
      "HENGE_ENDPOINTS is not set: run tests/integration/sdks/sdk_test.py java");
  static final Duration LONG = Duration.ofSeconds(30);

  final HengeClient client = HengeClient.builder(ENDPOINTS).timeout(LONG).connect();
  final Bucket plain = client.bucket("default");
  final Bucket control = client.bucket("linearizable");
  final String key = "{" + UUID.randomUUID() + "}";

  @AfterEach
  void closeClient() {
    client.close();
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static <T extends Throwable> T failure(Class<T> kind, CompletableFuture<?> call) {
    return assertInstanceOf(kind, assertThrows(CompletionException.class, call::join).getCause());
  }
}
