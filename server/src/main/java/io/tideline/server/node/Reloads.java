package io.tideline.server.node;

import io.tideline.proto.v1.NodeReload;
import io.tideline.proto.v1.SettingChange;
import io.tideline.proto.v1.SettingEffect;
import io.tideline.server.backup.repository.RepositoryKey;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.LiveConfig;
import io.tideline.server.config.MemoryPlan;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.service.admin.ConfigCalls;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.TlsException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reloads a node's configuration and certificates, and logs what came of it. */
final class Reloads implements ConfigCalls.Reloader {

  private static final Logger log = LoggerFactory.getLogger(Reloads.class);

  private final LiveConfig live;
  private final Optional<NodeTls> tls;

  Reloads(LiveConfig live, Optional<NodeTls> tls) {
    this.live = live;
    this.tls = tls;
  }

  @Override
  public NodeReload reload(boolean isDryRun) {
    NodeReload.Builder result =
        NodeReload.newBuilder()
            .setNodeId(live.current().text(ConfigKey.NODE_ID))
            .setFile(live.current().file().map(Path::toString).orElse(""));
    List<LiveConfig.Change> changes;
    try {
      changes = live.reload(this::check, isDryRun);
    } catch (ConfigException e) {
      if (!isDryRun) {
        log.error("the configuration was not reloaded, and nothing changed: {}", e.getMessage());
      }
      return result.setError(String.valueOf(e.getMessage())).build();
    }
    if (!isDryRun) {
      tls.ifPresent(NodeTls::reload);
      log.info("reloaded the configuration{}", changes.isEmpty() ? ": no setting changed" : "");
      changes.forEach(Reloads::tell);
    }
    changes.forEach(change -> result.addChanges(toWire(change)));
    return result.build();
  }

  /** Also what waits for a restart: a mistake there would show only when the node is down. */
  private void check(NodeConfig wanted) throws ConfigException {
    var _ = MemoryPlan.of(wanted, Machine.heapLimitBytes(), Machine.memoryBytes());
    wanted.requireConsistent();
    var _ = wanted.members();
    var _ = wanted.disks();
    var _ = wanted.securityMode();
    checkCertificates();
    NodeConfig running = live.current();
    if (!wanted.backupTarget().equals(running.backupTarget())
        || !wanted.targetSettings().equals(running.targetSettings())) {
      checkBackupFiles(wanted);
    }
  }

  private void checkCertificates() throws ConfigException {
    try {
      if (tls.isPresent()) {
        tls.get().checkFiles();
      }
    } catch (TlsException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
  }

  /** Reads key and credentials, but does not call the target, which may be away for a while. */
  private static void checkBackupFiles(NodeConfig wanted) throws ConfigException {
    TargetSettings settings = wanted.targetSettings();
    try {
      if (settings.keyFile() != null) {
        var _ = RepositoryKey.read(settings.keyFile());
      }
      if (wanted.backupTarget().isPresent()) {
        ObjectStore.of(wanted.backupTarget().get(), settings).close();
      }
    } catch (IOException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
  }

  private static void tell(LiveConfig.Change change) {
    Object[] words = {change.key().key(), change.running(), change.wanted(), change.source()};
    switch (change.effect()) {
      case APPLIED -> log.info("{} was \"{}\" and is now \"{}\" ({})", words);
      case NEEDS_RESTART -> log.warn("{} stays \"{}\"; \"{}\" needs a restart ({})", words);
      case OVERRIDDEN -> log.warn("{} stays \"{}\"; the file's \"{}\" is overridden ({})", words);
    }
  }

  private static SettingChange toWire(LiveConfig.Change change) {
    return SettingChange.newBuilder()
        .setKey(change.key().key())
        .setEffect(
            switch (change.effect()) {
              case APPLIED -> SettingEffect.SETTING_EFFECT_APPLIED;
              case NEEDS_RESTART -> SettingEffect.SETTING_EFFECT_NEEDS_RESTART;
              case OVERRIDDEN -> SettingEffect.SETTING_EFFECT_OVERRIDDEN;
            })
        .setOldValue(change.running())
        .setNewValue(change.wanted())
        .setSource(change.source())
        .build();
  }
}
