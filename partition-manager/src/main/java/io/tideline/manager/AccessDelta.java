package io.tideline.manager;

import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one change does to the accounts: the records to write and to delete.
 *
 * @param accounts that are new or different
 * @param dropped names of accounts that are gone
 * @param settings null if they do not change
 * @param issuers in the order in which they are to be written
 */
public record AccessDelta(
    List<AccountRecord> accounts,
    List<String> dropped,
    @Nullable AccessRecord settings,
    List<IssuerDelta> issuers) {
  /** Of a change that is about something else. */
  public static final AccessDelta NONE = new AccessDelta(List.of(), List.of(), null, List.of());

  public AccessDelta {
    accounts = List.copyOf(accounts);
    dropped = List.copyOf(dropped);
    issuers = List.copyOf(issuers);
  }
}
