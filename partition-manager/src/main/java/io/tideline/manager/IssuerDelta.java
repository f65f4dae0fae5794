package io.tideline.manager;

import io.tideline.proto.internal.v1.IssuerRecord;
import io.tideline.proto.internal.v1.RevocationRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one change does to an issuer: the records to write and to delete.
 *
 * @param stored null if the issuer is gone
 * @param revoked revocations that are new or different
 * @param forgotten users whose revocations are gone
 */
public record IssuerDelta(
    String name,
    @Nullable IssuerRecord stored,
    List<RevocationRecord> revoked,
    List<String> forgotten) {

  public IssuerDelta {
    revoked = List.copyOf(revoked);
    forgotten = List.copyOf(forgotten);
  }
}
