package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NOT_IN_INBOX;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.v1.DeliveryStep;
import io.tideline.proto.v1.Entry;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the check makes of a message that the search has not found. */
final class CourierCheckTest {

  @ParameterizedTest
  @CsvSource({
    "2, HISTORY",
    "3, NOT_IN_INBOX",
    "4, NOT_IN_INBOX",
    "5, WAITING",
    "6, WAITING",
    "7, LARGE_GROUP",
    "9, NOT_IN_INBOX"
  })
  void theConversationExplainsIt(long id, String finding) {
    ConversationFacts.Builder facts = ConversationFacts.newBuilder();
    facts.getMemberBuilder().setHistoryThrough(2).addPeriodsBuilder().setAfter(2).setThrough(8);
    facts.getDueBuilder().setDeliveredThrough(4);
    facts.getStateBuilder().setLargeAfter(6);
    Original original =
        new Original(
            DeliveryStep.newBuilder().setSequenceId(id).build(), Entry.getDefaultInstance());
    DeliveryStep missing = Steps.of(DELIVERY_FINDING_NOT_IN_INBOX, "").build();

    assertThat(new CourierCheck(original, facts.build()).inbox(missing).getFinding().name())
        .isEqualTo("DELIVERY_FINDING_" + finding);
  }
}
