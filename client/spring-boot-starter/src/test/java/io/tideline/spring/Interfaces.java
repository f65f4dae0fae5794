package io.tideline.spring;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;

/** Finds what an adapter leaves to its interface. */
final class Interfaces {

  private Interfaces() {}

  static List<String> inherited(Class<?> face, Class<?> adapter) {
    return Stream.of(adapter.getMethods())
        .filter(method -> method.getDeclaringClass() == face)
        .filter(method -> !Modifier.isStatic(method.getModifiers()))
        .map(
            method ->
                Stream.of(method.getParameterTypes())
                    .map(Class::getSimpleName)
                    .collect(joining(", ", method.getName() + "(", ")")))
        .toList();
  }
}
