package io.tideline.server.command;

import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.server.command.MachineFixture.DAY;
import static io.tideline.server.command.MachineFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.ErasureHash;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.erasure.Erasures;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a restore does to an engine from a backup. */
class RestoredErasuresTest {

  private static final ByteString SALT = ByteString.copyFromUtf8("salt");

  /** An identifier of one string, encoded. */
  private static String key(String name) {
    return "\2" + name + "\0";
  }

  private static Erasure erasure(long timeMillis, String store, String name) {
    return Erasure.newBuilder()
        .setTimeMs(timeMillis)
        .addStores(store)
        .setSalt(SALT)
        .addHashes(ErasureHash.of(SALT, bytes(key(name))))
        .build();
  }

  @Test
  void onlyWhatWasWrittenBeforeAnErasureOfThisStoreIsLeftOut() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1_000, MachineFixture.options(SEQUENCE_MODE_DENSE, 0, DAY));
      fixture.apply(
          2_000, new Command.Erase(2_000, SALT.toByteArray(), List.of(bytes(key("again")))));
      for (String name : List.of("again", "zoe-forgotten", "namesake", "other")) {
        fixture.apply(3_000, MachineFixture.append(key(name), "k", "text"));
      }
      fixture.apply(
          3_000, new Command.PutMeta(bytes(key("meta")), Command.PutMeta.ANY_VERSION, bytes("m")));
      fixture.engine.flush().get();
      assertThat(fixture.filesContain("zoe-forgotten")).isTrue();
      List<Erasure> all =
          List.of(
              erasure(500, "mail", "namesake"),
              erasure(2_000, "mail", "again"),
              erasure(4_000, "mail", "zoe-forgotten"),
              erasure(4_001, "mail", "meta"),
              erasure(4_002, "chat", "other"));
      StoreRecord source = StoreRecord.newBuilder().setName("mail").setCreateTimeMs(1_000).build();

      assertThat(Erasures.of(all, source, "copy").applyTo(fixture.engine)).isEqualTo(2);

      assertThat(fixture.filesContain("zoe-forgotten")).isFalse();
      try (ReadView view = fixture.engine.view()) {
        assertThat(view.head(bytes(key("zoe-forgotten")))).isEmpty();
        assertThat(view.record(RecordTables.META, bytes(key("meta")))).isEmpty();
        for (String name : List.of("again", "namesake", "other")) {
          assertThat(view.head(bytes(key(name)))).as(name).isPresent();
        }
      }
    }
  }
}
