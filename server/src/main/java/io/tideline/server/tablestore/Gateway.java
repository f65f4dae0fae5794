package io.tideline.server.tablestore;

import io.tideline.server.access.AccessKeys;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.http.Adapter;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.local.LocalDoor;
import io.tideline.server.tablestore.admin.TableActions;
import io.tideline.server.tablestore.call.Action;
import io.tideline.server.tablestore.http.Backend;
import io.tideline.server.tablestore.http.OtsAdapter;
import io.tideline.server.tablestore.read.ReadActions;
import io.tideline.server.tablestore.search.SearchActions;
import io.tideline.server.tablestore.table.IndexNames;
import io.tideline.server.tablestore.table.Tables;
import io.tideline.server.tablestore.write.WriteActions;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/** The actions that a node serves, behind Tablestore's HTTP. */
public final class Gateway {

  private final OtsAdapter adapter;

  public Gateway(NodeMetrics metrics, InstantSource clock, MonotonicClock monotonic) {
    this.adapter = new OtsAdapter(actions(new Tables(), clock), metrics, clock, monotonic);
  }

  private static List<Action<?>> actions(Tables tables, InstantSource clock) {
    List<Action<?>> all = new ArrayList<>();
    IndexNames indexes = new IndexNames(tables);
    all.addAll(TableActions.actions(tables, indexes));
    all.addAll(WriteActions.actions(tables));
    all.addAll(ReadActions.actions(tables, indexes));
    all.addAll(SearchActions.actions(tables, clock));
    return all;
  }

  /** For the port. It refuses every request until {@link #serve}. */
  public Adapter adapter() {
    return adapter;
  }

  public void serve(LocalDoor door, AccessKeys keys) {
    adapter.serve(new Backend(door, keys));
  }
}
