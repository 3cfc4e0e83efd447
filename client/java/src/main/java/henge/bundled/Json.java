package henge.bundled;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import com.google.gson.Strictness;
import com.google.gson.ToNumberPolicy;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.function.Function;

/** Turns the values of one type into JSON and back. Threads may share it. */
public final class Json {
  private static final Gson GSON = new GsonBuilder().setStrictness(Strictness.STRICT).disableHtmlEscaping()
      .serializeNulls().setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
      .registerTypeAdapterFactory(new KnownConstants())
      .registerTypeAdapter(byte[].class, asText(Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode))
      .registerTypeAdapter(Duration.class, asText(Duration::toString, Duration::parse))
      .registerTypeAdapter(Instant.class, asText(Instant::toString, Instant::parse))
      .registerTypeAdapter(LocalDate.class, asText(LocalDate::toString, LocalDate::parse))
      .registerTypeAdapter(LocalDateTime.class, asText(LocalDateTime::toString, LocalDateTime::parse))
      .registerTypeAdapter(LocalTime.class, asText(LocalTime::toString, LocalTime::parse))
      .registerTypeAdapter(OffsetDateTime.class, asText(OffsetDateTime::toString, OffsetDateTime::parse))
      .registerTypeAdapter(ZonedDateTime.class, asText(ZonedDateTime::toString, ZonedDateTime::parse))
      .create();

  private final TypeToken<?> type;

  /** Throws a RuntimeException if the type has no form in JSON, or takes other arguments. */
  public Json(Class<?> raw, Type... arguments) {
    type = arguments.length == 0 ? TypeToken.get(raw) : TypeToken.getParameterized(raw, arguments);
    GSON.getAdapter(type);
  }

  public byte[] write(Object value) {
    return GSON.toJson(value, type.getType()).getBytes(StandardCharsets.UTF_8);
  }

  /** Returns null for an empty text, and for JSON's null. */
  public Object read(byte[] json) throws CharacterCodingException {
    return GSON.fromJson(StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(json)).toString(), type);
  }

  private static <T> TypeAdapter<T> asText(Function<T, String> print, Function<String, T> parse) {
    return new TypeAdapter<T>() {
      @Override
      public void write(JsonWriter out, T value) throws IOException {
        out.value(print.apply(value));
      }

      @Override
      public T read(JsonReader in) throws IOException {
        return parse.apply(in.nextString());
      }
    }.nullSafe();
  }

  /** Refuses a constant that an enum lacks. Gson would read it as null, and an update would then erase it. */
  private static final class KnownConstants implements TypeAdapterFactory {
    @Override
    public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
      if (!type.getRawType().isEnum()) {
        return null;
      }
      TypeAdapter<T> lenient = gson.getDelegateAdapter(this, type);
      return new TypeAdapter<T>() {
        @Override
        public void write(JsonWriter out, T value) throws IOException {
          lenient.write(out, value);
        }

        @Override
        public T read(JsonReader in) throws IOException {
          boolean isNull = in.peek() == JsonToken.NULL;
          T constant = lenient.read(in);
          if (constant == null && !isNull) {
            throw new JsonParseException(type + " has no constant for the value at " + in.getPreviousPath());
          }
          return constant;
        }
      };
    }
  }
}
