package io.tideline.tools.formats;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.tools.chat.DateSurvey;
import io.tideline.tools.chat.OpenQuestionException;
import io.tideline.tools.chat.TimeFormat.DateOrder;
import io.tideline.tools.cli.BoundedLines;
import io.tideline.tools.formats.WhatsAppStamp.Spelling;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a first reading of a WhatsApp chat tells: who speaks, and the order of its dates. */
final class WhatsAppSurvey {
  /** Enough for a time, a name and the beginning of a text. */
  private static final int LINE_BYTES_MAX = 1 << 10;

  /** A bound on memory, ten times the largest group. */
  private static final int NAMES_MAX = 10_240;

  private final Set<String> speakers = new HashSet<>();
  private final Map<Spelling, DateSurvey> dates = new HashMap<>();
  private @Nullable String firstName;

  WhatsAppSurvey(ExportFile file, WhatsAppStamp.Style style) throws IOException {
    try (InputStream in = file.open()) {
      BoundedLines lines = new BoundedLines(in, LINE_BYTES_MAX);
      for (byte[] bytes = lines.next(); bytes != null; bytes = lines.next()) {
        String line = new String(bytes, UTF_8);
        WhatsAppStamp stamp = style.find(line);
        if (stamp != null) {
          add(stamp, WhatsAppText.of(line.substring(stamp.end()), Set.of()));
        }
      }
    }
  }

  private void add(WhatsAppStamp stamp, @Nullable WhatsAppText said) {
    // After the first message, a line without a sender may be typed, so it proves nothing.
    if (stamp.time().needsOrder() && (said != null || firstName == null)) {
      dates
          .computeIfAbsent(stamp.spelling(), _ -> DateSurvey.ofLinesSince(WhatsAppChat.FIRST_YEAR))
          .add(stamp.time());
    }
    if (said != null && firstName == null) {
      firstName = said.sender();
    }
    if (said != null && !said.isMarked() && speakers.size() < NAMES_MAX) {
      speakers.add(said.sender());
    }
  }

  /** Those who have certainly written a message. */
  Set<String> speakers() {
    return speakers;
  }

  /** iOS begins a group's chat with a notice under the group's name, which never speaks. */
  boolean isGroup(String name) {
    return name.equals(firstName) && speakers.size() > 1 && !speakers.contains(name);
  }

  /** The order that the dates of this stamp's spelling prove. */
  Optional<DateOrder> provenOrder(WhatsAppStamp stamp) throws OpenQuestionException {
    DateSurvey alike = dates.get(stamp.spelling());
    return alike == null ? Optional.empty() : alike.order("time", stamp.text());
  }
}
