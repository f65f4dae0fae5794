package io.tideline.server.service;

import static io.tideline.server.service.rpc.Binding.forUsers;

import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.NodeAccessServiceGrpc;
import io.tideline.proto.internal.v1.SeedServiceGrpc;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.server.service.admin.AccessCalls;
import io.tideline.server.service.admin.BackupCalls;
import io.tideline.server.service.admin.BackupDutyCalls;
import io.tideline.server.service.admin.DroppedStoreCalls;
import io.tideline.server.service.admin.FeedMarks;
import io.tideline.server.service.admin.Leftovers;
import io.tideline.server.service.admin.RemovalEstimates;
import io.tideline.server.service.admin.RestoreCalls;
import io.tideline.server.service.admin.RestoredDelivery;
import io.tideline.server.service.admin.RestoredIndexes;
import io.tideline.server.service.admin.StoreCalls;
import io.tideline.server.service.rpc.ServiceTable;
import io.tideline.server.service.search.IndexDescriptions;
import java.util.List;

/** Binds the methods for stores, their backups, and the access to them. */
final class StoreServices {

  final RestoreCalls restoreCalls;
  private final NodeParts node;
  private final SharedHandlers shared;

  StoreServices(NodeParts node, SharedHandlers shared, IndexDescriptions descriptions) {
    this.node = node;
    this.shared = shared;
    this.restoreCalls =
        new RestoreCalls(
            node.restores(),
            shared.stores,
            shared.listing,
            shared.versions,
            shared.cluster,
            new RestoredIndexes(node.catalog(), descriptions, node.monotonic()),
            new RestoredDelivery(node.catalog(), shared.repairs, node.monotonic()),
            node.monotonic(),
            node.jobs());
  }

  List<ServerServiceDefinition> definitions() {
    AccessCalls access =
        new AccessCalls(
            node.catalog(),
            node.controller(),
            node.members(),
            shared.stores,
            node.calls(),
            node.door(),
            shared.revocations,
            node.info(),
            node.messageBytesMax());
    return List.of(
        storeService(),
        backupService(),
        new ServiceTable(RestoreServiceGrpc.getServiceDescriptor(), node.runner(), false)
            .onStream(RestoreServiceGrpc.getRestoreMethod(), restoreCalls::restore)
            .build(),
        new ServiceTable(SeedServiceGrpc.getServiceDescriptor(), node.runner(), false)
            .on(SeedServiceGrpc.getSeedReplicaMethod(), restoreCalls::seedReplica)
            .build(),
        accessService(access),
        new ServiceTable(NodeAccessServiceGrpc.getServiceDescriptor(), node.runner(), false)
            .on(NodeAccessServiceGrpc.getShowAccessMethod(), access::showAccess)
            .on(NodeAccessServiceGrpc.getCatchUpMethod(), access::catchUp)
            .build());
  }

  private ServerServiceDefinition storeService() {
    StoreCalls live =
        new StoreCalls(
            node.catalog(),
            node.controller(),
            node.members(),
            shared.stores,
            shared.protos,
            shared.cluster,
            new Leftovers(shared.stores, shared.listing, shared.metas),
            new FeedMarks(shared.stores, shared.listing, shared.metas),
            node.clock());
    DroppedStoreCalls dropped =
        new DroppedStoreCalls(node.catalog(), node.controller(), shared.stores);
    RemovalEstimates estimates =
        new RemovalEstimates(shared.stores, shared.partitions, node.clock());
    return new ServiceTable(StoreServiceGrpc.getServiceDescriptor(), node.runner(), false)
        .on(StoreServiceGrpc.getCreateStoreMethod(), live::create)
        .on(
            StoreServiceGrpc.getDescribeStoreMethod(),
            live::describe,
            forUsers(live::describeToUser))
        .on(StoreServiceGrpc.getListStoresMethod(), live::list)
        .on(StoreServiceGrpc.getAlterStoreMethod(), live::alter)
        .on(StoreServiceGrpc.getDropStoreMethod(), live::drop)
        .on(StoreServiceGrpc.getRecoverStoreMethod(), dropped::recover)
        .on(StoreServiceGrpc.getPurgeStoreMethod(), dropped::purge)
        .on(StoreServiceGrpc.getEstimateRemovalMethod(), estimates::estimate)
        .build();
  }

  private ServerServiceDefinition backupService() {
    BackupCalls backup =
        new BackupCalls(node.backups(), node.backupDuty(), node.eraser(), shared.versions);
    BackupDutyCalls duty =
        new BackupDutyCalls(node.members(), node.calls(), node.backupOverview(), node.backups());
    return new ServiceTable(BackupServiceGrpc.getServiceDescriptor(), node.runner(), false)
        .onStream(BackupServiceGrpc.getCreateBackupMethod(), backup::create)
        .on(BackupServiceGrpc.getStartBackupMethod(), duty::start)
        .on(BackupServiceGrpc.getDescribeBackupsMethod(), duty::describe)
        .on(BackupServiceGrpc.getForgetBackupTargetMethod(), backup::forget)
        .build();
  }

  private ServerServiceDefinition accessService(AccessCalls access) {
    return new ServiceTable(AccessServiceGrpc.getServiceDescriptor(), node.runner(), false)
        .on(
            AccessServiceGrpc.getDescribeCallerMethod(),
            access::describeCaller,
            forUsers(access::describeCaller))
        .on(AccessServiceGrpc.getCreateAccountMethod(), access::create)
        .on(AccessServiceGrpc.getListAccountsMethod(), access::list)
        .on(AccessServiceGrpc.getAlterAccountMethod(), access::alter)
        .on(AccessServiceGrpc.getDropAccountMethod(), access::drop)
        .on(AccessServiceGrpc.getCreateTokenMethod(), access::createToken)
        .on(AccessServiceGrpc.getRevokeTokenMethod(), access::revokeToken)
        .on(AccessServiceGrpc.getCreateAccessKeyMethod(), access::createAccessKey)
        .on(AccessServiceGrpc.getRevokeAccessKeyMethod(), access::revokeAccessKey)
        .on(AccessServiceGrpc.getCheckAccessMethod(), access::check)
        .on(AccessServiceGrpc.getEnforceAccessMethod(), access::enforce)
        .on(AccessServiceGrpc.getCreateIssuerMethod(), access::createIssuer)
        .on(AccessServiceGrpc.getListIssuersMethod(), access::listIssuers)
        .on(AccessServiceGrpc.getAlterIssuerMethod(), access::alterIssuer)
        .on(AccessServiceGrpc.getDropIssuerMethod(), access::dropIssuer)
        .on(AccessServiceGrpc.getRevokeUserMethod(), access::revokeUser)
        .build();
  }
}
