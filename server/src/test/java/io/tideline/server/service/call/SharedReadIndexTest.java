package io.tideline.server.service.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.replica.Partition;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

final class SharedReadIndexTest {
  private final SharedReadIndex index = new SharedReadIndex();
  private final Partition first = partition(1);
  private long ledTerm = 7;

  @Test
  void aReplyThatWasReadAheadHoldsOnlyInTheSameTerm() {
    index.allowReadAhead(true);
    assertThat(index.readsAhead(first)).isTrue();
    assertThat(index.holds()).isTrue();

    ledTerm = 9;

    assertThat(index.holds()).isFalse();
  }

  @Test
  void aCallReadsAheadInOnePartitionThatLeadsAndOnlyIfItsReplyIsHeldBack() {
    assertThat(index.readsAhead(first)).isFalse();
    index.allowReadAhead(true);
    ledTerm = 0;
    assertThat(index.readsAhead(first)).isFalse();
    ledTerm = 7;

    assertThat(index.readsAhead(first)).isTrue();
    assertThat(index.readsAhead(partition(2))).isFalse();
    assertThat(index.readsAhead(first)).isTrue();

    index.set(1, 100);
    assertThat(index.readsAhead(first)).isFalse();
    assertThat(index.hasReadAhead()).isFalse();
  }

  private Partition partition(long id) {
    return (Partition)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Partition.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "partitionId" -> id;
                  case "termIfCurrent" -> ledTerm;
                  case "leadsIn" -> arguments[0].equals(ledTerm);
                  default -> throw new AssertionError(method);
                });
  }
}
