package io.tideline.server.config;

import io.tideline.server.text.Quantities;
import java.util.List;
import java.util.OptionalLong;

/** How the text of a number is read. */
enum ConfigType {
  NUMBER("a whole number", ""),
  BYTES("a number of bytes, for example 1048576, 64KiB or 1MiB", " bytes"),
  AUTO_BYTES(
      "a number of bytes, for example 268435456 or 256MiB, or 0 for automatic",
      " bytes, or 0 for automatic"),
  MILLIS("a time in milliseconds, for example 5000, 5s or 24h", " ms"),
  MILLIS_OR_EVER("a time, for example 90d, or 0 for ever", " ms, or 0 for ever"),
  MILLIS_OR_NEVER("a time, for example 24h, or 0 for never", " ms, or 0 for never");

  private final String description;
  private final String unit;

  ConfigType(String description, String unit) {
    this.description = description;
    this.unit = unit;
  }

  /** For messages: what stands behind a number. */
  String unit() {
    return unit;
  }

  /** With the largest unit that gives a whole number. */
  String show(long value) {
    return switch (this) {
      case NUMBER -> Long.toString(value);
      case BYTES, AUTO_BYTES ->
          inUnits(value, List.of("B", "KiB", "MiB", "GiB", "TiB"), 1024, 1024, 1024, 1024);
      case MILLIS, MILLIS_OR_EVER, MILLIS_OR_NEVER ->
          inUnits(value, List.of("ms", "s", "m", "h", "d"), 1000, 60, 60, 24);
    };
  }

  private static String inUnits(long value, List<String> units, int... steps) {
    long count = value;
    int unit = 0;
    while (unit < steps.length && count % steps[unit] == 0) {
      count /= steps[unit++];
    }
    return value == 0 ? "0" : count + units.get(unit);
  }

  /**
   * The number of the text, in the type's smallest unit.
   *
   * @throws IllegalArgumentException if it is none; the message follows the name of the key
   */
  long parse(String text) {
    String number = text.replace("_", "");
    if (number.matches("-?[0-9]{1,18}")) {
      return Long.parseLong(number);
    }
    OptionalLong value;
    try {
      value =
          switch (this) {
            case NUMBER -> OptionalLong.empty();
            case BYTES, AUTO_BYTES -> Quantities.bytes(number);
            case MILLIS, MILLIS_OR_EVER, MILLIS_OR_NEVER -> Quantities.millis(number);
          };
    } catch (IllegalArgumentException ambiguous) {
      throw new IllegalArgumentException(
          "is \"" + text + "\": " + ambiguous.getMessage(), ambiguous);
    }
    return value.orElseThrow(() -> TextForm.mustBe(text, description));
  }
}
