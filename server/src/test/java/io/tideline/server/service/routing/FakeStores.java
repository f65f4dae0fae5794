package io.tideline.server.service.routing;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Router;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.replica.Partition;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** The {@link Stores} of a single node with one store, whose partitions a test plays. */
public record FakeStores(Stores stores, VersionGate versions) {

  private static final CatalogImage IMAGE =
      CatalogImage.of(
          List.of(),
          1,
          1,
          Set.of(),
          ClusterNodes.newBuilder().setActiveVersion(ClusterVersion.NEWEST.number()).build());

  /** Answers a method of {@link Partition} that writes. */
  public interface Writes {
    CompletableFuture<?> write(long partitionId, String method, Object command);
  }

  /** Of partitions that can all be used. */
  public static FakeStores of(StoreDescriptor store, Writes writes) {
    return of(store, _ -> {}, writes);
  }

  /**
   * @param onRoute gets the id of each partition that is looked up, and may refuse it
   */
  public static FakeStores of(StoreDescriptor store, LongConsumer onRoute, Writes writes) {
    Catalog catalog =
        proxy(
            Catalog.class,
            (_, method, _) ->
                switch (method.getName()) {
                  case "find" -> Optional.of(store);
                  case "image" -> IMAGE;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
    Router router =
        new Router() {
          @Override
          public Optional<Partition> route(StoreDescriptor of, byte[] identifier) {
            return route(of.partitionOf(identifier));
          }

          @Override
          public Optional<Partition> route(PartitionDescriptor descriptor) {
            onRoute.accept(descriptor.partitionId());
            return Optional.of(partition(descriptor.partitionId(), writes));
          }
        };
    Members members = Members.alone("cluster", new Member("n1", "", ""));
    // Only a refusal by Stores itself asks for local replicas and protos.
    Stores stores = new Stores(catalog, router, null, members, null);
    return new FakeStores(stores, new VersionGate(catalog, stores));
  }

  private static Partition partition(long id, Writes writes) {
    return proxy(
        Partition.class,
        (_, method, arguments) ->
            switch (method.getName()) {
              case "partitionId" -> id;
              case "leads" -> true;
              default -> writes.write(id, method.getName(), arguments[0]);
            });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler methods) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, methods));
  }
}
