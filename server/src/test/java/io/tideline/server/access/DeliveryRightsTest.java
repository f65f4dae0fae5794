package io.tideline.server.access;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NEVER_MEMBER;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** CheckDelivery reads three stores; the matrix of rights tries only the first. */
final class DeliveryRightsTest {

  private static final List<String> STORES = List.of("rooms", "joined", "inboxes");

  private static final CheckDeliveryRequest QUESTION =
      CheckDeliveryRequest.newBuilder()
          .setStore("rooms")
          .setTimeline(timeline("lunch"))
          .setUser(timeline("bob"))
          .setMembershipStore("joined")
          .setInboxStore("inboxes")
          .addConversationFields("room")
          .setSequenceIdField("n")
          .build();

  @Test
  void needsReadOnEachStoreAndIsAuditedOnce(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("data");
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(data, InstantSource.system())) {
      node.createStore("rooms", SequenceMode.SEQUENCE_MODE_DENSE);
      node.createStore("inboxes", SequenceMode.SEQUENCE_MODE_DENSE);
      TestIssuer.createPairs(node, "joined", StoreOptions.getDefaultInstance());
      node.append("rooms", "lunch", "hello");
      for (String lacking : STORES) {
        Grant[] others =
            STORES.stream()
                .filter(store -> !store.equals(lacking))
                .map(store -> on(store, RIGHT_READ))
                .toArray(Grant[]::new);
        Channel caller = callers.bearer(node, Callers.service(node, "no_" + lacking, others));
        assertThat(
                Callers.assertRefused(
                        ERROR_REASON_PERMISSION_DENIED,
                        () -> timelines(caller).checkDelivery(QUESTION))
                    .getStore())
            .isEqualTo(lacking);
      }
      String token =
          Callers.account(node, "support", AccountKind.ACCOUNT_KIND_PERSON, on("*", RIGHT_READ));
      assertThat(timelines(callers.bearer(node, token)).checkDelivery(QUESTION).getVerdict())
          .isEqualTo(DELIVERY_FINDING_NEVER_MEMBER);
    }

    List<String> lines = new ArrayList<>();
    try (Stream<Path> files = Files.list(data.resolve(AuditLog.DIRECTORY))) {
      for (Path file : files.toList()) {
        lines.addAll(Files.readAllLines(file));
      }
    }
    assertThat(lines)
        .filteredOn(line -> line.contains("\"caller\":\"support\""))
        .singleElement()
        .asString()
        .contains("CheckDelivery", "lunch", "bob")
        .contains(STORES);
  }
}
