package henge.bundled;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import com.google.gson.Strictness;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Turns the values of one type into JSON and back. Threads may share it. */
public final class Json {
  private static final Gson GSON = new GsonBuilder().setStrictness(Strictness.STRICT)
      .setObjectToNumberStrategy(in -> JsonScalars.anyNumber(in.nextString()))
      .registerTypeAdapterFactory(new KnownConstants()).registerTypeAdapterFactory(new ExactScalars()).create();

  private final TypeToken<?> type;

  /** Throws a RuntimeException if the type has no form in JSON, or takes other arguments. */
  public Json(Class<?> raw, Type... arguments) {
    type = arguments.length == 0 ? TypeToken.get(raw) : TypeToken.getParameterized(raw, arguments);
    JsonShapes.check(type.getType());
    GSON.getAdapter(type);
  }

  public byte[] write(Object value) throws IOException, IllegalAccessException {
    var text = new StringWriter();
    JsonShapes.write(new JsonWriter(text), value);
    // Unlike getBytes(), an encoder refuses half a surrogate pair.
    ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text.toString().toCharArray()));
    byte[] bytes = new byte[encoded.remaining()];
    encoded.get(bytes);
    return bytes;
  }

  /** Returns null for an empty text, and for JSON's null. */
  public Object read(byte[] json) throws CharacterCodingException {
    return GSON.fromJson(StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(json)).toString(), type);
  }

  private static final class ExactScalars implements TypeAdapterFactory {
    @Override
    public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
      TypeAdapter<T> scalar = JsonScalars.of(type.getRawType());
      return scalar == null || type.getRawType().isPrimitive() ? scalar : scalar.nullSafe();
    }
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
