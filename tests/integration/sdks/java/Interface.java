import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints a line for each public declaration of the package henge. Its argument is the directory of those classes. */
final class Interface {
  private Interface() {}

  public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    try (Stream<Path> files = Files.list(Path.of(arguments[0]))) {
      for (String file : files.map(path -> path.getFileName().toString()).toList()) {
        if (file.matches("\\w+\\.class")) {
          printClass(Class.forName("henge." + file.replace(".class", "")));
        }
      }
    }
  }

  private static void printClass(Class<?> type) throws ReflectiveOperationException {
    if (!Modifier.isPublic(type.getModifiers())) {
      return;
    }
    String name = type.getName();
    System.out.println(name + (type.isInterface() ? ": interface" : ": class"));
    printSupertypes(name, type);
    if (!Modifier.isFinal(type.getModifiers()) && !type.isSealed()) {
      // A further abstract method would break the programs that implement the type.
      System.out.println(name + ": can be extended, and needs only " + Arrays.stream(type.getMethods())
          .filter(method -> Modifier.isAbstract(method.getModifiers())).map(Method::getName).sorted().toList());
    }
    for (Executable constructor : type.getConstructors()) {
      System.out.println(name + ": new" + parameters(constructor));
    }
    for (Method method : type.getMethods()) {
      // What the JDK's classes pass on differs between its versions.
      if (!method.isSynthetic() && method.getDeclaringClass().getPackageName().equals("henge")) {
        System.out.println(name + ": " + (Modifier.isStatic(method.getModifiers()) ? "static " : "")
            + method.getGenericReturnType().getTypeName() + " " + method.getName() + parameters(method));
      }
    }
    for (Field field : type.getFields()) {
      boolean isStatic = Modifier.isStatic(field.getModifiers());
      boolean isConstant = isStatic && (field.getType().isPrimitive() || field.getType() == String.class);
      System.out.println(name + ": " + Modifier.toString(field.getModifiers()) + " "
          + field.getGenericType().getTypeName() + " " + field.getName() + (isConstant ? " = " + field.get(null) : ""));
    }
    for (Class<?> nested : type.getDeclaredClasses()) {
      printClass(nested);
    }
  }

  private static void printSupertypes(String name, Class<?> type) {
    for (Class<?> base = type; base != null; base = base.getSuperclass()) {
      if (base != type && base != Object.class && Modifier.isPublic(base.getModifiers())) {
        System.out.println(name + ": is a " + base.getName());
      }
      if (base.getPackageName().equals("henge")) {
        for (Type implemented : base.getGenericInterfaces()) {
          System.out.println(name + ": is a " + implemented.getTypeName());
        }
      }
    }
  }

  private static String parameters(Executable callable) {
    String list = names(callable.getGenericParameterTypes());
    String thrown = names(callable.getGenericExceptionTypes());
    return "(" + (callable.isVarArgs() ? list.replaceFirst("\\[]$", "...") : list) + ")"
        + (thrown.isEmpty() ? "" : " throws " + thrown);
  }

  private static String names(Type[] types) {
    return Arrays.stream(types).map(Type::getTypeName).collect(Collectors.joining(", "));
  }
}
