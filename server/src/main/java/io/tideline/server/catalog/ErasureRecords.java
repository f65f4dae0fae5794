package io.tideline.server.catalog;

import com.google.common.hash.Hashing;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ErasureDelta;
import io.tideline.manager.ErasureImage;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureSettings;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Erasures in the CATALOG table of {@link CatalogStateMachine}. */
final class ErasureRecords {

  // Keys, on disk, never renumbered: one byte; for open erasures their id; for listed ones their
  // time and a fingerprint of their salt, which tells those of different clusters apart.
  private static final byte SETTINGS = 32;
  private static final byte OPEN = 33;
  private static final byte LISTED = 34;

  private ErasureRecords() {}

  static ErasureImage image(ReadView view) throws IOException {
    List<ErasureSettings> settings = all(view, SETTINGS, ErasureSettings.parser());
    return settings.isEmpty()
        ? ErasureImage.EMPTY
        : ErasureImage.EMPTY.with(
            new ErasureDelta(
                List.of(), all(view, OPEN, OpenErasure.parser()), List.of(), settings.getFirst()));
  }

  /** Oldest first. */
  static List<Erasure> list(ReadView view) throws IOException {
    return all(view, LISTED, Erasure.parser());
  }

  private static <R extends Message> List<R> all(ReadView view, byte kind, Parser<R> parser)
      throws IOException {
    List<R> all = new ArrayList<>();
    try (RecordCursor records =
        view.records(RecordTables.CATALOG, new byte[] {kind}, new byte[] {(byte) (kind + 1)})) {
      while (records.next()) {
        all.add(ProtoFormat.parse(parser, records.value(), "record of an erasure"));
      }
    }
    return all;
  }

  static void write(ErasureDelta delta, WriteBatch out) {
    for (Erasure erasure : delta.listed()) {
      long salt =
          Hashing.farmHashFingerprint64().hashBytes(erasure.getSalt().toByteArray()).asLong();
      CatalogStateMachine.put(out, key(LISTED, erasure.getTimeMs(), salt), erasure);
    }
    for (OpenErasure open : delta.open()) {
      CatalogStateMachine.put(out, key(OPEN, ErasureImage.idOf(open)), open);
    }
    for (long erasureId : delta.ended()) {
      out.deleteRecord(RecordTables.CATALOG, key(OPEN, erasureId));
    }
    ErasureSettings settings = delta.settings();
    if (settings != null) {
      CatalogStateMachine.put(out, key(SETTINGS), settings);
    }
  }

  private static byte[] key(byte kind, long... numbers) {
    ByteBuffer key = ByteBuffer.allocate(1 + numbers.length * Long.BYTES).put(kind);
    for (long number : numbers) {
      key.putLong(number);
    }
    return key.array();
  }
}
