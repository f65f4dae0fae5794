package io.tideline.tools;

import io.tideline.proto.net.HostNames;
import io.tideline.server.config.TypedPaths;
import io.tideline.tools.access.AccessCommands;
import io.tideline.tools.access.AccessKeyCommands;
import io.tideline.tools.access.AccountCommands;
import io.tideline.tools.access.IssuerCommands;
import io.tideline.tools.access.IssuerKeyCommands;
import io.tideline.tools.access.LoginCommands;
import io.tideline.tools.access.TokenCommands;
import io.tideline.tools.backup.BackupCommands;
import io.tideline.tools.backup.BackupCreateCommand;
import io.tideline.tools.backup.BackupForgetCommand;
import io.tideline.tools.backup.RestoreCommand;
import io.tideline.tools.certs.CertsCommands;
import io.tideline.tools.changes.ChangesCommand;
import io.tideline.tools.changes.ConsumerChanges;
import io.tideline.tools.changes.ConsumerCommands;
import io.tideline.tools.cli.ErrorReports;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cluster.ClusterCommands;
import io.tideline.tools.cluster.ConfigCommands;
import io.tideline.tools.cluster.EventsCommand;
import io.tideline.tools.cluster.HomeCommand;
import io.tideline.tools.cluster.JobCommands;
import io.tideline.tools.cluster.NodeCommands;
import io.tideline.tools.cluster.OperatorCommands;
import io.tideline.tools.cluster.PartitionCommands;
import io.tideline.tools.cluster.SlowCommand;
import io.tideline.tools.cluster.StatusCommand;
import io.tideline.tools.cluster.TopCommand;
import io.tideline.tools.cluster.UnsafeRecoverCommand;
import io.tideline.tools.cluster.UpgradeCommands;
import io.tideline.tools.copy.CopyCommand;
import io.tideline.tools.copy.MessengerCopyCommand;
import io.tideline.tools.data.ClientErrors;
import io.tideline.tools.data.CompactCommand;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.ConversationsCommand;
import io.tideline.tools.data.CursorCommands;
import io.tideline.tools.data.CursorRemoveCommand;
import io.tideline.tools.data.CursorTailCommand;
import io.tideline.tools.data.DroppedStoreCommands;
import io.tideline.tools.data.EditCommands;
import io.tideline.tools.data.EraseCommand;
import io.tideline.tools.data.FanOutCommand;
import io.tideline.tools.data.HeadsCommand;
import io.tideline.tools.data.IndexCommands;
import io.tideline.tools.data.LatestCommand;
import io.tideline.tools.data.ListTimelinesCommand;
import io.tideline.tools.data.MetaBatchCommands;
import io.tideline.tools.data.MetaCommands;
import io.tideline.tools.data.ScanCommand;
import io.tideline.tools.data.SearchCommand;
import io.tideline.tools.data.StoreCommands;
import io.tideline.tools.data.SyncCommand;
import io.tideline.tools.data.TailCommand;
import io.tideline.tools.data.TimelineCommands;
import io.tideline.tools.data.WriteCommands;
import io.tideline.tools.delivery.DeliveryCommand;
import io.tideline.tools.demo.DemoCommand;
import io.tideline.tools.doctor.DoctorCommand;
import io.tideline.tools.dump.DumpCommand;
import io.tideline.tools.dump.LoadCommand;
import io.tideline.tools.export.ExportCommand;
import io.tideline.tools.im.ImCommand;
import io.tideline.tools.im.ImServeCommand;
import io.tideline.tools.inspect.InspectCommand;
import io.tideline.tools.messenger.DeviceSyncCommand;
import io.tideline.tools.messenger.HidingCommands;
import io.tideline.tools.messenger.MemberCommands;
import io.tideline.tools.messenger.MessengerCommands;
import io.tideline.tools.messenger.RosterCommand;
import io.tideline.tools.messenger.RulesCommand;
import io.tideline.tools.messenger.SendCommand;
import io.tideline.tools.messenger.StepCommand;
import io.tideline.tools.messenger.TimerCommand;
import io.tideline.tools.messenger.TtlCommand;
import io.tideline.tools.messenger.UserCommands;
import io.tideline.tools.node.DevCommand;
import io.tideline.tools.node.ServerCommand;
import io.tideline.tools.transfer.ImportCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.bridge.SLF4JBridgeHandler;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The top of the command line; every subcommand hangs below it. */
@Command(
    name = "tideline",
    description = "A self-hosted, distributed timeline store.",
    footer = {
      "",
      "First steps:",
      "  tideline demo                 a node, realistic chat, a kill -9, and everything still there",
      "  tideline dev                  a node for development on localhost:7420",
      "  tideline store create inbox --id user:string --ttl 14d",
      "  tideline timeline append inbox ana --field text=hello",
      "  tideline timeline scan inbox ana",
      "",
      "Each command explains itself: tideline COMMAND --help",
    })
public final class Main implements Runnable {
  /** Help is written for lines of this many characters; narrower terminals wrap them. */
  private static final int HELP_COLUMNS = 100;

  private static final String COMPLETION = "generate-completion";

  @Spec private CommandSpec spec;

  @Option(
      names = "--verbose",
      scope = ScopeType.INHERIT,
      description = "Show stack traces of errors.")
  private boolean verbose;

  public static void main(String[] args) {
    run(args, _ -> CheckoutCommand.all());
  }

  /**
   * Runs the process to its end.
   *
   * @param lab makes the commands that are not shipped, or what stands for them
   */
  public static void run(String[] args, Function<ToolContext, List<CommandLine>> lab) {
    setUpProcess();
    HeadStart headStart = HeadStart.begin(List.of(args));
    ToolContext context = ToolContext.ofProcess();
    int exitCode;
    try {
      CommandLine line = commandLine(context, lab.apply(context), List.of(args));
      headStart.await();
      Optional<List<String>> garbled = Arguments.whyGarbled(List.of(args));
      garbled.ifPresent(lines -> lines.forEach(context.err()::println));
      exitCode = garbled.isPresent() ? ExitCode.USAGE : line.execute(args);
      context.out().flush();
    } catch (Throwable defect) {
      // Commands' exceptions have their handler; this is what none may handle: an Error.
      defect.printStackTrace(context.err());
      exitCode = ExitCode.SOFTWARE;
    }
    context.err().flush();
    System.exit(exitCode);
  }

  /** Runs a command of the shipped command line, and returns its exit code. */
  public static int execute(ToolContext context, String... args) {
    return commandLine(context, CheckoutCommand.all(), List.of(args)).execute(args);
  }

  /** What a process does before its first command. */
  public static void setUpProcess() {
    HostNames.shortenJvmCache();
    // Netty's events for the flight recorder cost each start a tenth of a second, recorded or not.
    System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
    // gRPC logs with java.util.logging; with everybody else's it has one place and one level.
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
  }

  /** Without a subcommand: what there is. */
  @Override
  public void run() {
    spec.commandLine().usage(spec.commandLine().getOut());
  }

  /** The command line as it is shipped, wired to {@code context}. */
  static CommandLine commandLine(ToolContext context) {
    return commandLine(context, CheckoutCommand.all());
  }

  /** The whole command line, wired to {@code context}. */
  public static CommandLine commandLine(ToolContext context, List<CommandLine> lab) {
    return commandLine(context, lab, List.of());
  }

  /** As much of it as it takes to run these arguments. */
  static CommandLine commandLine(
      ToolContext context, List<CommandLine> lab, List<String> arguments) {
    Main main = new Main();
    List<Object> commands =
        new ArrayList<>(
            List.of(
                new DemoCommand(context),
                new DevCommand(context, Main.class.getName()),
                new ServerCommand(context),
                storeCommands(context),
                timelineCommands(context),
                metaCommands(context),
                cursorCommands(context),
                messengerCommands(context),
                new ChangesCommand(context),
                CommandTree.of(
                    new ConsumerCommands.Group(),
                    new ConsumerCommands.ListConsumers(context),
                    new ConsumerChanges.Skip(context),
                    new ConsumerChanges.Move(context),
                    new ConsumerChanges.Own(context),
                    new ConsumerCommands.Delete(context)),
                new DeliveryCommand(context),
                new EraseCommand(context),
                new SearchCommand(context)));
    commands.addAll(clusterCommands(context));
    commands.addAll(accessCommands(context));
    commands.addAll(
        List.of(
            backupCommands(context),
            new RestoreCommand(context),
            certsCommands(context),
            new TopCommand(context),
            new SlowCommand(context),
            new EventsCommand(context),
            CommandTree.of(new ImCommand(context), new ImServeCommand(context)),
            new ImportCommand(context),
            new ExportCommand(context)));
    commands.addAll(lab);
    commands.addAll(
        List.of(
            new InspectCommand(context),
            new DoctorCommand(context),
            new VersionCommand(context),
            new HelpCommand(),
            new AutoComplete.GenerateCompletion()));
    // These two tell of all others.
    boolean needsAll = arguments.contains("help") || arguments.contains(COMPLETION);
    CommandLine root =
        CommandTree.of(main, commands.toArray()).toCommandLine(needsAll ? List.of() : arguments);
    configure(root, context);
    root.setExpandAtFiles(false); // "@alice" is somebody, not a file of arguments.
    // A shell leaves the ~ of --data=~/tideline alone.
    root.registerConverter(
        Path.class, path -> Path.of(TypedPaths.withHome(path, context.environment())));
    ErrorReports errors = new ErrorReports(context, ClientErrors::translate, () -> main.verbose);
    root.setExecutionExceptionHandler(errors);
    root.setParameterExceptionHandler(errors);
    return root;
  }

  private static CommandTree storeCommands(ToolContext context) {
    return CommandTree.of(
        new StoreCommands.Group(),
        new StoreCommands.Create(context),
        new StoreCommands.ListStores(context),
        new StoreCommands.Describe(context),
        new StoreCommands.Alter(context),
        new StoreCommands.Drop(context),
        new DroppedStoreCommands.Recover(context),
        new DroppedStoreCommands.Purge(context),
        new CompactCommand(context),
        new CopyCommand(context),
        new DumpCommand(context),
        new LoadCommand(context),
        CommandTree.of(
            new IndexCommands.Group(),
            new IndexCommands.Add(context),
            new IndexCommands.Rebuild(context),
            new IndexCommands.Drop(context),
            new IndexCommands.Show(context)));
  }

  private static CommandTree timelineCommands(ToolContext context) {
    return CommandTree.of(
        new TimelineCommands.Group(),
        new WriteCommands.Append(context),
        new FanOutCommand(context),
        new TimelineCommands.Get(context),
        new ScanCommand(context),
        new LatestCommand(context),
        new HeadsCommand(context),
        new ListTimelinesCommand(context),
        new ConversationsCommand(context),
        new SyncCommand(context),
        new TailCommand(context),
        new WriteCommands.Trim(context),
        new WriteCommands.Put(context),
        new EditCommands.Update(context),
        new EditCommands.Recall(context),
        new EditCommands.Delete(context),
        new EditCommands.Drop(context));
  }

  private static CommandTree metaCommands(ToolContext context) {
    return CommandTree.of(
        new MetaCommands.Group(),
        new MetaCommands.Put(context),
        new MetaCommands.Update(context),
        new MetaCommands.Get(context),
        new MetaBatchCommands.PutAll(context),
        new MetaBatchCommands.GetAll(context),
        new MetaCommands.Delete(context),
        new MetaCommands.ListMeta(context));
  }

  private static CommandTree messengerCommands(ToolContext context) {
    return CommandTree.of(
        new MessengerCommands.Group(),
        new MessengerCommands.Create(context),
        new MemberCommands.Join(context),
        new MemberCommands.Leave(context),
        new MemberCommands.ListMembers(context),
        new RosterCommand(context),
        new MemberCommands.Update(context),
        new SendCommand(context),
        new StepCommand(context),
        new RulesCommand(context),
        new DeviceSyncCommand(context),
        new TtlCommand(context),
        new TimerCommand(context),
        new HidingCommands.Hide(context),
        new HidingCommands.Clear(context),
        new HidingCommands.Forget(context),
        new UserCommands.ListConversations(context),
        new UserCommands.CountUnread(context),
        new MessengerCommands.Backlog(context),
        new MessengerCopyCommand(context),
        new UserCommands.Export(context),
        new UserCommands.Erase(context));
  }

  private static CommandTree cursorCommands(ToolContext context) {
    return CommandTree.of(
        new CursorCommands.Group(),
        new CursorCommands.Commit(context),
        new CursorCommands.SetCursor(context),
        new CursorRemoveCommand(context),
        new CursorTailCommand(context),
        new CursorCommands.Get(context),
        new CursorCommands.ListCursors(context),
        new CursorCommands.CountUnread(context));
  }

  private static CommandTree backupCommands(ToolContext context) {
    return CommandTree.of(
        new BackupCommands.Group(),
        new BackupCreateCommand(context),
        new BackupCommands.ListBackups(context),
        new BackupCommands.Verify(context),
        new BackupCommands.PruneBackups(context),
        new BackupForgetCommand(context),
        new BackupCommands.Keygen(context));
  }

  private static CommandTree certsCommands(ToolContext context) {
    return CommandTree.of(
        new CertsCommands.Group(),
        new CertsCommands.Create(context),
        new CertsCommands.Add(context),
        new CertsCommands.Renew(context),
        new CertsCommands.Show(context));
  }

  private static List<CommandTree> clusterCommands(ToolContext context) {
    return List.of(
        CommandTree.of(
            new NodeCommands.Group(),
            new NodeCommands.ListNodes(context),
            new NodeCommands.Show(context),
            new UpgradeCommands.Check(context),
            new NodeCommands.Drain(context),
            new NodeCommands.Undrain(context),
            new NodeCommands.Remove(context)),
        CommandTree.of(
            new PartitionCommands.Group(),
            new PartitionCommands.ListPartitions(context),
            new PartitionCommands.Show(context),
            new PartitionCommands.Split(context),
            new PartitionCommands.Merge(context),
            new PartitionCommands.Move(context),
            new PartitionCommands.TransferLeader(context)),
        CommandTree.of(
            new ClusterCommands.Group(),
            new StatusCommand(context),
            new ClusterCommands.Health(context),
            new ClusterCommands.Plan(context),
            new ClusterCommands.Balance(context),
            new HomeCommand(context),
            new UnsafeRecoverCommand(context),
            new UpgradeCommands.Finalize(context)),
        CommandTree.of(new ConfigCommands.Group(), new ConfigCommands.Reload(context)),
        CommandTree.of(
            new OperatorCommands.Group(),
            new OperatorCommands.ListOperators(context),
            new OperatorCommands.Show(context),
            new OperatorCommands.Cancel(context)),
        CommandTree.of(
            new JobCommands.Group(),
            new JobCommands.ListJobs(context),
            new JobCommands.Show(context),
            new JobCommands.Cancel(context)));
  }

  private static List<Object> accessCommands(ToolContext context) {
    return List.of(
        new LoginCommands.In(context),
        new LoginCommands.Out(context),
        CommandTree.of(
            new AccountCommands.Group(),
            new AccountCommands.Create(context),
            new AccountCommands.ListAccounts(context),
            new AccountCommands.Give(context),
            new AccountCommands.Revoke(context),
            new AccountCommands.Limit(context),
            new AccountCommands.Drop(context)),
        CommandTree.of(
            new TokenCommands.Group(),
            new TokenCommands.Create(context),
            new TokenCommands.ListTokens(context),
            new TokenCommands.Sign(context),
            new TokenCommands.Revoke(context)),
        CommandTree.of(
            new AccessKeyCommands.Group(),
            new AccessKeyCommands.Create(context),
            new AccessKeyCommands.ListKeys(context),
            new AccessKeyCommands.Revoke(context)),
        CommandTree.of(
            new IssuerCommands.Group(),
            new IssuerCommands.Create(context),
            new IssuerCommands.ListIssuers(context),
            new IssuerCommands.Show(context),
            new IssuerCommands.SetPolicy(context),
            new IssuerCommands.Limit(context),
            CommandTree.of(
                new IssuerKeyCommands.Group(),
                new IssuerKeyCommands.Add(context),
                new IssuerKeyCommands.Remove(context)),
            new IssuerCommands.Drop(context)),
        CommandTree.of(
            new AccessCommands.Group(),
            new AccessCommands.WhoAmI(context),
            new AccessCommands.Check(context),
            new AccessCommands.Enforce(context),
            new AccessCommands.Observe(context)));
  }

  /** What holds for every command: help, exit codes, layout, streams. */
  private static void configure(CommandLine command, ToolContext context) {
    CommandSpec spec = command.getCommandSpec();
    boolean helpsItself = spec.userObject() instanceof HelpCommand;
    if (!helpsItself && spec.findOption("--help") == null) {
      spec.mixinStandardHelpOptions(true);
    }
    if (spec.name().equals(COMPLETION)) {
      spec.usageMessage().hidden(true);
    }
    if (spec.userObject() instanceof SearchCommand) {
      // In a query "-today" is a negated word, which must not pass for "-t oday".
      command.setPosixClusteredShortOptionsAllowed(false);
    }
    useEnvironment(spec, context);
    spec.versionProvider(VersionCommand::lines);
    spec.usageMessage()
        .sortOptions(false)
        .abbreviateSynopsis(true)
        .autoWidth(false)
        .width(Math.max(HELP_COLUMNS, context.columns()))
        .exitCodeListHeading("%nExit codes:%n")
        .exitCodeList(ExitCode.descriptions());
    // Help has colours, and quotes nobody.
    command.setOut(context.out().unescaped());
    command.setErr(context.err().unescaped());
    command.setCaseInsensitiveEnumValuesAllowed(true);
    command.setColorScheme(
        CommandLine.Help.defaultColorScheme(
            context.colour() ? CommandLine.Help.Ansi.ON : CommandLine.Help.Ansi.OFF));
    command.getSubcommands().values().forEach(subcommand -> configure(subcommand, context));
  }

  private static void useEnvironment(CommandSpec spec, ToolContext context) {
    for (CommandSpec mixin : spec.mixins().values()) {
      if (mixin.userObject() instanceof ConnectionOptions connection) {
        connection.use(context.environment());
      }
      useEnvironment(mixin, context);
    }
  }
}
