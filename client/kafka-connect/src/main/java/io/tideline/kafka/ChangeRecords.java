package io.tideline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangeJson;
import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.source.SourceRecord;

/** Makes a record of each change. */
final class ChangeRecords {

  /** The producer adds up to 87 bytes for the headers of a batch and its one record. */
  private static final int OVERHEAD_BYTES = 87;

  private ChangeRecords() {}

  /**
   * The record has no offset, since the cluster keeps the positions. It has no timestamp either:
   * with the change's own, Kafka's retention would remove the old entries of a snapshot at once.
   *
   * @throws DataException if the producer would refuse its size
   */
  static SourceRecord of(ChangeEvent event, SourceConfig config) {
    String key = event.timeline().map(ChangeJson::timeline).orElse(null);
    String value = ChangeJson.write(event);
    int size =
        OVERHEAD_BYTES
            + value.getBytes(UTF_8).length
            + (key == null ? 0 : key.getBytes(UTF_8).length);
    if (size > config.requestBytesMax()) {
      throw new DataException(
          String.format(
              "%s of timeline '%s' in store %s makes a record of %s bytes, and the limit is %s."
                  + " Raise the connector's %s and the topic's max.message.bytes.",
              event.entry().isPresent() ? "Entry " + event.sequenceId() : "The meta",
              key,
              config.store(),
              size,
              config.requestBytesMax(),
              SourceConfig.REQUEST_BYTES_MAX));
    }
    return new SourceRecord(
        Map.of("store", config.store(), "consumer", config.consumer()),
        null,
        key == null ? config.erasuresTopic() : config.topic(),
        Schema.OPTIONAL_STRING_SCHEMA,
        key,
        Schema.STRING_SCHEMA,
        value);
  }
}
