package io.tideline.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Keeps JSON of any size. An entry has either the field {@code json}, or the ids of its {@code
 * pieces} in another timeline and the {@code checksum} of their bytes.
 */
final class Pieces {

  /** Half of what an entry may have. */
  static final int PIECE_BYTES_MAX = 512 << 10;

  private final TidelineClient client;
  private final TimelineKey timeline;

  Pieces(TidelineClient client, TimelineKey timeline) {
    this.client = client;
    this.timeline = timeline;
  }

  /** The fields of the entry. Its pieces are written when this returns. */
  Message write(byte[] json, int inlineBytesMax) {
    if (json.length <= inlineBytesMax) {
      return Message.of("json", new String(json, UTF_8));
    }
    List<String> ids = new ArrayList<>();
    for (int start = 0; start < json.length; start += PIECE_BYTES_MAX) {
      byte[] bytes =
          Arrays.copyOfRange(json, start, Math.min(json.length, start + PIECE_BYTES_MAX));
      Message piece = Message.builder().put("bytes", bytes).build();
      ids.add(Long.toString(client.append(timeline, piece).sequenceId()));
    }
    return Message.builder().put("pieces", ids).put("checksum", checksum(json)).build();
  }

  /**
   * @throws IllegalStateException if a piece is missing or was changed
   */
  byte[] read(Message fields) {
    Optional<String> inline = fields.getString("json");
    if (inline.isPresent()) {
      return inline.get().getBytes(UTF_8);
    }
    List<String> ids =
        fields
            .getStringList("pieces")
            .orElseThrow(
                () ->
                    new IllegalStateException(
                        "an entry of store "
                            + timeline.store()
                            + " has neither the field json nor pieces"));
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    for (String id : ids) {
      joined.writeBytes(
          client
              .get(timeline, Long.parseLong(id))
              .flatMap(piece -> piece.message().getBytes("bytes"))
              .orElseThrow(
                  () ->
                      new IllegalStateException(
                          "piece " + id + " of " + timeline + " is missing")));
    }
    byte[] json = joined.toByteArray();
    if (checksum(json) != fields.getLong("checksum").orElse(-1)) {
      throw new IllegalStateException("pieces " + ids + " of " + timeline + " were changed");
    }
    return json;
  }

  private static long checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }
}
