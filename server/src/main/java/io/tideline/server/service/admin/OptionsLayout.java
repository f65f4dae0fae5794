package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;

import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;

/**
 * How a caller numbers three fields of {@link StoreOptions}.
 *
 * <pre>
 * field  CURRENT                             V0_1
 * 5      replicas: 0, 1, 3, 5                storage_type: unset 0, ANY 1, SSD 2, HDD 3
 * 6      dedup_window_ms: 0, or from 60,000  replicas
 * 7      storage_type: ANY 0, SSD 1, HDD 2   dedup_window_ms
 * </pre>
 *
 * <p>The Java client of 0.1 is translated in both directions. Other clients do not say what they
 * are, so they are refused if their values fit only 0.1. That leaves one case: a new store with ANY
 * or HDD of 0.1 and neither of the other two options has the same bytes as one with 1 or 3
 * replicas.
 */
enum OptionsLayout {
  CURRENT,
  V0_1;

  /** The only version that 0.1 had. */
  private static final String VERSION_0_1 = "0.1.0-SNAPSHOT";

  private static final int SSD_0_1 = 2;
  private static final int HDD_0_1 = 3;

  /** For a request without options. */
  static OptionsLayout ofCaller() {
    return JavaCallers.version().filter(VERSION_0_1::equals).isPresent() ? V0_1 : CURRENT;
  }

  /**
   * Later Java clients always send a request id. Values that fit only 0.1 are out of range, and
   * left to the validator.
   */
  static OptionsLayout of(CreateStoreRequest request) {
    return JavaCallers.version().isPresent() && request.getRequestId().isEmpty() ? V0_1 : CURRENT;
  }

  /** Java clients set only the options that they name, which mostly tells the layout. */
  static OptionsLayout of(AlterStoreRequest request) {
    Sent sent = Sent.of(request.getOptions());
    List<String> named = request.getUpdateFieldsList();
    boolean storage = named.contains("storage_type");
    boolean replicas = named.contains("replicas");
    boolean dedup = named.contains("dedup_window_ms");
    if (JavaCallers.version().isPresent()) {
      boolean fitsOld =
          storage == (sent.five() != 0)
              && (replicas || sent.six() == 0)
              && dedup == (sent.seven() != 0);
      boolean fitsCurrent =
          (replicas || sent.five() == 0)
              && dedup == (sent.six() != 0)
              && (storage || sent.seven() == 0)
              && !sent.hasOldDedupWindow();
      if (fitsOld && fitsCurrent) {
        return ofCaller();
      }
      return fitsOld ? V0_1 : CURRENT;
    }
    // The validator looks only at named fields, and these would silently get their defaults.
    boolean isOnlyHdd = sent.equals(new Sent(HDD_0_1, 0, 0));
    refuseIf(
        storage && !replicas && (sent.five() == SSD_0_1 || isOnlyHdd),
        "storage_type",
        5,
        sent.five());
    refuseIf(replicas && !dedup && sent.hasOldReplicas(), "replicas", 6, sent.six());
    refuseIf(dedup && !storage && sent.hasOldDedupWindow(), "dedup_window_ms", 7, sent.seven());
    return CURRENT;
  }

  private static void refuseIf(boolean isOld, String option, int oldNumber, long value) {
    if (isOld) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          FieldPath.of("options").field(option),
          value,
          "field number " + StoreOptions.getDescriptor().findFieldByName(option).getNumber(),
          "is to change, but its value %d came as field %d, as in Tideline 0.1; nothing was done. Generate the client again from this release's store.proto"
              .formatted(value, oldNumber));
    }
  }

  /** The options that the caller means. */
  StoreOptions read(StoreOptions options) {
    if (this == CURRENT) {
      return options;
    }
    Sent sent = Sent.of(options);
    return options.toBuilder()
        .setStorageTypeValue(sent.five() == 0 ? 0 : sent.five() - 1)
        .setReplicas((int) sent.six())
        .setDedupWindowMs(sent.seven())
        .build();
  }

  /** A store as the caller must get it. */
  Store write(Store store) {
    if (this == CURRENT) {
      return store;
    }
    StoreOptions options = store.getOptions();
    return store.toBuilder()
        .setOptions(
            options.toBuilder()
                .setReplicas(options.getStorageTypeValue() + 1)
                .setDedupWindowMs(options.getReplicas())
                .setStorageTypeValue(Math.toIntExact(options.getDedupWindowMs())))
        .build();
  }

  /** The three fields by their numbers. */
  private record Sent(int five, long six, int seven) {

    static Sent of(StoreOptions options) {
      return new Sent(
          options.getReplicas(), options.getDedupWindowMs(), options.getStorageTypeValue());
    }

    boolean hasOldReplicas() {
      return six == 1 || six == 3 || six == 5;
    }

    boolean hasOldDedupWindow() {
      return seven >= Limits.DEDUP_WINDOW_MILLIS_MIN;
    }
  }
}
