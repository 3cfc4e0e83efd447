package henge;

import henge.bundled.Json;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * Turns the values of a program into bytes and back. Several threads may use a codec at once. With Jackson, one is
 * {@code Codec.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, Cart.class))}.
 */
public interface Codec<T> {
  /** The first half of a codec. */
  @FunctionalInterface
  interface Encoder<T> {
    byte[] encode(T value) throws Exception;
  }

  /** The second half of a codec. */
  @FunctionalInterface
  interface Decoder<T> {
    T decode(byte[] bytes) throws Exception;
  }

  /** Returns the bytes to store. An exception fails the call with INVALID_ARGUMENT. */
  byte[] encode(T value) throws Exception;

  /** Returns the value of stored bytes. An exception or null fails the call with INVALID_ARGUMENT. */
  T decode(byte[] bytes) throws Exception;

  static <T> Codec<T> of(Encoder<T> encoder, Decoder<T> decoder) {
    Objects.requireNonNull(encoder, "encoder");
    Objects.requireNonNull(decoder, "decoder");
    return new Codec<>() {
      @Override
      public byte[] encode(T value) throws Exception {
        return encoder.encode(value);
      }

      @Override
      public T decode(byte[] bytes) throws Exception {
        return decoder.decode(bytes);
      }
    };
  }

  /**
   * Returns a codec for JSON. It maps records and other classes by the names of their fields, and reads no annotations.
   * Fields may be numbers, booleans, strings, enums, arrays, collections, maps, byte arrays (as Base64), a UUID, URI,
   * Locale or Currency, a Date or the values of java.time (as ISO 8601), or further such classes. It refuses the JDK's
   * other classes, and local classes. It skips fields that the class lacks, so an update drops those.
   */
  static <T> Codec<T> json(Class<T> type) {
    return json(type, new Type[0]);
  }

  /** Returns a JSON codec for a generic type: {@code Codec<List<Item>> items = Codec.json(List.class, Item.class)}. */
  @SuppressWarnings("unchecked") // Java can't tie T to the arguments, so the caller answers for them.
  static <T> Codec<T> json(Class<? super T> generic, Type... arguments) {
    try {
      var json = new Json(generic, arguments);
      return of(json::write, bytes -> (T) json.read(bytes));
    } catch (RuntimeException unfit) {
      throw Checks.invalid(generic.getName() + " doesn't fit the JSON codec, so use Codec.of() with a library such as "
          + "Jackson: " + unfit.getMessage().lines().findFirst().orElse(""));
    }
  }
}
