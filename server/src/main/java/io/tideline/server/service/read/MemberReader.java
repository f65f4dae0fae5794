package io.tideline.server.service.read;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.delivery.Bans;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.delivery.KeptMetas;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.command.delivery.ReactionRecords;
import io.tideline.server.command.delivery.UnexpiredView;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.Pace;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What one user may read of one conversation. History, devices, feeds, lists and reactions all ask
 * it. Member and rows come from one view, so no row can be newer than the rules for it.
 *
 * <p>A read first refuses a {@linkplain #isStranger stranger}, and then a conversation that {@link
 * #isRestoring}. It finds rows with {@link #walk}, and passes each through {@link #shown}.
 *
 * <p>Threading: confined to one thread. Lifetime: that of the view.
 */
public final class MemberReader {

  /** Gets the messages of a {@link #walk}. */
  public interface Visitor {
    /** False ends the walk at this row. */
    boolean take(RowCursor row) throws IOException, InterruptedException;
  }

  private final ReadView view;
  private final byte[] conversation;
  private final byte[] user;
  private final MemberStatus status;

  /** Null for a stranger. */
  private final @Nullable Sight sight;

  /** Null until it is needed; the order of a list does without it. */
  private @Nullable ConversationState state;

  private MemberReader(
      ReadView view, byte[] conversation, byte[] user, MemberStatus status, @Nullable Sight sight) {
    this.view = view;
    this.conversation = conversation;
    this.user = user;
    this.status = status;
    this.sight = sight;
  }

  /** For an encoded user, who is a stranger unless the roster has them. */
  public static MemberReader open(ReadView view, byte[] conversation, byte[] user)
      throws IOException {
    MemberStatus status = MemberStatus.read(view, conversation, user);
    return new MemberReader(
        view, conversation, user, status, status.sight(Sight.NONE).orElse(null));
  }

  /**
   * @param user empty for a read in no member's name, which no roster limits
   * @param recorded what is visible where no roster decides
   */
  public static MemberReader open(ReadView view, byte[] conversation, byte[] user, Sight recorded)
      throws IOException {
    if (user.length == 0) {
      return new MemberReader(view, conversation, user, MemberStatus.NO_ROSTER, recorded);
    }
    MemberStatus status = MemberStatus.read(view, conversation, user);
    return new MemberReader(view, conversation, user, status, status.sight(recorded).orElse(null));
  }

  /** For an encoded user who may read everything, unless they are banned. */
  public static MemberReader visit(ReadView view, byte[] conversation, byte[] user)
      throws IOException {
    MemberStatus status = MemberStatus.read(view, conversation, user);
    boolean isBanned = Bans.has(view, conversation, user);
    return new MemberReader(view, conversation, user, status, isBanned ? null : Sight.WHOLE);
  }

  /** Whether the user has never been a member, or has forgotten the conversation. */
  public boolean isStranger() {
    return sight == null;
  }

  /** Whether the user is a member now. */
  public boolean isPresent() {
    return sight != null && sight.isMember();
  }

  /** Whether a restore in place has taken the rows away, so that any answer might be partial. */
  public boolean isRestoring() throws IOException {
    return user.length > 0 && state().getRestoring().getCleared();
  }

  public Sight sight() {
    return Objects.requireNonNull(sight, "a stranger sees nothing");
  }

  public MemberState member() {
    return Objects.requireNonNull(status.member(), "the roster lacks the user");
  }

  public ConversationState state() throws IOException {
    if (state == null) {
      state =
          ConversationRecords.state(view, conversation)
              .orElse(ConversationState.getDefaultInstance());
    }
    return state;
  }

  /**
   * Visits the user's messages with ids in {@code [low, high)}, also the recalled ones.
   *
   * @param expectedRows how many the visitor is likely to want; 0 if that is not known
   * @return the id of the row that the visitor has refused; 0 if it has taken all
   */
  public long walk(
      long low, long high, Direction direction, int expectedRows, Pace pace, Visitor visitor)
      throws IOException, InterruptedException {
    boolean isForward = direction == Direction.FORWARD;
    for (Sight.Range range : isForward ? sight().ranges() : sight().ranges().reversed()) {
      long from = Math.max(low, range.start());
      long to = Math.min(high, range.end());
      if (from >= to) {
        continue;
      }
      try (RowCursor rows =
          MessageRows.scan(view, conversation, from, to, direction).pacedBy(pace::passRow)) {
        rows.expect(expectedRows);
        while (rows.next()) {
          if (!hasEnded(rows)) {
            if (!visitor.take(rows)) {
              return rows.sequenceId();
            }
          } else if (isForward) {
            pace.passRow();
          } else {
            return 0; // The earlier ones are no newer.
          }
        }
      }
    }
    return 0;
  }

  /**
   * Whether the conversation's TTL has ended a row. An {@link UnexpiredView} leaves such rows out,
   * but knows of them only from cluster version 0.6 on.
   */
  public boolean hasEnded(RowCursor row) throws IOException {
    long ttlMillis = state().getTtlMs();
    return ttlMillis != 0
        && IdFloor.detached(view) instanceof UnexpiredView unexpired
        && row.timestampMillis() + ttlMillis <= unexpired.nowMillis();
  }

  /** Whether a row was edited, or has got a reaction, after the user had left. */
  public boolean withholdsReactions(long sequenceId, byte[] value) throws IOException {
    WireEntry entry = StoredEntry.view(value, sequenceId);
    return sight().withholds(entry.editId()) || sight().withholds(entry.reactionId());
  }

  /** A row's value without what was written after the user had left. Filters see only this. */
  public byte[] told(long sequenceId, byte[] value) throws IOException {
    assert sight().has(sequenceId) : "message " + sequenceId + " is not the user's";
    return sight().mayWithhold() ? StoredEntry.view(value, sequenceId).toldTo(sight()) : value;
  }

  /** A row's value as the user gets it: {@link #told}, and with their own reactions marked. */
  public byte[] shown(long sequenceId, byte[] value, Pace pace)
      throws IOException, InterruptedException {
    byte[] told = told(sequenceId, value);
    WireEntry entry = StoredEntry.view(told, sequenceId);
    List<ReactionCount> counts = entry.reactions();
    return counts.isEmpty()
        ? told
        : entry.withReactions(ReactionCounts.withOwn(counts, ownKinds(sequenceId, counts, pace)));
  }

  /** The kinds among a message's counts with which the user has reacted. */
  public List<String> ownKinds(long sequenceId, List<ReactionCount> counts, Pace pace)
      throws IOException, InterruptedException {
    if (counts.isEmpty()) {
      return List.of();
    }
    pace.work((long) counts.size() * Pace.TIMELINE_BYTES);
    return ReactionRecords.ownKinds(view, conversation, sequenceId, counts, user);
  }

  /** The encoded meta: the present one for a member, and for a former one what they have kept. */
  public Optional<byte[]> meta() throws IOException {
    if (sight().isMember()) {
      return presentMeta().map(MetaRecord::value);
    }
    MemberState former = status.member();
    if (former == null) {
      return Optional.empty();
    }
    if (former.getKeptMetaVersion() != 0) {
      return KeptMetas.read(view, conversation, former);
    }
    return presentMeta()
        .filter(meta -> KeptMetas.standsIn(meta.version(), former))
        .map(MetaRecord::value);
  }

  private Optional<MetaRecord> presentMeta() throws IOException {
    return view.record(RecordTables.META, conversation).map(MetaRecord::decode);
  }
}
