package io.tideline.server.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The settings among the variables of an environment, which a node shares with other programs.
 *
 * @param values as {@link ConfigKey#parse} returns them
 * @param warnings one for each variable that looks like a setting and is ignored
 */
record EnvironmentSettings(Map<ConfigKey, Object> values, List<String> warnings) {

  /**
   * The prefixes under which every release refuses what is no valid setting. Never add one: any
   * other name may be an operator's own, and an upgrade must not stop that node.
   */
  private static final Pattern RESERVED =
      Pattern.compile(
          "TIDELINE_(CLUSTER|DISK|ENGINE|GRPC|HTTP|LIMITS|LOG|MEMORY|NETWORK|NODE|PARTITION|RAFT"
              + "|READS|SECURITY|STORE|TLS)_.*");

  /** With their defaults in place of a mistyped value, backups would be pruned or not encrypted. */
  private static final Set<ConfigKey> UNSAFE_TO_IGNORE =
      Set.of(ConfigKey.BACKUP_KEEP, ConfigKey.BACKUP_KEEP_COUNT, ConfigKey.BACKUP_KEY_FILE);

  /**
   * @throws ConfigException if a variable is no valid setting, and is reserved or unsafe to ignore
   */
  static EnvironmentSettings read(Map<String, String> environment) throws ConfigException {
    Map<String, ConfigKey> keys = new TreeMap<>();
    for (ConfigKey key : ConfigKey.values()) {
      keys.put(key.environmentName(), key);
    }
    Map<ConfigKey, Object> values = new EnumMap<>(ConfigKey.class);
    List<String> warnings = new ArrayList<>();
    for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
      String name = variable.getKey();
      if (!isInASection(name) || isOfService(name, variable.getValue())) {
        continue;
      }
      ConfigKey key = keys.get(name);
      boolean isReserved = RESERVED.matcher(name).matches();
      if (key == null) {
        String suggestion = Suggestion.of(name, keys.keySet());
        if (isReserved) {
          throw new ConfigException("environment: unknown variable " + name + suggestion);
        }
        warnings.add(source(name) + " is ignored: it names no setting" + suggestion);
        continue;
      }
      try {
        values.put(key, key.parse(variable.getValue(), source(name), environment));
      } catch (ConfigException wrong) {
        if (isReserved || UNSAFE_TO_IGNORE.contains(key)) {
          throw wrong;
        }
        // The refusal quotes the value, which may be another program's secret.
        warnings.add(
            "%s is ignored: its value is no valid %s; `tideline doctor --set %s=VALUE` says why"
                .formatted(source(name), key.key(), key.key()));
      }
    }
    return new EnvironmentSettings(values, List.copyOf(warnings));
  }

  static String source(String name) {
    return "environment variable " + name;
  }

  private static boolean isInASection(String name) {
    return Arrays.stream(ConfigKey.values())
        .anyMatch(
            key -> name.startsWith("TIDELINE_" + key.section().toUpperCase(Locale.ROOT) + "_"));
  }

  /**
   * Kubernetes tells each container of all services: of tideline-grpc by
   * TIDELINE_GRPC_SERVICE_HOST, TIDELINE_GRPC_PORT=tcp://10.0.0.1:7420 and more.
   */
  private static boolean isOfService(String name, String value) {
    return value.startsWith("tcp://")
        || value.startsWith("udp://")
        || name.matches(".*_SERVICE_(HOST|PORT|PORT_.*)")
        || name.matches(".*_PORT_[0-9]+_(TCP|UDP)(_[A-Z]+)?");
  }
}
