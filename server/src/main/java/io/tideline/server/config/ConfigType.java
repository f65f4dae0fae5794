package io.tideline.server.config;

import io.tideline.server.text.Quantities;
import java.util.OptionalLong;

/** How the text of a number is read. */
enum ConfigType {
  NUMBER("a whole number", ""),
  BYTES("a number of bytes, for example 1048576, 64KiB or 1MiB", " bytes"),
  AUTO_BYTES(
      "a number of bytes, for example 268435456 or 256MiB, or 0 for automatic",
      " bytes, or 0 for automatic"),
  MILLIS("a time in milliseconds, for example 5000, 5s or 24h", " ms"),
  MILLIS_OR_EVER("a time, for example 90d, or 0 for ever", " ms, or 0 for ever");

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
            case MILLIS, MILLIS_OR_EVER -> Quantities.millis(number);
          };
    } catch (IllegalArgumentException ambiguous) {
      throw new IllegalArgumentException(
          "is \"" + text + "\": " + ambiguous.getMessage(), ambiguous);
    }
    return value.orElseThrow(() -> TextForm.mustBe(text, description));
  }
}
