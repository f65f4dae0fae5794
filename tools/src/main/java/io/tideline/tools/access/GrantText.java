package io.tideline.tools.access;

import io.tideline.client.access.Grant;
import io.tideline.client.access.Right;
import io.tideline.client.access.Role;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Grants as people write them: {@code writer:chat_*}, {@code read,edit:inbox}, {@code operator},
 * {@code admin}.
 *
 * @param grants one, or those of {@code admin}
 */
record GrantText(List<Grant> grants) {
  private static final String ADMIN = "admin";

  /** Reads one word. */
  static final class Converter implements ITypeConverter<GrantText> {
    @Override
    public GrantText convert(String text) {
      if (text.equals(ADMIN)) {
        return new GrantText(Grant.admin());
      }
      int colon = text.indexOf(':');
      String names = colon < 0 ? text : text.substring(0, colon);
      String stores = colon < 0 ? "" : text.substring(colon + 1);
      Set<Right> rights = EnumSet.noneOf(Right.class);
      for (String name : names.split(",", -1)) {
        rights.addAll(rightsOf(name));
      }
      if (rights.stream().anyMatch(right -> right.isOnStores() == stores.isEmpty())) {
        throw new TypeConversionException(
            stores.isEmpty()
                ? "'" + text + "' names no stores; write them after a colon, like writer:chat_*"
                : "'"
                    + text
                    + "' has permissions on the cluster; write those alone, like operator");
      }
      return new GrantText(List.of(new Grant(stores, rights)));
    }

    private static Set<Right> rightsOf(String name) {
      return named(Role.values(), name)
          .map(Role::rights)
          .or(() -> named(Right.values(), name).map(Set::of))
          .orElseThrow(
              () ->
                  new TypeConversionException(
                      "'"
                          + name
                          + "' is none of "
                          + words(List.of(Role.values()), ", ")
                          + ", "
                          + words(List.of(Right.values()), ", ")
                          + "; admin stands alone"));
    }

    private static <E extends Enum<E>> Optional<E> named(E[] all, String name) {
      return Arrays.stream(all).filter(one -> word(one).equals(name)).findFirst();
    }
  }

  static List<Grant> all(List<GrantText> words) {
    return words.stream().flatMap(word -> word.grants().stream()).toList();
  }

  /** As {@link Converter} reads them, with spaces between; by the names of roles where they fit. */
  static String write(List<Grant> grants) {
    return grants.equals(Grant.admin())
        ? ADMIN
        : grants.stream().map(GrantText::write).collect(Collectors.joining(" "));
  }

  private static String write(Grant grant) {
    String rights =
        Arrays.stream(Role.values())
            .filter(role -> role.rights().equals(grant.rights()))
            .map(GrantText::word)
            .findFirst()
            .orElseGet(() -> words(List.copyOf(grant.rights()), ","));
    return grant.stores().isEmpty() ? rights : rights + ":" + grant.stores();
  }

  static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  private static String words(List<? extends Enum<?>> values, String between) {
    return values.stream().map(GrantText::word).collect(Collectors.joining(between));
  }
}
