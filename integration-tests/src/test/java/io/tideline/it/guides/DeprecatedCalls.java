package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;

import io.tideline.client.Filter;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the three clients mark as deprecated, and how a use of each looks. It reads examples as
 * text, so an option that reaches its call through a variable escapes it.
 */
final class DeprecatedCalls {

  /** A deprecated name, and the test whether some code uses it. */
  private record Use(String name, Predicate<String> isIn) {}

  /** A member after its comment. Its indentation tells how deeply it is nested. */
  private static final Pattern TYPESCRIPT_MEMBER =
      Pattern.compile("(?s)@deprecated.*?\\*/\\n( +)(?:async )?(\\w+)([(?:])");

  private static final Pattern TYPESCRIPT_OWNER = Pattern.compile("(?m)^export \\w+ (\\w+)");
  private static final Pattern TYPESCRIPT_HEIR =
      Pattern.compile("(?m)^(?:export )?(?:interface|type) (\\w+)([^{;]*)");
  private static final Pattern TYPESCRIPT_METHOD =
      Pattern.compile("(?m)^  (?:async )?(\\w+)\\(([^)]*)\\)");

  /** Its decorators, its name and its parameters. */
  private static final Pattern PYTHON_METHOD =
      Pattern.compile("(?s)\\n    (@.*?)(?:async )?def (\\w+)\\((.*?)\\) ->");

  private static final Pattern PYTHON_PARAMETER = Pattern.compile("(\\w+): ");
  private static final Pattern PYTHON_CLASS = Pattern.compile("(?m)^class (\\w+)(?:\\((\\w+)\\))?");
  private static final Pattern PYTHON_FIELD =
      Pattern.compile("(?m)^    (\\w+): .*\\n    \"\"\"Deprecated:");

  private final List<Use> uses = new ArrayList<>();

  DeprecatedCalls() throws IOException, ClassNotFoundException {
    addJava();
    addTypeScript();
    for (Path file : files("client/python/src/tideline/_async", ".py")) {
      addPythonMethods(Files.readString(file));
    }
    addPythonFields(Files.readString(CHECKOUT.resolve("client/python/src/tideline/messenger.py")));
  }

  /** The deprecated names that this code uses, in whichever language it is. */
  List<String> usedBy(String code) {
    return uses.stream().filter(use -> use.isIn().test(code)).map(Use::name).distinct().toList();
  }

  /** Those below a folder of the checkout. */
  static List<Path> files(String folder, String ending) throws IOException {
    try (Stream<Path> below = Files.walk(CHECKOUT.resolve(folder))) {
      return below.filter(file -> file.toString().endsWith(ending)).sorted().toList();
    }
  }

  private void addJava() throws IOException, ClassNotFoundException {
    Path root = CHECKOUT.resolve("client/src/main/java");
    List<Class<?>> types = new ArrayList<>();
    for (Path file : files("client/src/main/java", ".java")) {
      String name = root.relativize(file).toString().replace(".java", "").replace('/', '.');
      if (!name.contains("-")) {
        Class<?> type = Class.forName(name, false, Filter.class.getClassLoader());
        types.addAll(List.of(type.getNestMembers()));
      }
    }
    types.removeIf(type -> !Modifier.isPublic(type.getModifiers()));
    for (Class<?> type : types) {
      if (type.isAnnotationPresent(Deprecated.class)) {
        String name = type.getCanonicalName().substring(type.getPackageName().length() + 1);
        uses.add(new Use(name, finds("\\b" + Pattern.quote(name) + "\\b")));
      }
    }
    List<Method> methods =
        types.stream()
            .flatMap(type -> Stream.of(type.getDeclaredMethods()))
            .filter(method -> Modifier.isPublic(method.getModifiers()))
            .toList();
    Set<String> present =
        methods.stream()
            .filter(method -> !method.isAnnotationPresent(Deprecated.class))
            .map(Method::getName)
            .collect(Collectors.toSet());
    methods.stream()
        .filter(method -> method.isAnnotationPresent(Deprecated.class))
        .forEach(method -> addJavaMethod(method, present.contains(method.getName())));
  }

  /** A method with a namesake is known by its class, or by the filter that it takes. */
  private void addJavaMethod(Method method, boolean hasNamesake) {
    String name = method.getName();
    String owner = method.getDeclaringClass().getNestHost().getSimpleName();
    int filterAt = List.of(method.getParameterTypes()).indexOf(Filter.class);
    if (!hasNamesake) {
      addCall(name);
    } else if (Modifier.isStatic(method.getModifiers())) {
      uses.add(new Use(owner + "." + name, finds("\\b" + owner + "\\." + name + "\\b")));
    } else if (filterAt >= 0) {
      String call = "\\." + name + "\\(" + "[^,()]+,".repeat(filterAt) + "\\s*Filter\\.";
      uses.add(new Use(owner + "." + name, finds(call)));
    } else {
      uses.add(new Use(owner + "." + name, finds("\\b" + owner + "\\b").and(calls(name))));
    }
  }

  private void addTypeScript() throws IOException {
    StringBuilder all = new StringBuilder();
    for (Path file : files("client/typescript/src", ".ts")) {
      if (!file.startsWith(CHECKOUT.resolve("client/typescript/src/gen"))) {
        all.append(Files.readString(file));
      }
    }
    String source = all.toString();
    for (MatchResult member : matches(TYPESCRIPT_MEMBER, source)) {
      String owner = lastBefore(member, TYPESCRIPT_OWNER, source);
      String name = member.group(2);
      switch (member.group(3)) {
        case "(" -> addCall(name);
        case ":" ->
            uses.add(new Use(owner + "." + name, finds("\\b" + owner + "\\." + name + "\\b")));
        default -> {
          int depth = member.group(1).length() / 2;
          for (String call : typeScriptCallsTaking(owner, source)) {
            addOption(call, name, depth, "(?:^|,)\\s*" + name + "\\s*(?:[:,]|$)");
          }
        }
      }
    }
  }

  private static List<String> typeScriptCallsTaking(String type, String source) {
    List<MatchResult> heirs = matches(TYPESCRIPT_HEIR, source);
    List<String> types = new ArrayList<>(List.of(type));
    for (int i = 0; i < types.size(); i++) {
      Predicate<String> namesIt = finds("\\b" + types.get(i) + "\\b");
      for (MatchResult heir : heirs) {
        if (namesIt.test(heir.group(2)) && !types.contains(heir.group(1))) {
          types.add(heir.group(1));
        }
      }
    }
    Predicate<String> namesOne = finds("\\b(" + String.join("|", types) + ")\\b");
    return matches(TYPESCRIPT_METHOD, source).stream()
        .filter(method -> namesOne.test(method.group(2)))
        .map(method -> method.group(1))
        .toList();
  }

  /** A keyword is deprecated if only a deprecated overload has it. */
  private void addPythonMethods(String source) {
    Set<String> present = new HashSet<>();
    for (MatchResult method : matches(PYTHON_METHOD, source)) {
      String call = method.group(2);
      boolean isDeprecated = method.group(1).contains("@deprecated");
      if (isDeprecated && !method.group(1).contains("@overload")) {
        addCall(call);
        continue;
      }
      for (MatchResult parameter : matches(PYTHON_PARAMETER, method.group(3))) {
        if (present.add(call + " " + parameter.group(1)) && isDeprecated) {
          addKeyword(call, parameter.group(1));
        }
      }
    }
  }

  /** PEP 702 cannot mark the field of a dataclass, so its docstring does. */
  private void addPythonFields(String source) {
    for (MatchResult field : matches(PYTHON_FIELD, source)) {
      String owner = lastBefore(field, PYTHON_CLASS, source);
      matches(PYTHON_CLASS, source).stream()
          .filter(type -> owner.equals(type.group(1)) || owner.equals(type.group(2)))
          .forEach(type -> addKeyword(type.group(1), field.group(1)));
    }
  }

  private void addCall(String name) {
    uses.add(new Use(name, calls(name)));
  }

  private void addKeyword(String call, String keyword) {
    addOption(call, keyword, 0, "(?:^|,)\\s*" + keyword + "=");
  }

  private void addOption(String call, String option, int depth, String written) {
    Pattern opening = Pattern.compile("\\b" + call + "\\(");
    Predicate<String> hasIt = finds(written);
    uses.add(
        new Use(
            option + " of " + call,
            code ->
                matches(opening, code).stream()
                    .anyMatch(found -> hasIt.test(arguments(code, found.end(), depth)))));
  }

  /** What stands so many brackets deep in the call whose arguments begin at {@code start}. */
  private static String arguments(String code, int start, int depth) {
    StringBuilder found = new StringBuilder();
    int level = 0;
    for (int i = start; i < code.length() && level >= 0; i++) {
      char next = code.charAt(i);
      if ("([{".indexOf(next) >= 0) {
        level++;
      } else if (")]}".indexOf(next) >= 0) {
        found.append(level-- == depth ? "," : "");
      } else if (level == depth) {
        found.append(next);
      }
    }
    return found.toString().replaceAll("(//|# ).*", "");
  }

  private static String lastBefore(MatchResult place, Pattern declaration, String source) {
    return matches(declaration, source.substring(0, place.start())).getLast().group(1);
  }

  private static Predicate<String> calls(String name) {
    return finds("(?:\\.|::)" + name + "\\b");
  }

  private static Predicate<String> finds(String pattern) {
    return Pattern.compile(pattern).asPredicate();
  }

  private static List<MatchResult> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().toList();
  }
}
