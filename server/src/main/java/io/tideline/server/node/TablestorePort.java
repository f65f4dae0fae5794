package io.tideline.server.node;

import io.tideline.server.access.AccessKeys;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.http.AdapterPort;
import io.tideline.server.http.HttpPort;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.local.LocalDoor;
import io.tideline.server.tablestore.Gateway;
import io.tideline.server.tablestore.table.Definitions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.function.ToIntFunction;

/** The port of the Tablestore gateway, if {@code tablestore.port} asks for one. */
final class TablestorePort implements AutoCloseable {

  private final Gateway gateway;
  private final AdapterPort port;

  /**
   * Opens the port.
   *
   * @throws StartException if it is in use
   */
  TablestorePort(
      InetSocketAddress address,
      HttpPort http,
      NodeMetrics metrics,
      InstantSource clock,
      MonotonicClock monotonic)
      throws StartException {
    this.gateway = new Gateway(metrics, clock, monotonic);
    try {
      this.port = http.openAdapter(address, gateway.adapter(), monotonic);
    } catch (IOException e) {
      throw Ports.inUse(address, ConfigKey.TABLESTORE_PORT, e);
    }
  }

  /**
   * By a store's name: the limit if it was made as a table, else 0. Nodes without the port need it
   * too, because they lead partitions and load dumps.
   */
  static ToIntFunction<String> rowLimits(Catalog catalog, int rowBytesMax) {
    return name ->
        catalog.find(name).filter(store -> Definitions.isIn(store.options())).isPresent()
            ? rowBytesMax
            : 0;
  }

  int port() {
    return port.port();
  }

  void serve(LocalDoor door, AccessKeys keys) {
    gateway.serve(door, keys);
  }

  /** Before the services stop, for a request may be between two of its calls. */
  void stopCalls(long graceMillis) throws InterruptedException {
    port.stopCalls(graceMillis);
  }

  @Override
  public void close() throws IOException {
    port.close();
  }
}
