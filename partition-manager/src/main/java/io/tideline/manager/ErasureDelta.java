package io.tideline.manager;

import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureSettings;
import io.tideline.proto.internal.v1.OpenErasure;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one change does to the records of erasures.
 *
 * @param listed those that come to the list for restores
 * @param open those that are new or different
 * @param ended ids of those that are not open any more
 * @param settings null if they do not change
 */
public record ErasureDelta(
    List<Erasure> listed,
    List<OpenErasure> open,
    List<Long> ended,
    @Nullable ErasureSettings settings) {

  public static final ErasureDelta NONE = new ErasureDelta(List.of(), List.of(), List.of(), null);

  public ErasureDelta {
    listed = List.copyOf(listed);
    open = List.copyOf(open);
    ended = List.copyOf(ended);
  }
}
