package io.tideline.server.command;

import static io.tideline.server.command.ConversationFixture.change;
import static io.tideline.server.command.ConversationFixture.name;
import static io.tideline.server.command.ConversationFixture.row;
import static io.tideline.server.command.ConversationFixture.send;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.messenger.Sight;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Joins, leaves, sends and late settlements, in log entries of any size, against sets of ids. */
final class MemberChangesTest {
  private static final List<String> USERS = List.of("ana", "bob", "eve");

  private final long seed = Long.getLong("seed", 64);
  private final Random random = new Random(seed);
  private final Set<String> present = new HashSet<>();
  private final SetMultimap<String, Long> received = HashMultimap.create();
  private final Map<String, Long> historyThrough = new HashMap<>();

  /** The step in which each unpublished user has changed last. */
  private final Map<ByteString, Integer> unpublished = new HashMap<>();

  private long last;
  private long delivered;

  private record Sent(Command settlement, long through, int step) {}

  @Test
  void membersGetExactlyTheEntriesOfTheirPeriodsAndNoWorkIsForgotten() throws IOException {
    try (ConversationFixture team = new ConversationFixture()) {
      List<Sent> settlements = new ArrayList<>();
      int idleSteps = 0;
      for (int step = 0; step < 250; step++) {
        settlements.add(new Sent(team.settlement(last), last, step));
        Command[] commands = new Command[1 + random.nextInt(4)];
        for (int i = 0; i < commands.length; i++) {
          commands[i] =
              random.nextInt(3) == 0
                  ? settle(settlements.get(Math.max(0, step - random.nextInt(3))))
                  : act(step);
        }
        team.apply(commands);
        compare(team, "seed " + seed + ", step " + step);
        idleSteps += team.due().isEmpty() ? 1 : 0;
      }
      assertThat(idleSteps).isBetween(1, 249);
      for (String user : USERS) {
        compareIds(user, team.member(user).orElseThrow());
      }
    }
  }

  private Command settle(Sent sent) {
    delivered = Math.max(delivered, sent.through());
    unpublished.values().removeIf(step -> step < sent.step());
    return sent.settlement();
  }

  private Command act(int step) {
    String user = USERS.get(random.nextInt(USERS.size()));
    int action = random.nextInt(3);
    if (action == 0) {
      if (present.contains(user)) {
        append();
      }
      return send(user, "");
    }
    boolean joins = action == 1;
    boolean withHistory = step < 50 && random.nextBoolean();
    ByteString entry = random.nextBoolean() ? ByteString.copyFrom(row("news")) : ByteString.EMPTY;
    if (joins != present.contains(user)) {
      unpublished.put(name(user), step);
      if (present.add(user) && withHistory) {
        historyThrough.put(user, last);
      }
      if (!entry.isEmpty()) {
        append();
      }
      if (!joins) {
        present.remove(user);
      }
    }
    return change(
        change ->
            (joins ? change.addJoin(name(user)) : change.addRemove(name(user)))
                .setWithHistory(withHistory)
                .setEntry(entry));
  }

  private void append() {
    last++;
    present.forEach(user -> received.put(user, last));
  }

  private void compare(ConversationFixture team, String where) throws IOException {
    assertThat(team.ids()).as(where).hasSize((int) last);
    assertThat(team.state().getMemberCount()).as(where).isEqualTo(present.size());
    assertThat(team.unpublished())
        .as(where)
        .containsExactlyInAnyOrderElementsOf(unpublished.keySet());
    Optional<Long> expected =
        delivered < last || !unpublished.isEmpty() ? Optional.of(delivered) : Optional.empty();
    assertThat(team.due().map(DueWork::getDeliveredThrough)).as(where).isEqualTo(expected);
    assertThat(team.due().map(DueWork::getDeliveredCount)).as(where).isEqualTo(expected);
  }

  private void compareIds(String user, MemberState member) {
    Sight sight =
        Sight.of(MemberIds.fields(member, 1), SequenceMode.SEQUENCE_MODE_DENSE).orElseThrow();
    assertThat(sight.isMember()).isEqualTo(present.contains(user));
    long owed = 0;
    for (long id = 1; id <= last; id++) {
      String where = "seed " + seed + ", " + user + ", id " + id;
      boolean receives = received.containsEntry(user, id);
      owed = receives ? id : owed;
      assertThat(MemberIds.receives(member, id)).as(where).isEqualTo(receives);
      assertThat(MemberIds.lastOwed(member, id)).as(where).isEqualTo(owed);
      assertThat(MemberIds.mayHave(member, id))
          .as(where)
          .isEqualTo(sight.has(id))
          .isEqualTo(receives || id <= historyThrough.getOrDefault(user, 0L));
    }
  }
}
