package io.tideline.tools.transfer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.formats.ExportFormat;
import java.time.Duration;
import org.HdrHistogram.Histogram;

/**
 * What an import has done.
 *
 * @param lines lines of the file, or its messages if they were sorted or are of another format
 * @param unit which of the two, for people
 * @param resumedFromLine line after which it began, because an earlier run had done those
 * @param findings what was not sent
 * @param counts what was sent
 * @param leftOut what was not written
 * @param hasOwnTimes whether entries bear the times of their messages
 * @param elapsed time it took
 * @param latencyMicros from submission to acknowledgement of a message in its conversation
 */
record ImportSummary(
    long lines,
    String unit,
    long resumedFromLine,
    ImportPlan.Findings findings,
    ChatWriter.Counts counts,
    LeftOut leftOut,
    boolean hasOwnTimes,
    Duration elapsed,
    Histogram latencyMicros) {

  /** Messages that are in their conversations, new or not. */
  long messages() {
    return counts.messages() + findings.presentMessages();
  }

  /** Messages that were added to their conversations. */
  long newMessages() {
    return counts.messages() - counts.duplicates();
  }

  /** Messages that had been there already. */
  long duplicates() {
    return counts.duplicates() + findings.presentMessages();
  }

  double messagesPerSecond() {
    return messages() * 1e9 / Math.max(1, elapsed.toNanos());
  }

  double latencyMillis(double percentile) {
    return latencyMicros.getValueAtPercentile(percentile) / 1_000.0;
  }

  ObjectNode toJson(ExportFormat format) {
    ObjectNode json =
        Json.object()
            .put("lines", lines)
            .put("resumed_from_line", resumedFromLine)
            .put("conversations", findings.conversations())
            .put("messages", messages())
            .put("duplicates", duplicates())
            .put("bad_lines", leftOut.malformed())
            .put("elapsed_ms", elapsed.toMillis())
            .put("messages_per_second", Math.round(messagesPerSecond() * 10) / 10.0)
            .put("p50_ms", latencyMillis(50))
            .put("p99_ms", latencyMillis(99))
            .put("new_messages", newMessages())
            .put("removed_messages", findings.removed().count())
            .put("out_of_order", findings.outOfOrder().count())
            .put("format", format.toString())
            .put("own_times", hasOwnTimes);
    return leftOut.addTo(json);
  }

  /** For people. */
  String sentence() {
    return written() + leftOut.sentences();
  }

  private String written() {
    if (findings.conversations() == 0) {
      return "Nothing to do: the log has no messages.";
    }
    StringBuilder text = new StringBuilder();
    if (resumedFromLine > 0 && messages() == 0 && leftOut.removed() + leftOut.expired() == 0) {
      return "Nothing to do: all "
          + Humans.count(resumedFromLine)
          + " "
          + unit
          + "s had been imported before.";
    }
    if (resumedFromLine > 0) {
      text.append("Resumed after " + unit + " ").append(Humans.count(resumedFromLine)).append(". ");
    }
    long oldMessages = duplicates();
    if (newMessages() == 0) {
      return oldMessages == 0
          ? text + "Nothing was written."
          : text + "Nothing new: " + Humans.count(oldMessages) + " messages were there already.";
    }
    text.append("Wrote ")
        .append(Humans.count(newMessages(), "message"))
        .append(" of ")
        .append(Humans.count(findings.conversations(), "conversation"))
        .append(" in ")
        .append(Humans.duration(elapsed))
        .append(": ")
        .append(Humans.rate(messagesPerSecond()))
        .append(" messages; a message was acknowledged after ")
        .append(Humans.latency(latencyMillis(50)))
        .append(" (p50), ")
        .append(Humans.latency(latencyMillis(99)))
        .append(" (p99).");
    if (oldMessages > 0) {
      text.append(' ').append(Humans.count(oldMessages)).append(" messages were there already.");
    }
    return text.toString();
  }
}
