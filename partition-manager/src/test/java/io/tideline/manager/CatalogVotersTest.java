package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Nodes are named after their zones. */
final class CatalogVotersTest {

  private static List<String> choose(List<String> nodes, List<String> voting, String... lost) {
    Map<String, NodePlace> places = new HashMap<>();
    nodes.forEach(node -> places.put(node, new NodePlace(node.substring(0, 1), "")));
    return CatalogVoters.choose(nodes, voting, Set.of(lost), places);
  }

  @Test
  void noZoneHasAMajorityIfThereAreThree() {
    List<String> nodes = List.of("a1", "a2", "a3", "b1", "c1");
    assertThat(choose(nodes, List.of("a1", "a2", "a3")))
        .containsExactlyInAnyOrder("a1", "b1", "c1");
    assertThat(choose(List.of("a1", "a2", "b1", "b2", "c1"), List.of("a2")))
        .as("five do, too")
        .hasSize(5);
  }

  @Test
  void withOneZoneAsManyVoteAsMay() {
    assertThat(choose(List.of("a1", "a2", "a3", "a4"), List.of("a4"))).hasSize(3).contains("a4");
    assertThat(choose(List.of("a1", "a2", "a3", "a4", "a5", "a6"), List.of("a4"))).hasSize(5);
    assertThat(choose(List.of("a1", "b1", "a2"), List.of("a1"))).hasSize(3);
  }

  @Test
  void aLostNodeGivesItsVoteToAnotherOneIfThereIsOne() {
    List<String> three = List.of("a1", "b1", "c1");
    assertThat(choose(three, three, "b1")).isEqualTo(three);
    List<String> four = List.of("a1", "b1", "c1", "b2");
    assertThat(choose(four, three, "b1")).containsExactlyInAnyOrder("a1", "c1", "b2");
    assertThat(choose(List.of("a1", "a2", "a3", "a4", "a5"), List.of("a1", "a2", "a3"), "a2", "a3"))
        .containsExactlyInAnyOrder("a1", "a4", "a5");
  }

  @Test
  void thoseThatVoteStayIfOthersAreNoBetter() {
    List<String> nodes = List.of("a1", "a2", "b1", "b2", "c1", "c2", "d1");
    List<String> voting = choose(nodes, List.of("b2", "a2", "c2"));
    assertThat(voting).hasSize(5).contains("b2", "a2", "c2", "d1");
    assertThat(choose(nodes, voting)).isEqualTo(voting);
    assertThat(choose(nodes, voting.reversed())).isEqualTo(voting.reversed());
  }

  /** The founders tell one by one. Here b2 would pass for a third zone, and b get a majority. */
  @Test
  void nobodyLosesAVoteWhileSomeHaveNotSaidWhereTheyAre() {
    List<String> five = List.of("b2", "a1", "b1", "c1", "a2");
    Map<String, NodePlace> told =
        Map.of("a1", new NodePlace("a", ""), "b1", new NodePlace("b", ""));

    assertThat(CatalogVoters.choose(five, five, Set.of(), told)).isEqualTo(five);
  }

  /** A second vote would only be one more that must not fail; one less could lose the catalog. */
  @Test
  void ofTwoNodesThoseVoteThatDo() {
    assertThat(choose(List.of("a1", "a2"), List.of("a1"))).containsExactly("a1");
    assertThat(choose(List.of("a1", "a2"), List.of("a1", "a3", "a2"))).containsExactly("a1", "a2");
    assertThat(choose(List.of("a2"), List.of("a1"))).as("a1 is leaving").containsExactly("a2");
  }
}
