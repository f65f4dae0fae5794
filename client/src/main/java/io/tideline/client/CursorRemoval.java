package io.tideline.client;

import io.tideline.proto.v1.RemoveCursorsRequest;
import java.util.Collection;

/** Whose cursors {@link CursorClient#remove} removes, and where. Immutable. */
public final class CursorRemoval {
  private final RemoveCursorsRequest request;

  private CursorRemoval(RemoveCursorsRequest.Builder request) {
    this.request = request.build();
  }

  /** Those of a reader in 1 to 1,000 timelines. */
  public static CursorRemoval of(String store, String reader, Collection<Identifier> timelines) {
    RemoveCursorsRequest.Builder request =
        RemoveCursorsRequest.newBuilder().setStore(store).setReader(reader);
    MultiRead.require(timelines)
        .forEach(timeline -> request.addTimelines(WireValues.toWire(timeline)));
    return new CursorRemoval(request);
  }

  /** Those of a reader in a whole store, whose cursors are all read for this. */
  public static CursorRemoval everywhere(String store, String reader) {
    return new CursorRemoval(
        RemoveCursorsRequest.newBuilder().setStore(store).setReader(reader).setAllTimelines(true));
  }

  /** Also those of all readers "READER/…", as an end user's devices are named. */
  public CursorRemoval withDevices() {
    return new CursorRemoval(request.toBuilder().setWithDevices(true));
  }

  RemoveCursorsRequest request() {
    return request;
  }
}
