package io.tideline.manager;

import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.Retirement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one change does to the accounts: the records to write and to delete.
 *
 * @param accounts that are new or different
 * @param dropped names of accounts that are gone
 * @param settings null if they do not change
 * @param issuers in the order in which they are to be written
 * @param retired that are new or later
 */
public record AccessDelta(
    List<AccountRecord> accounts,
    List<String> dropped,
    @Nullable AccessRecord settings,
    List<IssuerDelta> issuers,
    List<Retirement> retired) {
  /** Of a change that is about something else. */
  public static final AccessDelta NONE =
      new AccessDelta(List.of(), List.of(), null, List.of(), List.of());

  public AccessDelta {
    accounts = List.copyOf(accounts);
    dropped = List.copyOf(dropped);
    issuers = List.copyOf(issuers);
    retired = List.copyOf(retired);
  }
}
