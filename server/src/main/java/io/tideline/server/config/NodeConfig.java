package io.tideline.server.config;

import io.tideline.lsm.CompactionScheme;
import io.tideline.lsm.EngineOptions;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.server.backup.storage.TargetSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The checked configuration of one node. Immutable. */
public final class NodeConfig {

  /**
   * A partition is flushed before it holds back more than an eighth of the log's limit with what is
   * not flushed, far below the half at which the log itself begins to copy what is left in its
   * oldest segment.
   */
  private static final int FLUSHES_PER_BACKLOG = 8;

  private static final long LOG_SEGMENTS_MIN = 4;

  private static final int MESSAGE_BYTES_DEFAULT = 1 << 20;
  private static final int ROW_BYTES_DEFAULT = 3 << 20;

  /**
   * @param value a {@link String} or a {@link Long}
   * @param source names where it comes from, for people
   */
  private record Setting(Object value, String source) {

    static Setting of(ConfigKey key, String text, String source, Map<String, String> environment)
        throws ConfigException {
      return new Setting(key.parse(text, source, environment), source);
    }
  }

  /** As given to {@link #load}, and what it has ignored of them. */
  private record Sources(
      @Nullable Path file,
      Map<String, String> environment,
      List<String> settings,
      List<String> warnings) {}

  private final Map<ConfigKey, Setting> values;

  /** Also those that another source overrides. */
  private final Map<ConfigKey, Setting> ofFile;

  private final Sources sources;

  private NodeConfig(
      Map<ConfigKey, Setting> values, Map<ConfigKey, Setting> ofFile, Sources sources) {
    this.values = values;
    this.ofFile = ofFile;
    this.sources = sources;
  }

  /** The built-in defaults. */
  public static NodeConfig defaults() {
    try {
      return load(null, Map.of(), List.of());
    } catch (ConfigException e) {
      throw new AssertionError("a default is refused: " + e.getMessage(), e);
    }
  }

  /**
   * Gathers and checks the values; later sources win.
   *
   * @param file YAML, null for none
   * @param environment variables; those named after a key count
   * @param settings "key=value" from the command line
   */
  public static NodeConfig load(
      @Nullable Path file, Map<String, String> environment, List<String> settings)
      throws ConfigException {
    Map<ConfigKey, Setting> values = new EnumMap<>(ConfigKey.class);
    for (ConfigKey key : ConfigKey.values()) {
      values.put(key, Setting.of(key, key.defaultText(), "default", environment));
    }
    Map<ConfigKey, Setting> ofFile = new EnumMap<>(ConfigKey.class);
    if (file != null) {
      for (var entry : ConfigFile.read(file).entrySet()) {
        ConfigFile.Located value = entry.getValue();
        ConfigKey key = entry.getKey();
        String text = Variables.expand(key, value, environment);
        ofFile.put(key, Setting.of(key, text, value.where(), environment));
      }
    }
    values.putAll(ofFile);
    EnvironmentSettings variables = EnvironmentSettings.read(environment);
    for (var entry : variables.values().entrySet()) {
      String source = EnvironmentSettings.source(entry.getKey().environmentName());
      values.put(entry.getKey(), new Setting(entry.getValue(), source));
    }
    for (String setting : settings) {
      putSetting(values, setting, environment);
    }
    return new NodeConfig(
        values,
        ofFile,
        new Sources(file, environment, List.copyOf(settings), variables.warnings()));
  }

  /** This configuration with further settings, each "key=value". */
  public NodeConfig with(String... settings) throws ConfigException {
    Map<ConfigKey, Setting> changed = new EnumMap<>(values);
    for (String setting : settings) {
      putSetting(changed, setting, Map.of());
    }
    List<String> all = new ArrayList<>(sources.settings());
    all.addAll(List.of(settings));
    return new NodeConfig(
        changed,
        ofFile,
        new Sources(sources.file(), sources.environment(), all, sources.warnings()));
  }

  /** What the same sources say now. Of these, only the file can have changed. */
  NodeConfig readAgain() throws ConfigException {
    return load(sources.file(), sources.environment(), sources.settings());
  }

  NodeConfig withLiveValuesOf(NodeConfig other) {
    Map<ConfigKey, Setting> changed = new EnumMap<>(values);
    for (ConfigKey key : ConfigKey.values()) {
      if (key.isLive()) {
        changed.put(key, other.setting(key));
      }
    }
    return new NodeConfig(changed, ofFile, sources);
  }

  private static void putSetting(
      Map<ConfigKey, Setting> values, String setting, Map<String, String> environment)
      throws ConfigException {
    int equals = setting.indexOf('=');
    if (equals < 1) {
      throw new ConfigException(
          "command line: \"" + setting + "\" is not of the form key=value, e.g. grpc.port=7430");
    }
    String name = setting.substring(0, equals).strip();
    ConfigKey key = ConfigKey.find(name).orElse(null);
    if (key == null) {
      throw ConfigFile.unknown("command line", name);
    }
    values.put(
        key, Setting.of(key, setting.substring(equals + 1).strip(), "command line", environment));
  }

  // --- Values ---

  public String text(ConfigKey key) {
    return (String) setting(key).value();
  }

  public long number(ConfigKey key) {
    return (Long) setting(key).value();
  }

  /** A number that the key's range keeps within an int. */
  public int count(ConfigKey key) {
    return Math.toIntExact(number(key));
  }

  /** Names each environment variable that looks like a setting and is ignored. */
  public List<String> warnings() {
    return sources.warnings();
  }

  /** The file that it was read from, if any. */
  public Optional<Path> file() {
    return Optional.ofNullable(sources.file());
  }

  /** A value as one could write it. No key holds a secret: they name the files of secrets. */
  public String shown(ConfigKey key) {
    return key.show(setting(key).value());
  }

  Optional<String> shownInFile(ConfigKey key) {
    return Optional.ofNullable(ofFile.get(key)).map(setting -> key.show(setting.value()));
  }

  String source(ConfigKey key) {
    return setting(key).source();
  }

  private Setting setting(ConfigKey key) {
    Setting value = values.get(key);
    if (value == null) {
      throw new IllegalStateException("no value for " + key.key());
    }
    return value;
  }

  public Path dataDirectory() {
    return Path.of(text(ConfigKey.DATA_DIRECTORY)).toAbsolutePath().normalize();
  }

  /** What the data directory is on. */
  public Medium medium() {
    return DataDisk.medium(text(ConfigKey.NODE_MEDIA));
  }

  /**
   * Disks for more partitions than those in the data directory; mostly none.
   *
   * @throws ConfigException if one is named twice, or is in another one or in the data directory
   */
  public List<DataDisk> disks() throws ConfigException {
    List<DataDisk> disks = new ArrayList<>();
    List<Path> taken = new ArrayList<>(List.of(dataDirectory()));
    for (String entry : TextForm.items(text(ConfigKey.NODE_DISKS))) {
      DataDisk disk = DataDisk.parse(entry);
      for (Path other : taken) {
        if (disk.directory().startsWith(other) || other.startsWith(disk.directory())) {
          throw new ConfigException(
              "node.disks has "
                  + disk.directory()
                  + ", which is not apart from "
                  + other
                  + "; give each disk, and the data directory, a directory of its own");
        }
      }
      taken.add(disk.directory());
      disks.add(disk);
    }
    return disks;
  }

  /**
   * All nodes of the cluster, this one among them; empty for a node on its own. Of one that joins a
   * running cluster it may be this one alone.
   *
   * @throws ConfigException if a node is named twice, this node is neither named nor told to join,
   *     or other ports are given for it than it opens
   */
  public List<ClusterMember> members() throws ConfigException {
    String text = text(ConfigKey.CLUSTER_MEMBERS);
    if (text.isEmpty()) {
      return joinAddresses().isEmpty() ? List.of() : List.of(joining());
    }
    List<ClusterMember> members = new ArrayList<>();
    Set<String> names = new HashSet<>();
    for (String entry : TextForm.items(text)) {
      ClusterMember member = ClusterMember.parse(entry);
      if (!names.add(member.nodeId())) {
        throw new ConfigException("cluster.members names " + member.nodeId() + " twice");
      }
      members.add(member);
    }
    String nodeId = text(ConfigKey.NODE_ID);
    if (!names.contains(nodeId) && !joinAddresses().isEmpty()) {
      return List.of(joining());
    }
    ClusterMember self =
        members.stream()
            .filter(member -> member.nodeId().equals(nodeId))
            .findFirst()
            .orElseThrow(
                () ->
                    new ConfigException(
                        "cluster.members does not name this node: node.id is "
                            + nodeId
                            + ", the members are "
                            + names
                            + ". Correct node.id, or set cluster.join to add this node to their cluster"));
    requirePort(ConfigKey.RAFT_PORT, self.raftPort());
    requirePort(ConfigKey.GRPC_PORT, self.grpcPort());
    return members;
  }

  /** Nodes of a running cluster that this one asks to join it, {@code host:port}; mostly none. */
  public List<String> joinAddresses() {
    return TextForm.items(text(ConfigKey.CLUSTER_JOIN));
  }

  /** Whether {@code cluster.members} names this node. */
  public boolean isBootstrapNode() {
    String self = text(ConfigKey.NODE_ID) + "=";
    return TextForm.items(text(ConfigKey.CLUSTER_MEMBERS)).stream()
        .anyMatch(member -> member.startsWith(self));
  }

  /** Web sites whose pages may call the HTTP port; "*" for all; mostly none. */
  public List<String> httpOrigins() {
    return TextForm.items(text(ConfigKey.HTTP_ORIGINS));
  }

  /** Empty if the gateway is off; 0 for a free port. */
  public Optional<Integer> tablestorePort() {
    String port = text(ConfigKey.TABLESTORE_PORT);
    return port.isEmpty() ? Optional.empty() : Optional.of(Integer.valueOf(port));
  }

  /**
   * Unless it is set, an operator's own limit of messages holds for rows too. That is told by its
   * value and not by its source, because the shipped file names every default.
   */
  public int rowBytesMax() {
    int rows = count(ConfigKey.TABLESTORE_ROW_BYTES_MAX);
    if (rows != 0) {
      return rows;
    }
    int messages = count(ConfigKey.MESSAGE_BYTES_MAX);
    return messages == MESSAGE_BYTES_DEFAULT ? ROW_BYTES_DEFAULT : messages;
  }

  /** Where the others of the cluster that it joins reach this node. */
  private ClusterMember joining() throws ConfigException {
    String host = advertisedAddress();
    if (host.equals("0.0.0.0") || host.equals("::")) {
      throw new ConfigException(
          "a node that joins a cluster needs an address for the others, not "
              + host
              + "; set network.advertised_address");
    }
    for (ConfigKey port : List.of(ConfigKey.RAFT_PORT, ConfigKey.GRPC_PORT)) {
      if (number(port) == 0) {
        throw new ConfigException(
            port.key() + " is 0, but a node that joins a cluster needs a port that stays the same");
      }
    }
    return new ClusterMember(
        text(ConfigKey.NODE_ID), host, count(ConfigKey.RAFT_PORT), count(ConfigKey.GRPC_PORT));
  }

  /** Refuses settings that are right alone, and wrong together. */
  public void requireConsistent() throws ConfigException {
    requireRoomInLog();
    if (Boolean.parseBoolean(text(ConfigKey.READS_BY_LEASE))
        && !Boolean.parseBoolean(text(ConfigKey.RAFT_LEASE_READS))) {
      throw new ConfigException(
          "reads.by_lease is true, but raft.lease_reads is false; set both, on every node");
    }
  }

  private void requirePort(ConfigKey key, int asMember) throws ConfigException {
    if (number(key) != asMember) {
      throw new ConfigException(
          "cluster.members gives this node port "
              + asMember
              + ", but "
              + key.key()
              + " is "
              + number(key)
              + "; make them the same");
    }
  }

  /** The cluster this node must belong to, if one is named. */
  public Optional<String> clusterId() {
    return Optional.of(text(ConfigKey.CLUSTER_ID)).filter(id -> !id.isEmpty());
  }

  /**
   * Whom the node lets in; if that is not said, it follows from whether it has certificates.
   *
   * @throws ConfigException if the mode and {@code tls.*} contradict each other
   */
  public SecurityMode securityMode() throws ConfigException {
    String mode = text(ConfigKey.SECURITY_MODE);
    boolean hasCertificates = tlsDirectory().isPresent();
    if (!hasCertificates && publicTlsDirectory().isPresent()) {
      throw new ConfigException(
          "tls.public_directory is set, but tls.directory is not: a node needs a certificate of its"
              + " cluster, too; `tideline certs create` makes one");
    }
    if (mode.isEmpty()) {
      return hasCertificates ? SecurityMode.ENFORCE : SecurityMode.OPEN;
    }
    if (mode.equals("open") == hasCertificates) {
      throw new ConfigException(
          hasCertificates
              ? "security.mode is open, which is without TLS, but tls.directory is set; remove one"
              : "security.mode is "
                  + mode
                  + ", but tls.directory is not set; `tideline certs create` makes that folder");
    }
    return SecurityMode.valueOf(mode.toUpperCase(Locale.ROOT));
  }

  /** The folder with the node's certificate, if it has one. */
  public Optional<Path> tlsDirectory() {
    return folder(ConfigKey.TLS_DIRECTORY);
  }

  /** The folder with its certificate from a public CA, if it has one. */
  public Optional<Path> publicTlsDirectory() {
    return folder(ConfigKey.TLS_PUBLIC_DIRECTORY);
  }

  /** Where scheduled backups and the archive go, if anywhere. */
  public Optional<String> backupTarget() {
    return Optional.of(text(ConfigKey.BACKUP_TARGET)).filter(target -> !target.isEmpty());
  }

  /** How this node uses any backup target. */
  public TargetSettings targetSettings() {
    return new TargetSettings(
        folder(ConfigKey.BACKUP_KEY_FILE).orElse(null),
        text(ConfigKey.BACKUP_S3_ENDPOINT),
        text(ConfigKey.BACKUP_S3_REGION),
        text(ConfigKey.BACKUP_S3_ADDRESSING).equals("virtual"),
        new TargetSettings.Credentials(
            TargetSettings.Provider.valueOf(
                text(ConfigKey.BACKUP_S3_CREDENTIALS_PROVIDER).toUpperCase(Locale.ROOT)),
            folder(ConfigKey.BACKUP_S3_CREDENTIALS_FILE).orElse(null),
            Boolean.parseBoolean(text(ConfigKey.BACKUP_S3_INSTANCE_ROLE)),
            text(ConfigKey.BACKUP_S3_STS_ENDPOINT),
            sources.environment()),
        new TargetSettings.Transport(
            folder(ConfigKey.BACKUP_S3_CA_FILE).orElse(null),
            text(ConfigKey.BACKUP_S3_PROXY),
            text(ConfigKey.BACKUP_S3_KMS_KEY_ID),
            number(ConfigKey.BACKUP_S3_TIMEOUT)),
        /* retryMillis= */ 0);
  }

  private Optional<Path> folder(ConfigKey key) {
    String text = text(key);
    return text.isEmpty()
        ? Optional.empty()
        : Optional.of(Path.of(text).toAbsolutePath().normalize());
  }

  /** The host name or address that clients reach a node on its own by. */
  public String advertisedAddress() {
    String advertised = text(ConfigKey.ADVERTISED_ADDRESS);
    return advertised.isEmpty() ? text(ConfigKey.BIND_ADDRESS) : advertised;
  }

  /**
   * Refuses a log that could not have the files it needs: one is always reserved in advance, one is
   * written, and those before wait for a flush.
   */
  private void requireRoomInLog() throws ConfigException {
    long backlog = number(ConfigKey.LOG_BACKLOG_BYTES_MAX);
    long segment = number(ConfigKey.LOG_SEGMENT_BYTES);
    if (backlog < LOG_SEGMENTS_MIN * segment) {
      throw new ConfigException(
          "log.backlog_bytes_max is "
              + backlog
              + ", but must be at least "
              + LOG_SEGMENTS_MIN
              + " times log.segment_bytes, which is "
              + segment
              + ": writes would be refused; raise it, or lower log.segment_bytes");
    }
  }

  /**
   * Settings of every engine; its scheme is that of stores whose entries live long, the others'
   * follows from their TTL. An engine's own disk reserve is the last line behind the node's, so it
   * is at most a quarter of it: what the node has admitted, removals included, must still fit. The
   * size of memtables is {@link MemoryPlan}'s.
   */
  public EngineOptions engineOptions() {
    return EngineOptions.DEFAULTS
        .withBlockBytes(count(ConfigKey.ENGINE_BLOCK_BYTES))
        .withFilterBitsPerKey(count(ConfigKey.ENGINE_FILTER_BITS))
        .withRunsPerTier(count(ConfigKey.ENGINE_RUNS_PER_TIER))
        .withDiskReserveBytes(
            Math.min(
                number(ConfigKey.DISK_RESERVE_BYTES) / 4,
                EngineOptions.DEFAULTS.diskReserveBytes()))
        .withFlushLogBytes(number(ConfigKey.LOG_BACKLOG_BYTES_MAX) / FLUSHES_PER_BACKLOG)
        .withScheme(
            CompactionScheme.LONG_LIVED.withColdAfterMillis(number(ConfigKey.ENGINE_COLD_AFTER)))
        .withCompression(
            EngineOptions.Compression.valueOf(
                text(ConfigKey.ENGINE_COMPRESSION).toUpperCase(Locale.ROOT)));
  }
}
