package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_APPENDED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_DELETED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_TIMELINE_DELETED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_TRIMMED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_UPDATED;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.proto.internal.v1.ChangeNote;
import io.tideline.proto.internal.v1.ChangePass;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.failpoint.SeededBug;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Goes on with the pass of one range, for one page. */
final class NotePass {

  /** To step over fewer records is cheaper than to seek. */
  private static final int STEPS_BEFORE_SEEK = 16;

  /** An event that is made only if it is sent. */
  private interface Pending {
    /** Null if it is left to the snapshot. */
    @Nullable ByteString make() throws IOException;
  }

  private final ReadView view;
  private final ChangeRange.Builder range;
  private final EventPage page;

  /** As the page has found it. */
  private final ChangePass pass;

  NotePass(ReadView view, ChangeRange.Builder range, EventPage page) {
    this.view = view;
    this.range = range;
    this.page = page;
    this.pass = range.getPass();
  }

  /** Returns whether the pass is finished. Either way the range says how far it has come. */
  boolean run(RecentChanges recent) throws IOException, InterruptedException {
    boolean isFinished = pass.getIndex() <= range.getIndex() || sendAll(recent);
    if (isFinished) {
      Ranges.finishPass(range);
    }
    return isFinished;
  }

  private boolean sendAll(RecentChanges recent) throws IOException, InterruptedException {
    boolean isBegun = !pass.getTimeline().isEmpty();
    byte[] first = (isBegun ? pass.getTimeline() : range.getStart()).toByteArray();
    Optional<NavigableSet<byte[]>> changed = recent.timelines(range.getIndex(), pass.getIndex());
    if (changed.isEmpty()) {
      byte[] start = isBegun ? firstDue(first) : first;
      byte[] lowest = TaggedKeys.consumersEnd();
      return walk(
          Arrays.compareUnsigned(start, lowest) < 0 ? lowest : start, Ranges.bound(range.getEnd()));
    }
    for (byte[] timeline : changed.get().tailSet(first, true)) {
      if (!Ranges.contains(range, UnsafeByteOperations.unsafeWrap(timeline))) {
        break;
      }
      if (!walk(firstDue(timeline), afterDue(timeline))) {
        return false;
      }
    }
    return true;
  }

  /** Sends the due notes among some keys, and seeks past long runs of other records. */
  private boolean walk(byte[] start, byte @Nullable [] end)
      throws IOException, InterruptedException {
    byte[] seek = start;
    while (seek != null && (end == null || Arrays.compareUnsigned(seek, end) < 0)) {
      try (RecordCursor records = view.records(RecordTables.TAGGED, seek, end)) {
        seek = null;
        int passed = 0;
        while (seek == null && records.next()) {
          byte[] key = records.key();
          byte[] timeline = TaggedKeys.timeline(key);
          boolean isEarly = Arrays.compareUnsigned(key, firstDue(timeline)) < 0;
          if (!isEarly && Arrays.compareUnsigned(key, afterDue(timeline)) < 0) {
            passed = 0;
            if (!send(timeline, TaggedKeys.noteIndex(key), ChangeNote.parseFrom(records.value()))) {
              return false;
            }
          } else if (!page.step()) {
            stopAt(timeline, (isEarly ? range.getIndex() : pass.getIndex()) + 1, 0);
            return false;
          } else if (++passed == STEPS_BEFORE_SEEK) {
            seek = isEarly ? firstDue(timeline) : TaggedKeys.end(timeline);
          }
        }
      }
    }
    return true;
  }

  private byte[] firstDue(byte[] timeline) {
    return TaggedKeys.note(
        timeline, isResumed(timeline) ? pass.getNoteIndex() : range.getIndex() + 1);
  }

  private byte[] afterDue(byte[] timeline) {
    return TaggedKeys.note(timeline, pass.getIndex() + 1);
  }

  private boolean isResumed(byte[] timeline) {
    return pass.getTimeline().equals(UnsafeByteOperations.unsafeWrap(timeline));
  }

  private boolean send(byte[] timeline, long index, ChangeNote note)
      throws IOException, InterruptedException {
    List<Pending> events = eventsOf(timeline, note);
    int sent = isResumed(timeline) && index == pass.getNoteIndex() ? pass.getSentEvents() : 0;
    if (sent > 0 && SeededBug.RESUMED_CHANGES_SKIP_ONE.isPlanted()) {
      sent++;
    }
    for (; sent < events.size(); sent++) {
      ByteString event = events.get(sent).make();
      if (!page.step() || (event != null && !page.offer(event))) {
        stopAt(timeline, index, sent);
        return false;
      }
    }
    return true;
  }

  /** Positions count these, so their order is part of the format. */
  private List<Pending> eventsOf(byte[] timeline, ChangeNote note) {
    Events of = new Events(view, range, timeline);
    long time = note.getTimeMs();
    long unseen = SnapshotWalk.firstUnseenId(range, timeline);
    List<Pending> events = new ArrayList<>();
    if (note.hasDeletedThrough()) {
      events.add(
          () -> of.plain(CHANGE_EVENT_KIND_TIMELINE_DELETED, note.getDeletedThrough(), time));
    }
    for (int run = 0; run < note.getAppendedCount(); run += 2) {
      for (long i = 0; i < note.getAppended(run + 1); i++) {
        long id = note.getAppended(run) + i;
        events.add(() -> id < unseen ? of.entry(CHANGE_EVENT_KIND_APPENDED, id, time) : null);
      }
    }
    // Removals are sent also ahead of a snapshot: a reader that has crashed may have been further.
    for (long id : note.getDeletedList()) {
      events.add(() -> of.plain(CHANGE_EVENT_KIND_DELETED, id, time));
    }
    for (long id : note.getUpdatedList()) {
      events.add(() -> id < unseen ? of.entry(CHANGE_EVENT_KIND_UPDATED, id, time) : null);
    }
    if (note.hasTrimmedThrough()) {
      events.add(() -> of.plain(CHANGE_EVENT_KIND_TRIMMED, note.getTrimmedThrough(), time));
    }
    if (note.getMeta()) {
      events.add(() -> of.meta(time));
    }
    note.getReadersList().stream()
        .distinct()
        .forEach(reader -> events.add(() -> of.cursor(reader, time)));
    return events;
  }

  private void stopAt(byte[] timeline, long noteIndex, int sentEvents) {
    range.setPass(
        pass.toBuilder()
            .setTimeline(ByteString.copyFrom(timeline))
            .setNoteIndex(noteIndex)
            .setSentEvents(sentEvents));
  }
}
