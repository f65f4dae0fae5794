package io.tideline.server.catalog;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.AccessImage;
import io.tideline.manager.IssuerDelta;
import io.tideline.manager.RetiredCredentials;
import io.tideline.proto.internal.v1.IssuerRecord;
import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.internal.v1.RevocationRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Issuers, revocations and retirements in the CATALOG table of {@link CatalogStateMachine}. */
final class IssuerRecords {
  // Keys, on disk, never renumbered: one byte, and the issuer's name, "ISSUER/USER", or the
  // retirement's id.
  private static final byte ISSUER = 16;
  private static final byte REVOCATION = 17;
  private static final byte RETIREMENT = 18;

  private IssuerRecords() {}

  /** The image with the issuers and retirements that are stored. */
  static AccessImage addTo(AccessImage accounts, ReadView view) throws IOException {
    List<RevocationRecord> revocations = all(view, REVOCATION, RevocationRecord.parser());
    AccessImage image = accounts;
    for (IssuerRecord stored : all(view, ISSUER, IssuerRecord.parser())) {
      String name = stored.getIssuer().getName();
      List<RevocationRecord> own =
          revocations.stream().filter(revoked -> revoked.getIssuer().equals(name)).toList();
      image = image.with(new IssuerDelta(name, stored, own, List.of()));
    }
    for (Retirement retired : all(view, RETIREMENT, Retirement.parser())) {
      image = image.with(retired);
    }
    return image;
  }

  private static <R extends Message> List<R> all(ReadView view, byte kind, Parser<R> parser)
      throws IOException {
    List<R> all = new ArrayList<>();
    try (RecordCursor records =
        view.records(RecordTables.CATALOG, new byte[] {kind}, new byte[] {(byte) (kind + 1)})) {
      while (records.next()) {
        all.add(ProtoFormat.parse(parser, records.value(), "record of an issuer"));
      }
    }
    return all;
  }

  static void write(IssuerDelta delta, WriteBatch out) {
    IssuerRecord stored = delta.stored();
    if (stored == null) {
      out.deleteRecord(RecordTables.CATALOG, key(ISSUER, delta.name()));
    } else {
      CatalogStateMachine.put(out, key(ISSUER, delta.name()), stored);
    }
    for (String user : delta.forgotten()) {
      out.deleteRecord(RecordTables.CATALOG, key(REVOCATION, delta.name() + "/" + user));
    }
    for (RevocationRecord revoked : delta.revoked()) {
      CatalogStateMachine.put(
          out, key(REVOCATION, delta.name() + "/" + revoked.getUser()), revoked);
    }
  }

  static void write(Retirement retired, WriteBatch out) {
    CatalogStateMachine.put(out, key(RETIREMENT, RetiredCredentials.idOf(retired)), retired);
  }

  private static byte[] key(byte kind, String name) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + bytes.length).put(kind).put(bytes).array();
  }
}
