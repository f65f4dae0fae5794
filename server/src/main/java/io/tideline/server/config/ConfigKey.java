package io.tideline.server.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The table of everything that can be configured. Defaults and bounds are here; units, reasons and
 * advice are in {@code conf/tideline.yaml}, which a test keeps equal to this table.
 */
public enum ConfigKey {
  NODE_ID("node.id", "node-1", TextForm.NAME),
  DATA_DIRECTORY("node.data_directory", "data", TextForm.PATH),
  NODE_MEDIA("node.media", "ssd", TextForm.oneOf("ssd", "hdd")),
  NODE_DISKS("node.disks", "", TextForm.DISKS),
  NODE_ZONE("node.zone", "", TextForm.NAME.orEmpty()),
  NODE_RACK("node.rack", "", TextForm.NAME.orEmpty()),
  CLUSTER_MEMBERS("cluster.members", "", TextForm.MEMBERS),
  CLUSTER_JOIN("cluster.join", "", TextForm.ADDRESSES),
  CLUSTER_BOOTSTRAP("cluster.bootstrap", "false", TextForm.BOOTSTRAP),
  CLUSTER_AUTO_FINALIZE("cluster.auto_finalize", "true", TextForm.BOOLEAN),
  CLUSTER_ID("cluster.id", "", TextForm.UUID.orEmpty()),

  BIND_ADDRESS("network.bind_address", "127.0.0.1", TextForm.HOST),
  ADVERTISED_ADDRESS("network.advertised_address", "", TextForm.HOST.orEmpty()),

  SECURITY_MODE("security.mode", "", TextForm.oneOf("open", "observe", "enforce").orEmpty()),
  /** A day at least: "90" or "6m" are meant as days or months, and would delete the audit log. */
  AUDIT_KEEP(
      "security.audit_keep_ms",
      ConfigType.MILLIS_OR_EVER,
      90L * 86_400_000,
      86_400_000,
      3_650L * 86_400_000),

  LOGGING_LEVEL("logging.level", "", TextForm.oneOf("error", "warn", "info", "debug").orEmpty()),
  LOGGING_FORMAT("logging.format", "text", TextForm.oneOf("text", "json")),

  SLOW_READ("slow_log.read_ms", ConfigType.MILLIS, 200, 0, 3_600_000),
  SLOW_WRITE("slow_log.write_ms", ConfigType.MILLIS, 500, 0, 3_600_000),

  HEALTH_PATIENCE("health.patience_ms", ConfigType.MILLIS, 30_000, 100, 3_600_000),

  TLS_DIRECTORY("tls.directory", "", TextForm.PATH.orEmpty()),
  TLS_SHARED_CERTIFICATE("tls.shared_certificate", "false", TextForm.BOOLEAN),
  TLS_PUBLIC_DIRECTORY("tls.public_directory", "", TextForm.PATH.orEmpty()),
  TLS_RELOAD("tls.reload_ms", ConfigType.MILLIS, 30_000, 50, 3_600_000),

  GRPC_PORT("grpc.port", ConfigType.NUMBER, 7420, 0, 65_535),
  GRPC_KEEPALIVE_TIME("grpc.keepalive_time_ms", ConfigType.MILLIS, 60_000, 1_000, 3_600_000),
  GRPC_KEEPALIVE_TIMEOUT("grpc.keepalive_timeout_ms", ConfigType.MILLIS, 20_000, 1_000, 600_000),
  GRPC_KEEPALIVE_PERMITTED(
      "grpc.keepalive_permitted_ms", ConfigType.MILLIS, 10_000, 1_000, 3_600_000),
  GRPC_CALLS_PER_CONNECTION("grpc.calls_per_connection_max", ConfigType.NUMBER, 1_000, 1, 100_000),
  GRPC_WAIT("grpc.wait_ms_max", ConfigType.MILLIS, 30_000, 100, 600_000),
  GRPC_STOP_GRACE("grpc.stop_grace_ms", ConfigType.MILLIS, 10_000, 0, 600_000),

  RAFT_PORT("raft.port", ConfigType.NUMBER, 7421, 0, 65_535),
  RAFT_ELECTION_TIMEOUT("raft.election_timeout_ms", ConfigType.MILLIS, 5_000, 100, 60_000),
  RAFT_LEASE_READS("raft.lease_reads", "false", TextForm.BOOLEAN),

  READS_SESSION_STALENESS("reads.session_staleness_ms", ConfigType.MILLIS, 10_000, 0, 3_600_000),
  READS_BY_LEASE("reads.by_lease", "false", TextForm.BOOLEAN),

  HTTP_PORT("http.port", ConfigType.NUMBER, 7422, 0, 65_535),
  HTTP_ORIGINS("http.origins", "", TextForm.ORIGINS),

  TABLESTORE_PORT("tablestore.port", "", TextForm.PORT.orEmpty()),
  TABLESTORE_ROW_BYTES_MAX("tablestore.row_bytes_max", ConfigType.AUTO_BYTES, 0, 1 << 10, 3 << 20),

  MESSAGE_BYTES_MAX("limits.message_bytes_max", ConfigType.BYTES, 1 << 20, 1 << 10, 3 << 20),
  SEARCH_MILLIS_MAX("limits.search_ms_max", ConfigType.MILLIS, 10_000, 100, 600_000),

  OFF_HEAP_BYTES("memory.off_heap_bytes", ConfigType.AUTO_BYTES, 0, 64L << 20, 1L << 40),
  MEMTABLE_POOL_BYTES("memory.memtable_pool_bytes", ConfigType.AUTO_BYTES, 0, 16L << 20, 1L << 40),
  BLOCK_CACHE_BYTES("memory.block_cache_bytes", ConfigType.AUTO_BYTES, 0, 4L << 20, 1L << 40),
  NETWORK_BYTES("memory.network_bytes", ConfigType.AUTO_BYTES, 0, 16L << 20, 1L << 40),
  CALL_BYTES("memory.call_bytes", ConfigType.AUTO_BYTES, 0, 8L << 20, 1L << 40),
  WRITE_BYTES("memory.write_bytes", ConfigType.AUTO_BYTES, 0, 8L << 20, 1L << 40),
  HTTP_BYTES("memory.http_bytes", ConfigType.AUTO_BYTES, 0, 8L << 20, 1L << 40),

  ENGINE_MEMTABLE_BYTES("engine.memtable_bytes", ConfigType.AUTO_BYTES, 0, 64L << 10, 1L << 30),
  ENGINE_BLOCK_BYTES("engine.block_bytes", ConfigType.BYTES, 16 << 10, 1 << 10, 1 << 20),
  ENGINE_FILTER_BITS("engine.filter_bits_per_key", ConfigType.NUMBER, 12, 1, 32),
  ENGINE_COMPRESSION("engine.compression", "lz4", TextForm.oneOf("none", "lz4", "zstd")),
  ENGINE_RUNS_PER_TIER("engine.runs_per_tier", ConfigType.NUMBER, 8, 2, 32),
  ENGINE_COMPACTION_THREADS("engine.compaction_threads", ConfigType.NUMBER, 1, 1, 64),
  ENGINE_COMPACTION_RATE(
      "engine.compaction_bytes_per_second", ConfigType.BYTES, 256L << 20, 1L << 20, 1L << 40),
  ENGINE_COLD_AFTER("engine.cold_after_ms", ConfigType.MILLIS, 0, 0, 3_650L * 86_400_000),
  ENGINE_SCRUB_PERIOD(
      "engine.scrub_period_ms", ConfigType.MILLIS, 7L * 86_400_000, 0, 365L * 86_400_000),
  ENGINE_SCRUB_RATE("engine.scrub_bytes_per_second", ConfigType.AUTO_BYTES, 0, 64L << 10, 1L << 40),

  LOG_SEGMENT_BYTES("log.segment_bytes", ConfigType.BYTES, 64L << 20, 1L << 20, 1L << 30),
  LOG_BACKLOG_BYTES_MAX("log.backlog_bytes_max", ConfigType.BYTES, 2L << 30, 16L << 20, 1L << 40),

  DISK_RESERVE_BYTES("disk.reserve_bytes", ConfigType.BYTES, 256L << 20, 1L << 20, 1L << 40),

  SPLIT_BYTES("partition.split_bytes", ConfigType.BYTES, 8L << 30, 0, 1L << 50),
  SPLIT_LOAD("partition.split_load", ConfigType.NUMBER, 20_000, 0, 1_000_000_000),
  TIMELINE_ENTRIES_MAX(
      "partition.timeline_entries_max", ConfigType.NUMBER, 20_000, 0, 1_000_000_000),
  COSTLY_WRITES_PERCENT("partition.costly_writes_percent", ConfigType.NUMBER, 20, 1, 100),
  MERGE_AFTER("partition.merge_after_ms", ConfigType.MILLIS, 0, 0, 365L * 86_400_000),
  REPLACE_AFTER("partition.replace_after_ms", ConfigType.MILLIS, 5L * 60_000, 0, 365L * 86_400_000),

  BACKUP_TARGET("backup.target", "", TextForm.TARGET.orEmpty()),
  BACKUP_INTERVAL(
      "backup.interval_ms", ConfigType.MILLIS_OR_NEVER, 86_400_000, 60_000, 365L * 86_400_000),
  BACKUP_START_TIME("backup.start_time", "00:00", TextForm.TIME_OF_DAY),
  /** An hour at least: "30" or "6m" are meant as days or months, and would delete backups. */
  BACKUP_KEEP(
      "backup.keep_ms",
      ConfigType.MILLIS_OR_EVER,
      14L * 86_400_000,
      3_600_000,
      3_650L * 86_400_000),
  BACKUP_KEEP_COUNT("backup.keep_count", ConfigType.NUMBER, 3, 1, 100_000),
  BACKUP_RATE("backup.bytes_per_second", ConfigType.AUTO_BYTES, 0, 64L << 10, 1L << 40),
  BACKUP_ARCHIVE("backup.archive", "true", TextForm.BOOLEAN),
  BACKUP_ARCHIVE_INTERVAL("backup.archive_interval_ms", ConfigType.MILLIS, 60_000, 100, 240_000),
  BACKUP_KEY_FILE("backup.key_file", "", TextForm.PATH.orEmpty()),
  BACKUP_S3_ENDPOINT("backup.s3_endpoint", "", TextForm.ENDPOINT.orEmpty()),
  BACKUP_S3_REGION("backup.s3_region", "us-east-1", TextForm.NAME),
  BACKUP_S3_ADDRESSING("backup.s3_addressing", "path", TextForm.oneOf("path", "virtual")),
  BACKUP_S3_CREDENTIALS_PROVIDER(
      "backup.s3_credentials_provider",
      "keys",
      TextForm.oneOf("keys", "web_identity", "container")),
  BACKUP_S3_STS_ENDPOINT("backup.s3_sts_endpoint", "", TextForm.ENDPOINT.orEmpty()),
  BACKUP_S3_CREDENTIALS_FILE("backup.s3_credentials_file", "", TextForm.PATH.orEmpty()),
  BACKUP_S3_INSTANCE_ROLE("backup.s3_instance_role", "false", TextForm.BOOLEAN),
  BACKUP_S3_CA_FILE("backup.s3_ca_file", "", TextForm.PATH.orEmpty()),
  BACKUP_S3_PROXY("backup.s3_proxy", "", TextForm.ENDPOINT.orEmpty()),
  BACKUP_S3_KMS_KEY_ID("backup.s3_kms_key_id", "", TextForm.KEY_ID.orEmpty()),
  BACKUP_S3_TIMEOUT("backup.s3_timeout_ms", ConfigType.MILLIS, 30_000, 100, 3_600_000),

  RECLAIM_WITHIN(
      "store.reclaim_within_ms",
      ConfigType.MILLIS_OR_EVER,
      7L * 86_400_000,
      1_000,
      3_650L * 86_400_000),
  RECLAIM_COLD_WITHIN(
      "store.reclaim_cold_within_ms",
      ConfigType.MILLIS_OR_EVER,
      90L * 86_400_000,
      1_000,
      3_650L * 86_400_000),
  DROP_GRACE("store.drop_grace_ms", ConfigType.MILLIS, 3L * 86_400_000, 0, 365L * 86_400_000);

  private static final Set<ConfigKey> LIVE =
      EnumSet.of(
          LOGGING_LEVEL,
          SLOW_READ,
          SLOW_WRITE,
          HEALTH_PATIENCE,
          GRPC_WAIT,
          HTTP_ORIGINS,
          SEARCH_MILLIS_MAX,
          ENGINE_COMPACTION_RATE,
          ENGINE_SCRUB_PERIOD,
          ENGINE_SCRUB_RATE,
          SPLIT_BYTES,
          SPLIT_LOAD,
          TIMELINE_ENTRIES_MAX,
          COSTLY_WRITES_PERCENT,
          MERGE_AFTER,
          REPLACE_AFTER,
          DROP_GRACE,
          RECLAIM_WITHIN,
          RECLAIM_COLD_WITHIN);

  private final String key;
  private final @Nullable ConfigType type;
  private final String defaultText;
  private final @Nullable TextForm form;
  private final long min;
  private final long max;

  /** A text that matches a form. */
  ConfigKey(String key, String defaultText, TextForm form) {
    this.key = key;
    this.type = null;
    this.defaultText = defaultText;
    this.form = form;
    this.min = 0;
    this.max = 0;
  }

  /** A number in a range. */
  ConfigKey(String key, ConfigType type, long defaultValue, long min, long max) {
    this.key = key;
    this.type = type;
    this.defaultText = Long.toString(defaultValue);
    this.form = null;
    this.min = min;
    this.max = max;
  }

  /** As written in files and on command lines, for example "grpc.port". */
  public String key() {
    return key;
  }

  /** As text that {@link #parse} takes. */
  public String defaultText() {
    return defaultText;
  }

  /** Whether a reload applies a new value. Every other key needs a restart. */
  public boolean isLive() {
    return LIVE.contains(this) || section().equals("backup");
  }

  /** The environment variable of this key, for example "TIDELINE_GRPC_PORT". */
  public String environmentName() {
    return "TIDELINE_" + key.replace('.', '_').toUpperCase(Locale.ROOT);
  }

  /** The section a key stands in, for example "grpc". */
  public String section() {
    return key.substring(0, key.indexOf('.'));
  }

  /** The key of this name. */
  public static Optional<ConfigKey> find(String key) {
    return Arrays.stream(values()).filter(k -> k.key.equals(key)).findFirst();
  }

  /** All keys as written. */
  public static List<String> names() {
    List<String> names = new ArrayList<>();
    for (ConfigKey key : values()) {
      names.add(key.key);
    }
    return names;
  }

  /** Whether its value may be a name, path or address. Rare choices of words count as such. */
  public boolean isFreeText() {
    return form != null
        && !form.equals(TextForm.BOOLEAN)
        && this != SECURITY_MODE
        && this != LOGGING_LEVEL;
  }

  /** Whether its value has any number of items. */
  boolean isList() {
    return form != null && form.isList();
  }

  /**
   * Checks a value.
   *
   * @param where names the source in messages, for example {@code conf/tideline.yaml line 12}
   * @param environment has the home directory
   * @return a {@link String} or a {@link Long}, as the type says
   */
  Object parse(String text, String where, Map<String, String> environment) throws ConfigException {
    try {
      return form == null ? number(text.strip()) : form.reader().read(text, environment);
    } catch (IllegalArgumentException wrong) {
      throw new ConfigException(where + ": " + key + " " + wrong.getMessage());
    }
  }

  /** A parsed value as text that {@link #parse} takes. */
  String show(Object value) {
    return type == null ? (String) value : type.show((Long) value);
  }

  private long number(String text) {
    long value = Objects.requireNonNull(type).parse(text);
    boolean isSpecial =
        value == 0
            && (type == ConfigType.AUTO_BYTES
                || type == ConfigType.MILLIS_OR_EVER
                || type == ConfigType.MILLIS_OR_NEVER);
    if (!isSpecial && (value < min || value > max)) {
      throw new IllegalArgumentException(
          "is " + text + ", outside " + min + ".." + max + type.unit());
    }
    return value;
  }
}
