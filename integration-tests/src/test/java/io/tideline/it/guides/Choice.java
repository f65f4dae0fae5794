package io.tideline.it.guides;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Which of the commands that take long are run: all with {@code -Dtideline.scale=full}, else none.
 * With {@code -Dtideline.pages=REGEX}, those are run in whose "PAGE: COMMAND" it is found.
 */
final class Choice {

  static final String OTHERS = "takes long; see -Dtideline.scale=full and -Dtideline.pages";

  private static final boolean FULL = "full".equals(System.getProperty("tideline.scale"));
  private static final @Nullable String PATTERN = System.getProperty("tideline.pages");

  private Choice() {}

  static boolean has(String page, String command) {
    return PATTERN == null ? FULL : Pattern.compile(PATTERN).matcher(page + ": " + command).find();
  }

  /** With a pattern, only pages are read that have a command for it. */
  static boolean has(Page page) {
    return PATTERN == null
        || page.blocks(Kind.COMMANDS, Kind.SESSION).stream()
            .flatMap(block -> Command.of(block).stream())
            .anyMatch(command -> has(page.name(), command.toString()));
  }
}
