package io.tideline.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.LogPosition;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.AccessDelta;
import io.tideline.manager.CatalogDelta;
import io.tideline.manager.ErasureDelta;
import io.tideline.manager.IssuerDelta;
import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureSettings;
import io.tideline.proto.internal.v1.IssuerRecord;
import io.tideline.proto.internal.v1.NextIds;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.internal.v1.RevocationRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.v1.Account;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Where the catalog keeps its records. One that an upgraded node sought elsewhere would read as
 * empty, without an error. Their values are protos, which have a test of their own.
 */
final class CatalogRecordsTest {

  @Test
  void eachKindHasTheTableAndKeyOfItsFormat() {
    IssuerDelta issuer =
        new IssuerDelta(
            "i",
            IssuerRecord.getDefaultInstance(),
            List.of(RevocationRecord.newBuilder().setUser("u").build()),
            List.of());
    AccessDelta access =
        new AccessDelta(
            List.of(
                AccountRecord.newBuilder().setAccount(Account.newBuilder().setName("a")).build()),
            List.of(),
            AccessRecord.getDefaultInstance(),
            List.of(issuer),
            List.of(
                Retirement.newBuilder().setAccount("a").build(),
                Retirement.newBuilder().setNode("n").build(),
                Retirement.newBuilder().setIssuerKey("0").build()));
    Erasure erasure = Erasure.newBuilder().setTimeMs(260).build();
    WriteBatch out = new WriteBatch().clear(new LogPosition(1, 1));

    CatalogStateMachine.write(
        new CatalogDelta(
            List.of(StoreRecord.newBuilder().setStoreId(258).build()),
            List.of(),
            List.of(PartitionRecord.newBuilder().setPartitionId(259).build()),
            List.of(),
            NextIds.getDefaultInstance(),
            Set.of("node-1"),
            ClusterNodes.getDefaultInstance(),
            access,
            new ErasureDelta(
                List.of(erasure),
                List.of(OpenErasure.newBuilder().setErasure(erasure).build()),
                List.of(),
                ErasureSettings.getDefaultInstance())),
        out);

    assertThat(
            IntStream.range(0, out.size())
                .mapToObj(i -> out.tag(i) + ":" + HexFormat.of().formatHex(out.key(i))))
        .containsExactly(
            "3:02" + "0000000000000102", // the store
            "3:05" + "0000000000000103", // the partition
            "3:03", // drained nodes
            "3:04", // nodes
            "3:01", // next ids
            "3:06" + "61", // the account
            "3:10" + "69", // the issuer
            "3:11" + "692f75", // the revocation
            "3:12" + "6163636f756e742f61", // the dropped account
            "3:12" + "6e6f64652f6e", // the removed node
            "3:12" + "6b65792f30", // the removed key
            "3:07", // whether access is enforced
            "3:22" + "0000000000000104" + "9ae16a3b2f90404f", // the erasure in the list
            "3:21" + "0000000000000104", // the same, while it is open
            "3:20"); // the salt
  }
}
