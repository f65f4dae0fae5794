package io.tideline.kafka;

import io.tideline.client.ChangePosition;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TlsOptions;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Type;
import org.apache.kafka.common.config.ConfigException;

/** The settings of the connector, which are also those of each task. */
final class SourceConfig {

  static final String ADDRESSES = "tideline.addresses";
  static final String STORE = "tideline.store";
  static final String CONSUMER = "tideline.consumer";
  static final String START = "tideline.start";
  static final String TOKEN = "tideline.token";
  static final String CERTS = "tideline.certs";
  static final String TOPIC = "topic";
  static final String ERASURES_TOPIC = "erasures.topic";

  /** Connect's own setting, which it gives to the task's producer. */
  static final String REQUEST_BYTES_MAX = "producer.override.max.request.size";

  private static final String TOLERANCE = "errors.tolerance";
  private static final int KAFKA_REQUEST_BYTES_MAX = 1 << 20;

  private final AbstractConfig values;
  private final int requestBytesMax;

  /**
   * @throws ConfigException naming a setting that is wrong
   */
  SourceConfig(Map<String, String> settings) {
    values = new AbstractConfig(definition(), settings, false);
    for (Map.Entry<String, String> refusal : refusals(settings).entrySet()) {
      throw new ConfigException(
          refusal.getKey(), settings.get(refusal.getKey()), refusal.getValue());
    }
    String size = settings.get(REQUEST_BYTES_MAX);
    requestBytesMax =
        size == null
            ? KAFKA_REQUEST_BYTES_MAX
            : (Integer) ConfigDef.parseType(REQUEST_BYTES_MAX, size, Type.INT);
  }

  static ConfigDef definition() {
    Object required = ConfigDef.NO_DEFAULT_VALUE;
    ConfigDef.Validator notEmpty = new ConfigDef.NonEmptyString();
    return new ConfigDef()
        .define(ADDRESSES, Type.LIST, "localhost:7420", Importance.HIGH, "Nodes, each host:port.")
        .define(STORE, Type.STRING, required, notEmpty, Importance.HIGH, "The store to read.")
        .define(
            CONSUMER,
            Type.STRING,
            required,
            notEmpty,
            Importance.HIGH,
            "The named consumer that keeps the positions. Nothing else may use it.")
        .define(TOPIC, Type.STRING, required, notEmpty, Importance.HIGH, "The topic for changes.")
        .define(
            ERASURES_TOPIC,
            Type.STRING,
            "",
            Importance.MEDIUM,
            "The topic for erasures and expiry; by default the other's name with \".erasures\".")
        .define(
            START,
            Type.STRING,
            "snapshot",
            ConfigDef.ValidString.in("snapshot", "now"),
            Importance.MEDIUM,
            "Where a new consumer begins: with all that the store has, or now.")
        .define(TOKEN, Type.PASSWORD, "", Importance.MEDIUM, "The token of an account.")
        .define(CERTS, Type.STRING, "", Importance.MEDIUM, "A folder of certificates, for TLS.");
  }

  /** The settings with which changes would be lost or mixed up, each with the reason. */
  static Map<String, String> refusals(Map<String, String> settings) {
    Map<String, String> refusals = new LinkedHashMap<>();
    settings.forEach(
        (name, text) -> {
          String value = text == null ? "" : text.strip();
          if (name.equals(TOLERANCE) && value.equalsIgnoreCase("all")) {
            refusals.put(name, "must be none: Connect would confirm the records that it drops");
          } else if (name.matches("topic\\.creation\\..+\\.cleanup\\.policy")
              && value.contains("compact")) {
            refusals.put(name, "must be delete: compaction would keep one event a timeline");
          } else if (name.equals(ERASURES_TOPIC) && value.equals(settings.get(TOPIC))) {
            refusals.put(name, "must differ from topic: erasures have no key");
          }
        });
    return refusals;
  }

  TidelineClient connect() {
    TidelineClientBuilder builder =
        TidelineClient.builder()
            .addresses(values.getList(ADDRESSES).toArray(String[]::new))
            .userAgent("kafka-connect");
    if (!values.getString(CERTS).isEmpty()) {
      builder.tls(TlsOptions.folder(Path.of(values.getString(CERTS))));
    }
    if (!values.getPassword(TOKEN).value().isEmpty()) {
      builder.token(values.getPassword(TOKEN).value());
    }
    return builder.build();
  }

  String store() {
    return values.getString(STORE);
  }

  String consumer() {
    return values.getString(CONSUMER);
  }

  ChangePosition start() {
    return values.getString(START).equals("now") ? ChangePosition.NOW : ChangePosition.SNAPSHOT;
  }

  String topic() {
    return values.getString(TOPIC);
  }

  String erasuresTopic() {
    String named = values.getString(ERASURES_TOPIC);
    return named.isEmpty() ? topic() + ".erasures" : named;
  }

  int requestBytesMax() {
    return requestBytesMax;
  }
}
