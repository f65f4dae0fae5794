package io.tideline.tools.cli;

import io.tideline.client.ErrorCode;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import java.util.Optional;

/** Describes a store that may not exist. */
public final class StoreLookup {

  private StoreLookup() {}

  public static Optional<StoreInfo> find(TidelineClient client, String name) {
    try {
      return Optional.of(client.stores().describe(name).store());
    } catch (TidelineException absent) {
      if (absent.code() != ErrorCode.STORE_NOT_FOUND) {
        throw absent;
      }
      return Optional.empty();
    }
  }
}
