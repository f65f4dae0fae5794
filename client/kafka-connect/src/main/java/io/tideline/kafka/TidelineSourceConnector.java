package io.tideline.kafka;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.SourceConnector;

/**
 * Copies the changes of one store to Kafka, at least once. All tasks have the same settings, for
 * the cluster shares the timelines among them.
 */
public final class TidelineSourceConnector extends SourceConnector {

  static final String VERSION =
      Objects.requireNonNullElse(
          TidelineSourceConnector.class.getPackage().getImplementationVersion(), "unknown");

  private Map<String, String> settings = Map.of();

  /** Called by Connect. */
  public TidelineSourceConnector() {}

  @Override
  public String version() {
    return VERSION;
  }

  @Override
  public ConfigDef config() {
    return SourceConfig.definition();
  }

  @Override
  public Config validate(Map<String, String> settings) {
    List<ConfigValue> values = new ArrayList<>(super.validate(settings).configValues());
    SourceConfig.refusals(settings)
        .forEach(
            (name, reason) -> {
              String value = settings.get(name);
              values.removeIf(other -> other.name().equals(name));
              values.add(
                  new ConfigValue(
                      name, value, List.of(), List.of(name + " is " + value + ", but " + reason)));
            });
    return new Config(values);
  }

  @Override
  public void start(Map<String, String> settings) {
    this.settings = settings;
  }

  @Override
  public Class<? extends Task> taskClass() {
    return TidelineSourceTask.class;
  }

  @Override
  public List<Map<String, String>> taskConfigs(int tasksMax) {
    return Collections.nCopies(tasksMax, settings);
  }

  @Override
  public void stop() {}
}
