package henge.bundled;

import com.google.gson.JsonParseException;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.Currency;
import java.util.Date;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/** The types that are one string, number or boolean in JSON. Unlike Gson's own adapters, these change no value. */
final class JsonScalars {
  /** Reading a longer number would take long. */
  private static final int NUMBER_CHARACTERS_MAX = 10_000;
  private static final Map<Class<?>, Scalar<?>> SCALARS = new HashMap<>();

  /** A number or a boolean may also come as a string, as it does in the key of a map. */
  static final class Scalar<T> extends TypeAdapter<T> {
    private final JsonToken token;
    private final Function<T, String> print;
    private final Function<String, T> parse;

    private Scalar(JsonToken token, Function<T, String> print, Function<String, T> parse) {
      this.token = token;
      this.print = print;
      this.parse = parse;
    }

    String text(T value) {
      return print.apply(value);
    }

    @Override
    public void write(JsonWriter out, T value) throws IOException {
      if (value instanceof Number number) {
        out.value(number);
      } else if (value instanceof Boolean flag) {
        out.value(flag);
      } else {
        out.value(text(value));
      }
    }

    @Override
    public T read(JsonReader in) throws IOException {
      JsonToken found = in.peek();
      if (found != token && found != JsonToken.STRING) {
        throw new JsonParseException("expected a " + token + " but found " + found + " at " + in.getPath());
      }
      String text = found == JsonToken.BOOLEAN ? String.valueOf(in.nextBoolean()) : in.nextString();
      try {
        return parse.apply(text);
      } catch (RuntimeException unfit) {
        throw new JsonParseException("the value at " + in.getPreviousPath() + " doesn't fit: " + unfit, unfit);
      }
    }
  }

  static {
    add(JsonToken.BOOLEAN, JsonScalars::flag, Boolean.class, boolean.class);
    add(JsonToken.STRING, JsonScalars::character, Character.class, char.class);
    add(JsonToken.NUMBER, text -> decimal(text).byteValueExact(), Byte.class, byte.class);
    add(JsonToken.NUMBER, text -> decimal(text).shortValueExact(), Short.class, short.class);
    add(JsonToken.NUMBER, text -> decimal(text).intValueExact(), Integer.class, int.class);
    add(JsonToken.NUMBER, text -> decimal(text).longValueExact(), Long.class, long.class);
    add(JsonToken.NUMBER, text -> finite(Float.valueOf(text)), Float.class, float.class);
    add(JsonToken.NUMBER, text -> finite(Double.valueOf(text)), Double.class, double.class);
    add(JsonToken.NUMBER, text -> new BigInteger(bounded(text)), BigInteger.class);
    add(JsonToken.NUMBER, JsonScalars::decimal, BigDecimal.class);
    add(JsonToken.NUMBER, JsonScalars::anyNumber, Number.class);
    add(JsonToken.STRING, text -> text, String.class);
    add(JsonToken.STRING, UUID::fromString, UUID.class);
    add(JsonToken.STRING, URI::create, URI.class);
    add(JsonToken.STRING, Currency::getInstance, Currency.class);
    add(JsonToken.STRING, Duration::parse, Duration.class);
    add(JsonToken.STRING, Instant::parse, Instant.class);
    add(JsonToken.STRING, LocalDate::parse, LocalDate.class);
    add(JsonToken.STRING, LocalDateTime::parse, LocalDateTime.class);
    add(JsonToken.STRING, LocalTime::parse, LocalTime.class);
    add(JsonToken.STRING, MonthDay::parse, MonthDay.class);
    add(JsonToken.STRING, OffsetDateTime::parse, OffsetDateTime.class);
    add(JsonToken.STRING, OffsetTime::parse, OffsetTime.class);
    add(JsonToken.STRING, Period::parse, Period.class);
    add(JsonToken.STRING, text -> Year.of(Integer.parseInt(text)), Year.class);
    add(JsonToken.STRING, YearMonth::parse, YearMonth.class);
    add(JsonToken.STRING, ZonedDateTime::parse, ZonedDateTime.class);
    add(JsonToken.STRING, ZoneId::of, ZoneId.class);
    add(JsonToken.STRING, ZoneOffset::of, ZoneOffset.class);
    SCALARS.put(byte[].class,
        new Scalar<byte[]>(JsonToken.STRING, Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode));
    SCALARS.put(Date.class, new Scalar<Date>(JsonToken.STRING, date -> date.toInstant().toString(),
        text -> Date.from(Instant.parse(text))));
    SCALARS.put(Locale.class, new Scalar<Locale>(JsonToken.STRING, Locale::toLanguageTag,
        text -> new Locale.Builder().setLanguageTag(text).build()));
  }

  private JsonScalars() {}

  /** Returns null if the type is no scalar. */
  @SuppressWarnings("unchecked") // Each class has the scalar for its own values.
  static <T> Scalar<T> of(Class<?> type) {
    boolean isRegion = type.getSuperclass() == ZoneId.class && type != ZoneOffset.class;
    return (Scalar<T>) SCALARS.get(isRegion ? ZoneId.class : type);
  }

  /** Returns a Long or a Double, unless that would change the number. */
  static Number anyNumber(String text) {
    BigDecimal exact = decimal(text);
    if (text.chars().allMatch(one -> one == '-' || Character.isDigit(one))) {
      BigInteger whole = exact.toBigInteger();
      return whole.bitLength() < Long.SIZE ? Long.valueOf(whole.longValue()) : whole;
    }
    double near = Double.parseDouble(text);
    return Double.isFinite(near) && BigDecimal.valueOf(near).compareTo(exact) == 0 ? Double.valueOf(near) : exact;
  }

  private static void add(JsonToken token, Function<String, Object> parse, Class<?>... types) {
    for (Class<?> type : types) {
      SCALARS.put(type, new Scalar<>(token, Object::toString, parse));
    }
  }

  private static boolean flag(String text) {
    require(text.equals("true") || text.equals("false"), "it is neither true nor false");
    return text.equals("true");
  }

  private static char character(String text) {
    require(text.length() == 1, "it is not one character");
    return text.charAt(0);
  }

  private static BigDecimal decimal(String text) {
    return new BigDecimal(bounded(text));
  }

  private static String bounded(String text) {
    require(text.length() <= NUMBER_CHARACTERS_MAX, "it has too many digits");
    return text;
  }

  private static Number finite(Number number) {
    require(Double.isFinite(number.doubleValue()), "it is out of range");
    return number;
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalArgumentException(otherwise);
    }
  }
}
