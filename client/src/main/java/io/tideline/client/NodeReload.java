package io.tideline.client;

import io.tideline.proto.v1.SettingChange;
import java.util.List;
import java.util.Optional;

/**
 * What a node has made of its configuration at {@link AdminClient#reloadConfig}.
 *
 * @param nodeId the node
 * @param file its configuration file; empty if it was started without one
 * @param changes the settings that differ from those in force
 * @param error why the node may not have reloaded, for example because it does not answer
 */
public record NodeReload(String nodeId, String file, List<Change> changes, Optional<String> error) {

  /** What a new value does. */
  public enum Effect {
    /** It is in force. */
    APPLIED,
    /** The old value stays until the node restarts. */
    NEEDS_RESTART,
    /** The file has it, but the environment or the command line wins. */
    OVERRIDDEN,
    /** The node is newer than this client. */
    UNKNOWN
  }

  /**
   * A setting with a new value.
   *
   * @param key for example "partition.split_bytes"
   * @param effect what the new value does
   * @param oldValue the value that was in force before
   * @param newValue of an overridden setting, the value in the file
   * @param source where the value that wins comes from, for people
   */
  public record Change(
      String key, Effect effect, String oldValue, String newValue, String source) {}

  public NodeReload {
    changes = List.copyOf(changes);
  }

  static NodeReload fromWire(io.tideline.proto.v1.NodeReload node) {
    return new NodeReload(
        node.getNodeId(),
        node.getFile(),
        node.getChangesList().stream().map(NodeReload::fromWire).toList(),
        Optional.of(node.getError()).filter(error -> !error.isEmpty()));
  }

  private static Change fromWire(SettingChange change) {
    Effect effect =
        switch (change.getEffect()) {
          case SETTING_EFFECT_APPLIED -> Effect.APPLIED;
          case SETTING_EFFECT_NEEDS_RESTART -> Effect.NEEDS_RESTART;
          case SETTING_EFFECT_OVERRIDDEN -> Effect.OVERRIDDEN;
          case SETTING_EFFECT_UNSPECIFIED, UNRECOGNIZED -> Effect.UNKNOWN;
        };
    return new Change(
        change.getKey(), effect, change.getOldValue(), change.getNewValue(), change.getSource());
  }
}
