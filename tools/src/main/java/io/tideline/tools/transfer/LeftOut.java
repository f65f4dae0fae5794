package io.tideline.tools.transfer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.formats.UnstoredFields;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Collectors;

/**
 * All that an import does not write, apart from what is there already.
 *
 * @param byReason records that are no messages, by a plural that names their kind
 * @param fields values of the other records that no message holds
 * @param files those of a zip or a directory that were not read
 * @param malformed records that were skipped
 * @param expired messages that the TTL of the conversations drops
 * @param removed messages whose entries were deleted, recalled, edited or trimmed
 */
record LeftOut(
    SortedMap<String, Long> byReason,
    UnstoredFields fields,
    UnreadFiles files,
    long malformed,
    long expired,
    long removed) {

  ObjectNode addTo(ObjectNode json) {
    json.put("expired_messages", expired);
    ObjectNode reasons = json.putObject("left_out");
    byReason.forEach((reason, count) -> reasons.put(reason.replace(' ', '_'), count));
    fields.addTo(json.putObject("left_out_fields"));
    files.addTo(json);
    return json;
  }

  /** To follow another sentence; empty if nothing was left out. */
  String sentences() {
    Map<String, Long> counts = new LinkedHashMap<>(byReason);
    counts.put("malformed records", malformed);
    counts.put("messages older than the TTL", expired);
    counts.put("messages removed from the store", removed);
    String list =
        counts.entrySet().stream()
            .filter(kind -> kind.getValue() > 0)
            .map(kind -> kind.getKey() + " (" + Humans.count(kind.getValue()) + ")")
            .collect(Collectors.joining(", "));
    String advice = expired > 0 ? " With --import-time, the TTL counts from the import." : "";
    return (list.isEmpty() ? "" : " Left out: " + list + "." + advice)
        + files.sentence()
        + fields.sentence();
  }
}
