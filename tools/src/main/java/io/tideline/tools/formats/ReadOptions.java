package io.tideline.tools.formats;

import io.tideline.tools.chat.TimeFormat;
import java.util.Map;
import java.util.Optional;

/**
 * What the user has said about an export. A reader that needs an answer which is not here throws a
 * {@link io.tideline.tools.cli.ToolException} that names the flag.
 *
 * @param times {@code --time-unit}, {@code --time-zone} and {@code --date-order}
 * @param columns {@code --column FIELD=NAME}, by field
 * @param conversation {@code --conversation}, for a file that does not name its own
 */
public record ReadOptions(
    TimeFormat times, Map<String, String> columns, Optional<String> conversation) {

  /** Nothing is said. */
  public static final ReadOptions NONE =
      new ReadOptions(TimeFormat.UNKNOWN, Map.of(), Optional.empty());
}
