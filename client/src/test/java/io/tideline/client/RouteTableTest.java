package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaDescriptor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RouteTableTest {

  /** The bytes the server's own test holds for ever, and what they stand for. */
  @Test
  void encodedIdentifiersAreReadAsTheServerWritesThem() {
    assertThat(decode("02696d0016012c")).isEqualTo(Identifier.of("im", 300));
    assertThat(decode("13fe")).isEqualTo(Identifier.of(-1));
    assertThat(decode("14")).isEqualTo(Identifier.of(0));
    assertThat(decode("12feff")).isEqualTo(Identifier.of(-256));
    assertThat(decode("1c7fffffffffffffff")).isEqualTo(Identifier.of(Long.MAX_VALUE));
    assertThat(decode("0c7fffffffffffffff")).isEqualTo(Identifier.of(Long.MIN_VALUE));
    assertThat(decode("010101010202ff00"))
        .isEqualTo(Identifier.of((Object) new byte[] {0, 1, 2, -1}));
    assertThat(decode("02e7bea400")).isEqualTo(Identifier.of("群"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "14",
        "13fe",
        "12feff",
        "16012c",
        "1c7fffffffffffffff",
        "0c7fffffffffffffff",
        "010101010202ff00",
        "02e7bea400"
      })
  void aFieldIsEncodedAsTheServerDoes(String hex) {
    assertThat(EncodedIdentifier.encode(decode(hex).values().get(0)))
        .isEqualTo(HexFormat.of().parseHex(hex));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "02", "0269", "020103", "1601", "30", "ff"})
  void bytesThatAreNoIdentifierAreRefused(String hex) {
    assertThatIllegalArgumentException().isThrownBy(() -> decode(hex));
  }

  @Test
  void aTimelineIsFoundInTheRangeThatHoldsIt() {
    RouteTable table =
        RouteTable.EMPTY.with(
            List.of(
                partition(1, 1, "", "h", "node-1"),
                partition(2, 1, "h", "p", "node-2"),
                partition(3, 1, "p", "", "")));

    assertThat(leaders(table, "a", "h", "ozzz", "p", "zz")).isEqualTo("1 2 2 - -");
    assertThat(leaders(RouteTable.EMPTY, "a")).isEqualTo("-");
  }

  @Test
  void aLeaderThatIsNotAmongTheReplicasIsNotKnown() {
    PartitionDescriptor told =
        partition(1, 1, "", "", "node-1").toBuilder().setLeaderNodeId("node-9").build();
    assertThat(leaders(RouteTable.EMPTY.with(List.of(told)), "a")).isEqualTo("-");
  }

  @Test
  void whatOneNodeDoesNotKnowAnotherHasTold() {
    List<PartitionDescriptor> ofOne =
        List.of(partition(1, 1, "", "h", "node-1"), partition(2, 1, "h", "", ""));
    List<PartitionDescriptor> ofOther =
        List.of(partition(1, 1, "", "h", ""), partition(2, 1, "h", "", "node-2"));
    RouteTable table = RouteTable.EMPTY.with(ofOne).with(ofOther);

    assertThat(leaders(table, "a", "h")).isEqualTo("1 2");
    assertThat(table.with(ofOne)).isSameAs(table);
    assertThat(table.with(List.of(partition(3, 1, "", "", ""))).leaderOf(Identifier.of("z")))
        .as("merged")
        .isNull();
  }

  @Test
  void aNodeThatIsBehindTakesNoRouteBack() {
    List<PartitionDescriptor> whole = List.of(partition(1, 1, "", "", "node-1"));
    RouteTable split =
        RouteTable.EMPTY.with(whole).with(List.of(partition(3, 1, "h", "p", "node-2")));
    assertThat(leaders(split, "a", "h", "p")).as("the rest stays").isEqualTo("1 2 1");
    assertThat(split.with(whole)).isSameAs(split);

    RouteTable moved = split.with(List.of(partition(3, 4, "h", "p", "node-4")));
    assertThat(leaders(moved, "a", "h", "p")).isEqualTo("1 4 1");
    assertThat(moved.with(List.of(partition(3, 1, "h", "p", "node-2")))).isSameAs(moved);

    RouteTable elected = moved.with(List.of(partition(3, 4, "h", "p", "node-5")));
    assertThat(leaders(elected, "h")).as("an election changes no epoch").isEqualTo("5");
  }

  /** Whatever of the past was heard in whatever order: what holds in the end is taken. */
  @Test
  void afterSplitsAndMergesInAnyOrderTheNewestCounts() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      TreeMap<String, PartitionDescriptor> present = new TreeMap<>();
      List<PartitionDescriptor> ever = new ArrayList<>();
      for (int change = 0; change < 12; change++) {
        String at = Character.toString('b' + random.nextInt(8));
        // Splits there, or merges the two that meet there.
        String start = Objects.requireNonNullElse(present.lowerKey(at), "");
        String end = Objects.requireNonNullElse(present.higherKey(at), "");
        List<String> bounds =
            present.remove(at) == null ? List.of(start, at, end) : List.of(start, end);
        for (int i = 1; i < bounds.size(); i++) {
          int id = ever.size() + 1;
          ever.add(partition(id, 1, bounds.get(i - 1), bounds.get(i), "node-" + id));
          present.put(bounds.get(i - 1), ever.get(id - 1));
        }
      }
      Collections.shuffle(ever, random);
      RouteTable table = RouteTable.EMPTY.with(ever);
      for (char name = 'a'; name <= 'j'; name++) {
        String timeline = Character.toString(name);
        assertThat(leaders(table, timeline))
            .as("seed %d, timeline %s", seed, timeline)
            .isEqualTo(Long.toString(present.floorEntry(timeline).getValue().getPartitionId()));
      }
    }
  }

  /** The numbers of the nodes, "-" for none. */
  private static String leaders(RouteTable table, String... timelines) {
    return Stream.of(timelines)
        .map(timeline -> table.leaderOf(Identifier.of(timeline)))
        .map(leader -> leader == null ? "-" : leader.host().substring("node-".length()))
        .collect(Collectors.joining(" "));
  }

  private static PartitionDescriptor partition(
      long id, long membershipVersion, String start, String end, String leader) {
    return PartitionDescriptor.newBuilder()
        .setPartitionId(id)
        .setMembershipVersion(membershipVersion)
        .setStartKey(key(start))
        .setEndKey(key(end))
        .addReplicas(replica("node-1"))
        .addReplicas(replica("node-2"))
        .addReplicas(replica(leader.isEmpty() ? "node-1" : leader))
        .setLeaderNodeId(leader)
        .build();
  }

  private static ReplicaDescriptor replica(String node) {
    return ReplicaDescriptor.newBuilder().setNodeId(node).setGrpcAddress(node + ":1").build();
  }

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text.isEmpty() ? "" : "\2" + text + "\0");
  }

  private static Identifier decode(String hex) {
    return EncodedIdentifier.decode(HexFormat.of().parseHex(hex));
  }
}
