package io.tideline.spring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;
import tools.jackson.core.JacksonException;

/**
 * The Java types that JSON forgets. Models keep bytes and records in a message's metadata, and cast
 * them when the message comes back.
 *
 * <p>The types of a value have its shape: a class name for a leaf, a list for a list and a map for
 * a map. They are null where JSON gives the same type again.
 */
final class JsonTypes {

  private static final Logger LOG = LoggerFactory.getLogger(JsonTypes.class);

  private static final List<Class<?>> SIMPLE = List.of(byte[].class, Long.class, Float.class);

  /** Stored data must not choose any class of the application to be instantiated. */
  private static final String TRUSTED_PACKAGE = "org.springframework.ai.";

  private JsonTypes() {}

  static @Nullable Object of(@Nullable Object value) {
    if (value instanceof Map<?, ?> map) {
      Map<String, Object> types = new LinkedHashMap<>();
      map.forEach(
          (key, member) ->
              Optional.ofNullable(of(member)).ifPresent(type -> types.put(key.toString(), type)));
      return types.isEmpty() ? null : types;
    }
    if (value instanceof Collection<?> list) {
      List<@Nullable Object> types = new ArrayList<>();
      list.forEach(element -> types.add(of(element)));
      return types.stream().allMatch(Objects::isNull) ? null : types;
    }
    return value != null && isRestorable(value.getClass()) ? value.getClass().getName() : null;
  }

  /** A value whose class is gone, as after an upgrade of Spring AI, stays in JSON's types. */
  static Map<String, Object> restore(Map<String, Object> json, @Nullable Object types) {
    Map<String, Object> restored = new LinkedHashMap<>(json);
    if (types instanceof Map<?, ?> byKey) {
      byKey.forEach(
          (key, type) ->
              restored.computeIfPresent(key.toString(), (same, value) -> typed(value, type)));
    }
    return restored;
  }

  @SuppressWarnings("unchecked") // The keys of JSON are strings.
  private static Object typed(Object json, @Nullable Object type) {
    if (json instanceof List<?> list && type instanceof List<?> types) {
      List<@Nullable Object> typed = new ArrayList<>(list);
      for (int i = 0; i < Math.min(list.size(), types.size()); i++) {
        typed.set(i, list.get(i) == null ? null : typed(list.get(i), types.get(i)));
      }
      return typed;
    }
    if (json instanceof Map<?, ?> map && type instanceof Map<?, ?>) {
      return restore((Map<String, Object>) map, type);
    }
    return Stream.ofNullable(type instanceof String name ? classNamed(name) : null)
        .filter(JsonTypes::isRestorable)
        .<Object>map(found -> converted(json, found))
        .findAny()
        .orElse(json);
  }

  /** A record that has changed its form must not make the whole conversation unreadable. */
  private static Object converted(Object json, Class<?> type) {
    try {
      return ChatJson.MAPPER.convertValue(json, type);
    } catch (JacksonException e) {
      LOG.warn("metadata of the type {} stays in JSON's types", type.getName(), e);
      return json;
    }
  }

  private static @Nullable Class<?> classNamed(String name) {
    return ClassUtils.isPresent(name, null) ? ClassUtils.resolveClassName(name, null) : null;
  }

  private static boolean isRestorable(Class<?> type) {
    return SIMPLE.contains(type)
        || (type.getName().startsWith(TRUSTED_PACKAGE) && (type.isRecord() || type.isEnum()));
  }
}
