package io.tideline.lab;

import io.tideline.lab.bench.BenchCommands;
import io.tideline.lab.bench.CompactionModelCommand;
import io.tideline.lab.bench.cluster.ClusterBenchCommand;
import io.tideline.lab.bench.cluster.EchoNode;
import io.tideline.lab.bench.conversations.ConversationsBenchCommand;
import io.tideline.lab.bench.devices.DevicesBenchCommand;
import io.tideline.lab.bench.engine.EngineBenchCommand;
import io.tideline.lab.bench.fanout.FanOutBenchCommand;
import io.tideline.lab.bench.history.HistoryBenchCommand;
import io.tideline.lab.bench.idle.IdleBenchCommand;
import io.tideline.lab.bench.messenger.MessengerBenchCommand;
import io.tideline.lab.bench.peers.PeersBenchCommand;
import io.tideline.lab.bench.regions.RegionsBenchCommand;
import io.tideline.lab.bench.replication.BackupBenchCommand;
import io.tideline.lab.bench.replication.CatchUpBenchCommand;
import io.tideline.lab.bench.replication.CreateBenchCommand;
import io.tideline.lab.bench.replication.FailoverBenchCommand;
import io.tideline.lab.bench.replication.HotRangeBenchCommand;
import io.tideline.lab.bench.replication.HotTimelineBenchCommand;
import io.tideline.lab.bench.replication.RestartBenchCommand;
import io.tideline.lab.bench.replication.SplitBenchCommand;
import io.tideline.lab.bench.search.SearchBenchCommand;
import io.tideline.lab.bench.security.SecurityBenchCommand;
import io.tideline.lab.bench.sync.SyncBenchCommand;
import io.tideline.lab.bench.tablestore.TablestoreBenchCommand;
import io.tideline.lab.simulate.HotRangeSimulateCommand;
import io.tideline.lab.simulate.SimulateCommand;
import io.tideline.lab.torture.EnduranceCommand;
import io.tideline.lab.torture.TortureCommand;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ToolContext;
import java.util.List;
import picocli.CommandLine;

/** The command line of a source checkout: all that is shipped, and what only developers need. */
public final class LabMain {
  private LabMain() {}

  public static void main(String[] args) {
    Main.run(args, LabMain::commands);
  }

  /** What a checkout has beyond the shipped commands, wired to {@code context}. */
  public static List<CommandLine> commands(ToolContext context) {
    return List.of(
        benchCommands(context),
        new CommandLine(new TortureCommand(context)).addSubcommand(new EnduranceCommand(context)),
        new CommandLine(new SimulateCommand(context))
            .addSubcommand(new HotRangeSimulateCommand(context)));
  }

  private static CommandLine benchCommands(ToolContext context) {
    return new CommandLine(new BenchCommands.Group())
        .addSubcommand(new EngineBenchCommand(context))
        .addSubcommand(new IdleBenchCommand(context))
        .addSubcommand(new CompactionModelCommand(context))
        .addSubcommand(new ClusterBenchCommand(context))
        .addSubcommand(new FanOutBenchCommand(context))
        .addSubcommand(new SyncBenchCommand(context))
        .addSubcommand(new DevicesBenchCommand(context))
        .addSubcommand(new ConversationsBenchCommand(context))
        .addSubcommand(new TablestoreBenchCommand(context))
        .addSubcommand(new PeersBenchCommand(context))
        .addSubcommand(new MessengerBenchCommand(context))
        .addSubcommand(new HistoryBenchCommand(context))
        .addSubcommand(new SecurityBenchCommand(context))
        .addSubcommand(new SearchBenchCommand(context))
        .addSubcommand(new FailoverBenchCommand(context))
        .addSubcommand(new RegionsBenchCommand(context))
        .addSubcommand(new CreateBenchCommand(context))
        .addSubcommand(new SplitBenchCommand(context))
        .addSubcommand(new HotRangeBenchCommand(context))
        .addSubcommand(new HotTimelineBenchCommand(context))
        .addSubcommand(new CatchUpBenchCommand(context))
        .addSubcommand(new RestartBenchCommand(context))
        .addSubcommand(new BackupBenchCommand(context))
        .addSubcommand(new EchoNode());
  }
}
