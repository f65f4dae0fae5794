package io.tideline.tools.certs;

import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.SecuritySetup;
import io.tideline.server.tls.CertificateAuthority;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.server.tls.CertificateFolder.Found;
import io.tideline.server.tls.CertificateFolder.Issued;
import io.tideline.server.tls.CertificateIdentity;
import io.tideline.server.tls.Certificates;
import io.tideline.server.tls.Expiry;
import io.tideline.server.tls.TlsException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.ServerCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline certs}. */
public final class CertsCommands {

  private CertsCommands() {}

  /** Holds the others. */
  @Command(
      name = "certs",
      description = "Make and renew the certificates of a cluster.",
      footer = {
        "",
        "These commands work on a folder, and need no running node. Whoever has its ca.key may do",
        "everything in the cluster: keep it off the nodes. See docs/operating/security.md.",
        "",
        "Examples:",
        "  tideline certs create node-1=10.0.0.1 node-2=10.0.0.2 node-3=10.0.0.3",
        "  tideline certs show",
      })
  public static final class Group {}

  /** Makes the CA and the first certificates. */
  @Command(
      name = "create",
      description = "Make a CA, and certificates for the nodes and the account admin.",
      footer = {
        "",
        "Each node needs its folder below nodes/ as tls.directory. Commands take --certs with",
        "accounts/admin. A new cluster gets its id from the certificates; for one that has data,",
        "give --cluster-id, which each node logs at its start.",
        "",
        "Examples:",
        "  tideline certs create node-1=10.0.0.1 node-2=10.0.0.2 node-3=db3.example.org,10.0.0.3",
        "  tideline certs create --config /etc/tideline/tideline.yaml",
        "  tideline certs create --shared --host '*.db.example.org'",
      })
  public static final class Create implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private FolderOptions options;
    @Mixin private OutputOptions outputOptions;

    @Parameters(
        paramLabel = "NODE=HOST",
        description =
            "Each node's id, and its names or addresses with commas (default: the nodes of the"
                + " configuration).")
    private List<String> named = new ArrayList<>();

    @Option(
        names = "--config",
        paramLabel = "FILE",
        description = "Configuration that names the nodes (default: as for 'tideline server').")
    private @Nullable Path config;

    @Option(
        names = "--cluster-id",
        paramLabel = "UUID",
        description = "Id of the cluster (default: that of the configuration or its data, or new).")
    private @Nullable String clusterId;

    @Option(
        names = "--shared",
        description =
            "Make one certificate for all nodes, in shared/; they need tls.shared_certificate.")
    private boolean shared;

    public Create(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      List<Issued> made =
          Issuing.told(
              () -> {
                Optional<String> id = Optional.ofNullable(clusterId);
                Map<String, List<String>> nodes = namedNodes();
                if (nodes.isEmpty()) {
                  NodeConfig configured =
                      ServerCommand.configuration(
                          ServerCommand.configurationFile(config),
                          context.environment(),
                          null,
                          List.of());
                  nodes = Issuing.nodesOf(configured);
                  id = id.isPresent() ? id : SecuritySetup.clusterOf(configured);
                }
                if (shared) {
                  List<String> hosts = nodes.values().stream().flatMap(List::stream).toList();
                  nodes.clear();
                  nodes.put(CertificateIdentity.Node.ANY, hosts);
                }
                nodes.replaceAll((nodeId, hosts) -> options.hostsBeside(hosts));
                return Issuing.create(
                    options.directory(), id, nodes, context.wallClock().instant(), options.life());
              });
      Output output = list(outputOptions.output(context), made);
      output.note(
          (shared
                  ? "Give all nodes "
                      + made.getFirst().folder()
                      + " as tls.directory, with tls.shared_certificate: true"
                  : "Give each node its folder as tls.directory")
              + ", and commands --certs "
              + made.getLast().folder()
              + ".");
      output.note(
          "Keep "
              + options.directory().resolve(CertificateFolder.CA_KEY_FILE)
              + " safe, and off the nodes.");
      return ExitCode.OK;
    }

    private Map<String, List<String>> namedNodes() {
      if (!named.isEmpty() && config != null) {
        throw new IllegalArgumentException("name the nodes, or give --config, but not both");
      }
      Map<String, List<String>> nodes = new LinkedHashMap<>();
      for (String node : named) {
        List<String> parts = List.of(node.split("=", -1));
        if (parts.size() != 2
            || nodes.put(parts.get(0), List.of(parts.get(1).split(",", -1))) != null) {
          throw new IllegalArgumentException(
              "\"" + node + "\" must be a node that is named once, like node-1=10.0.0.1");
        }
        CertificateAuthority.requireNames(parts.get(0), List.of());
      }
      return nodes;
    }
  }

  /** Makes one more certificate. */
  @Command(
      name = "add",
      description = "Make a certificate for one more node, all nodes, or an account.",
      footer = {
        "",
        "A certificate only says who calls. Dropping its account, or removing its node, revokes it.",
        "",
        "Examples:",
        "  tideline certs add node node-4 --host 10.0.0.4",
        "  tideline certs add account billing --valid 90d",
        "  tideline certs add shared --host '*.db.example.org'",
      })
  public static final class Add implements Callable<Integer> {

    /** Who gets a certificate. */
    enum Kind {
      NODE,
      ACCOUNT,
      SHARED
    }

    private final ToolContext context;
    @Mixin private FolderOptions options;
    @Mixin private OutputOptions outputOptions;

    @Parameters(index = "0", paramLabel = "node|account|shared", description = "For what it is.")
    private Kind kind;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "NAME",
        description = "Node's id, or account's name.")
    private String name = "";

    public Add(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      list(outputOptions.output(context), List.of(Issuing.told(this::add)));
      return ExitCode.OK;
    }

    private Issued add() throws TlsException, IOException {
      if (name.isEmpty() != (kind == Kind.SHARED)) {
        throw new IllegalArgumentException(
            "a node and an account need a NAME, and a shared certificate has none");
      }
      String called = kind == Kind.SHARED ? CertificateAuthority.SHARED : name;
      CertificateAuthority.requireNames(called, List.of());
      boolean isNode = kind != Kind.ACCOUNT;
      if (isNode != options.namesHosts()) {
        throw new IllegalArgumentException(
            isNode
                ? "a node needs --host: the name or address by which clients call it"
                : "--host is only for nodes");
      }
      CertificateFolder folder = CertificateFolder.open(options.directory());
      CertificateIdentity holder =
          switch (kind) {
            case NODE -> folder.node(name);
            case ACCOUNT -> folder.account(name);
            case SHARED -> folder.node(CertificateIdentity.Node.ANY);
          };
      if (Files.exists(folder.folderOf(holder))) {
        throw new IllegalArgumentException(
            "%s exists; 'tideline certs renew %s' replaces its certificate"
                .formatted(folder.folderOf(holder), called));
      }
      List<String> hosts = isNode ? Issuing.hosts(options.hostsBeside(List.of())) : List.of();
      Instant now = context.wallClock().instant();
      folder.requireValidCa(now);
      return folder.issue(holder, hosts, now, options.life());
    }
  }

  /** Replaces certificates, or the CA. */
  @Command(
      name = "renew",
      description = "Replace certificates and their keys, or the CA.",
      footer = {
        "",
        "Copy the folders to their nodes and clients again. Nodes take them within 30 seconds,",
        "without a restart. The CA is replaced in three steps, and after each all folders are",
        "copied: --new-ca, then without an option, then --drop-old-ca.",
        "The nodes' master.key is kept, or made if there is none.",
        "",
        "Examples:",
        "  tideline certs renew",
        "  tideline certs renew node-2 --host 10.0.0.22",
        "  tideline certs renew --new-ca",
      })
  public static final class Renew implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private FolderOptions options;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "NAME", description = "Nodes, accounts or shared (default: all).")
    private List<String> names = new ArrayList<>();

    @Option(
        names = "--new-ca",
        description = "Only make a new CA, which all trust beside the old one, and which signs.")
    private boolean newCa;

    @Option(names = "--drop-old-ca", description = "Only have all trust the new CA alone.")
    private boolean dropOldCa;

    public Renew(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Output output = list(outputOptions.output(context), Issuing.told(this::renew));
      output.note(
          "Copy these folders to their nodes and clients"
              + (newCa || dropOldCa ? ", and ca.crt to clients without one." : ".")
              + (newCa ? " When all have them, run 'tideline certs renew'." : ""));
      return ExitCode.OK;
    }

    private List<Issued> renew() throws TlsException, IOException {
      CertificateFolder folder = CertificateFolder.open(options.directory());
      Instant now = context.wallClock().instant();
      if (newCa || dropOldCa) {
        if (newCa == dropOldCa || !names.isEmpty() || options.namesHosts() || options.namesLife()) {
          throw new IllegalArgumentException(
              "--new-ca and --drop-old-ca are each a step of its own, without names or options");
        }
        if (newCa) {
          folder.addCa(now);
        } else {
          folder.dropOldCas();
        }
        return folder.issued();
      }
      folder.requireValidCa(now);
      List<Issued> renewed = new ArrayList<>();
      for (Issued old : chosen(folder.issued())) {
        List<String> hosts =
            old.holder() instanceof CertificateIdentity.Node
                ? Issuing.hosts(options.hostsBeside(Certificates.hosts(old.certificate())))
                : List.of();
        Duration life = options.namesLife() ? options.life() : folder.lifeOf(old);
        renewed.add(folder.issue(old.holder(), hosts, now, life));
      }
      return renewed;
    }

    private List<Issued> chosen(List<Issued> all) {
      List<String> known = all.stream().map(Renew::name).toList();
      for (String name : names) {
        if (!known.contains(name)) {
          throw new IllegalArgumentException(
              "%s has no certificate of %s, only of %s"
                  .formatted(options.directory(), name, known));
        }
      }
      return all.stream().filter(one -> names.isEmpty() || names.contains(name(one))).toList();
    }

    private static String name(Issued issued) {
      return String.valueOf(issued.folder().getFileName());
    }
  }

  /** Lists certificates. */
  @Command(
      name = "show",
      description = "Show the certificates of a folder, and when they end.",
      footer = {
        "",
        "Exit code 1 if one has ended, or has less than 30 days and a quarter of its life left.",
        "With --output json: an object each,",
        "{\"holder\",\"path\",\"end_time_ms\",\"issuer\",\"cluster_id\",\"hosts\"}.",
        "",
        "Examples:",
        "  tideline certs show",
        "  tideline certs show --dir /etc/tideline/tls",
      })
  public static final class Show implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private OutputOptions outputOptions;

    @Option(
        names = "--dir",
        paramLabel = "DIR",
        description = "The folder of the CA, or of a node or an account (default: certs).")
    private String directory = "certs";

    public Show(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      List<Found> all = Issuing.told(() -> CertificateFolder.certificates(Path.of(directory)));
      Output output = outputOptions.output(context);
      output.list(
          Issuing.COLUMNS,
          all.stream().map(one -> Issuing.json(one.file(), one.certificate())),
          "");
      Instant now = context.wallClock().instant();
      List<Found> ending =
          all.stream().filter(one -> Expiry.of(one.certificate()).isNear(now)).toList();
      ending.forEach(
          one ->
              output.warn(
                  "%s is valid only until %s; see 'tideline certs renew --help'."
                      .formatted(one.file(), Certificates.end(one.certificate()))));
      return ExitCode.okIf(ending.isEmpty());
    }
  }

  private static Output list(Output output, List<Issued> issued) {
    output.list(Issuing.COLUMNS, issued.stream().map(Issuing::json), "");
    return output;
  }
}
