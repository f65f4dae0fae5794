package io.tideline.server.log;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What can still be read of groups that were destroyed while the log was {@linkplain LogHolds
 * held}. A group is forgotten with the last segment that has an entry of it.
 *
 * <p>Threading: changed by the writer thread, read by many.
 */
final class DestroyedGroups {

  private final Map<Long, LogGroup> byId = new ConcurrentHashMap<>();

  /** Called before the group's index is emptied. */
  void keep(LogGroup group) {
    byId.put(group.id(), group.remains());
  }

  Optional<LogGroup> find(long id) {
    return Optional.ofNullable(byId.get(id));
  }

  /** As {@link GroupIndex#forgetUpTo}. */
  void forgetUpTo(long segment) {
    byId.values().forEach(group -> group.index().forgetUpTo(segment));
    byId.values().removeIf(group -> group.index().isAllForgotten());
  }
}
