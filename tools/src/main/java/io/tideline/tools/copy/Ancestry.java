package io.tideline.tools.copy;

import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.Meta;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreInfo;
import io.tideline.client.TimelineHead;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.IdentifierText;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether what a target holds is an earlier state of the source. The methods throw a {@link
 * ToolException} where it is not: others have written to the target, or it is another store.
 *
 * <p>One case cannot be decided. Meta, or an entry of a MANUAL store, that only the target has was
 * either removed from the source or written to the target. If it is older than the target, it was
 * copied. Otherwise the user decides.
 *
 * <p>Threading: confined.
 */
final class Ancestry {

  /** Allows for the difference between this machine's clock and the target's. */
  private static final Duration EXPIRY_MARGIN = Duration.ofMinutes(5);

  private final StoreInfo target;
  private final boolean mayDelete;
  private final boolean isClosed;
  private final InstantSource clock;

  /** Whether the target has shown any content, and any that came from the source. */
  private boolean hasContent;

  private boolean hasCopiedContent;

  /**
   * @param mayDelete whether what only the target has counts as removed from the source
   * @param isClosed whether all that the target holds is known to have come from this source
   */
  Ancestry(StoreInfo target, boolean mayDelete, boolean isClosed, InstantSource clock) {
    this.isClosed = isClosed;
    this.target = target;
    this.mayDelete = mayDelete;
    this.clock = clock;
  }

  boolean isClosed() {
    return isClosed;
  }

  void checkOptions(StoreInfo source) {
    if (!source.identifierSchema().equals(target.identifierSchema())) {
      throw anotherStore(
          "its identifier is %s, and the source's is %s"
              .formatted(
                  IdentifierText.writeSchema(target.identifierSchema()),
                  IdentifierText.writeSchema(source.identifierSchema())));
    }
    if (source.options().sequenceMode() != target.options().sequenceMode()) {
      throw anotherStore(
          "its mode is %s, and the source's is %s"
              .formatted(target.options().sequenceMode(), source.options().sequenceMode()));
    }
  }

  void checkHead(Identifier timeline, @Nullable TimelineHead head, TimelineHead copied) {
    if (head == null) {
      throw new ToolException(
          ExitCode.FAILED,
          differs(timeline, "is not in the source"),
          "If it was erased from the source, erase it here too. " + otherwise());
    }
    if (copied.lastSequenceId() > head.lastSequenceId()) {
      throw written(
          timeline,
          "ends at id %d, and the source's at %d"
              .formatted(copied.lastSequenceId(), head.lastSequenceId()));
    }
    if (copied.epoch() > head.epoch()) {
      throw written(timeline, "was deleted here, and not in the source");
    }
    // An earlier copy may have trimmed what has expired in the source.
    long goneThrough = isManual() ? Differences.trimMark(head) : head.firstRetainedSequenceId() - 1;
    if (Differences.trimMark(copied) > goneThrough) {
      throw written(timeline, "is trimmed further than the source's");
    }
    saw(copied.lastAppendTime().equals(head.lastAppendTime()), copied.lastAppendTime());
  }

  /** Whether the source's entry replaces the target's of the same id. */
  boolean isNewer(Identifier timeline, Entry entry, Entry copied) {
    int order = entry.appendTime().compareTo(copied.appendTime());
    if (order > 0 && isManual()) {
      return true; // Overwritten by a Put.
    }
    hasCopiedContent |= order == 0;
    if (entry.equals(copied)) {
      return false;
    }
    if (order != 0
        || (copied.recalled() && !entry.recalled())
        || entry.revision() <= copied.revision()) {
      throw written(timeline, "has another entry " + entry.sequenceId() + " than the source");
    }
    return true;
  }

  /** Whether the target has yet to get an entry that it lacks. */
  boolean isMissing(Identifier timeline, Entry entry, TimelineHead copied) {
    if (isManual() || entry.sequenceId() > copied.lastSequenceId()) {
      return true;
    }
    Instant soon = clock.instant().plus(EXPIRY_MARGIN);
    if (target
        .options()
        .ttl()
        .filter(ttl -> entry.appendTime().plus(ttl).isBefore(soon))
        .isEmpty()) {
      throw written(timeline, "has lost entry " + entry.sequenceId() + ", which the source has");
    }
    return false;
  }

  /** Of an entry that only the target has. In the other modes, the source has given its id. */
  void checkDeleted(Identifier timeline, Entry copied) {
    if (isManual()) {
      requireRemoved(timeline, "entry " + copied.sequenceId(), copied.appendTime());
    }
  }

  /** Whether the target's meta is to be replaced or removed. */
  boolean isOutdated(Identifier timeline, @Nullable Meta meta, Meta copied) {
    boolean isSame =
        meta != null
            && meta.updateTime().equals(copied.updateTime())
            && meta.fields().equals(copied.fields());
    saw(isSame, copied.updateTime());
    if (meta == null) {
      requireRemoved(timeline, "meta", copied.updateTime());
      return true;
    }
    if (copied.updateTime().isAfter(meta.updateTime())) {
      throw written(timeline, "has newer meta than the source");
    }
    return !isSame || meta.revision() > copied.revision();
  }

  ToolException cursorIsAhead(Identifier timeline, Cursor copied) {
    return written(timeline, "has reader " + copied.reader() + " further than the source");
  }

  /** Of a target that has had delivery: its users may have set the TTL. */
  ToolException ttlDiffers(Identifier conversation) {
    return written(
        conversation, "has another TTL or timer than the source's, and delivery has begun here");
  }

  /** After all of the target was seen. */
  void checkRelated() {
    if (hasContent && !hasCopiedContent) {
      throw anotherStore("it has content, and none of it came from the source");
    }
  }

  private void saw(boolean isAsInSource, Instant written) {
    hasContent = true;
    hasCopiedContent |= isAsInSource || written.isBefore(target.createTime());
  }

  private void requireRemoved(Identifier timeline, String what, Instant written) {
    if (!mayDelete && !written.isBefore(target.createTime())) {
      throw new ToolException(
          ExitCode.FAILED,
          differs(timeline, "has " + what + ", which the source lacks"),
          "If it was removed from the source, repeat the command with --delete. " + otherwise());
    }
  }

  private boolean isManual() {
    return target.options().sequenceMode() == SequenceMode.MANUAL;
  }

  private ToolException written(Identifier timeline, String how) {
    return new ToolException(
        ExitCode.FAILED,
        differs(timeline, how),
        "Others have written to it, its TTL was shorter, or it is another store. " + wayOut());
  }

  private ToolException anotherStore(String why) {
    return new ToolException(
        ExitCode.FAILED, "store " + target.name() + " is no copy of the source: " + why, wayOut());
  }

  private String differs(Identifier timeline, String how) {
    return "store %s cannot catch up: its timeline %s %s"
        .formatted(target.name(), IdentifierText.write(timeline), how);
  }

  private String otherwise() {
    return "Otherwise others have written to the store, or it is another one. " + wayOut();
  }

  private String wayOut() {
    return "Copy under another name with --as, or drop and purge store %s first."
        .formatted(target.name());
  }
}
