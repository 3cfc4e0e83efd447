package henge.bundled;

import com.google.gson.stream.JsonWriter;
import henge.bundled.JsonScalars.Scalar;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Says which classes fit JSON, and writes their values. Gson would write null for a value of an anonymous or local
 * class, and read none, without an error.
 */
final class JsonShapes {
  private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
    @Override
    protected List<Field> computeValue(Class<?> type) {
      return findFields(type);
    }
  };

  private JsonShapes() {}

  /** Throws unless stored values can be read into the type. */
  static void check(Type type) {
    check(type, new HashSet<>());
  }

  private static void check(Type type, Set<Type> seen) {
    if (!seen.add(type)) {
      return;
    }
    switch (type) {
      case ParameterizedType generic -> {
        check(generic.getRawType(), seen);
        Arrays.stream(generic.getActualTypeArguments()).forEach(argument -> check(argument, seen));
      }
      case GenericArrayType array -> check(array.getGenericComponentType(), seen);
      case WildcardType wildcard -> check(wildcard.getUpperBounds()[0], seen);
      case Class<?> plain when JsonScalars.of(plain) == null && !plain.isEnum() -> checkClass(plain, seen);
      default -> { }
    }
  }

  private static void checkClass(Class<?> type, Set<Type> seen) {
    if (!Modifier.isStatic(type.getModifiers()) && (type.isLocalClass() || type.isAnonymousClass())) {
      throw new IllegalArgumentException(type.getName() + " is a local class: make it a record or a static class");
    }
    if (type.isArray()) {
      check(type.getComponentType(), seen);
    } else if (!Collection.class.isAssignableFrom(type) && !Map.class.isAssignableFrom(type)) {
      FIELDS.get(type).forEach(field -> check(field.getGenericType(), seen));
    }
  }

  private static List<Field> findFields(Class<?> type) {
    var fields = new ArrayList<Field>();
    var names = new HashSet<String>();
    for (Class<?> one = type; one != null && one != Object.class && one != Record.class; one = one.getSuperclass()) {
      if (one.isHidden() || (one.getName().startsWith("java.") && !one.isInterface())) {
        throw new IllegalArgumentException(one.getName() + " has no form in JSON");
      }
      for (Field field : one.getDeclaredFields()) {
        if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) != 0 || field.isSynthetic()) {
          continue;
        }
        if (!names.add(field.getName())) {
          throw new IllegalArgumentException(type.getName() + " has two fields named " + field.getName());
        }
        field.setAccessible(true);
        fields.add(field);
      }
    }
    return List.copyOf(fields);
  }

  static void write(JsonWriter out, Object value) throws IOException, IllegalAccessException {
    Scalar<Object> scalar = value == null ? null : JsonScalars.of(value.getClass());
    if (value == null) {
      out.nullValue();
    } else if (scalar != null) {
      scalar.write(out, value);
    } else if (value instanceof Enum<?> constant) {
      out.value(constant.name());
    } else if (value instanceof Collection<?> items) {
      out.beginArray();
      for (Object item : items) {
        write(out, item);
      }
      out.endArray();
    } else if (value.getClass().isArray()) {
      out.beginArray();
      for (int at = 0; at < Array.getLength(value); at++) {
        write(out, Array.get(value, at));
      }
      out.endArray();
    } else if (value instanceof Map<?, ?> map) {
      out.beginObject();
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        write(out.name(nameOf(entry.getKey())), entry.getValue());
      }
      out.endObject();
    } else {
      out.beginObject();
      for (Field field : FIELDS.get(value.getClass())) {
        write(out.name(field.getName()), field.get(value));
      }
      out.endObject();
    }
  }

  private static String nameOf(Object key) {
    if (key instanceof Enum<?> constant) {
      return constant.name();
    }
    Scalar<Object> scalar = key == null ? null : JsonScalars.of(key.getClass());
    if (scalar == null) {
      throw new IllegalArgumentException("the key of a map must be a string, a number or another single value");
    }
    return scalar.text(key);
  }
}
