package io.tideline.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The configuration that is in force on a running node. A reload reads its sources again. {@link
 * ConfigKey#isLive Live} keys then take their new values together, and all others keep those of the
 * start.
 *
 * <p>Threading: safe for many threads. Reloads and followers run under this object's lock.
 */
public final class LiveConfig {

  /** What a new value does. */
  public enum Effect {
    APPLIED,
    NEEDS_RESTART,
    /** The file has it, but the environment or the command line wins. */
    OVERRIDDEN
  }

  /**
   * @param running the value before the reload
   * @param wanted the new value; of an overridden key, the file's
   * @param source where the value that wins comes from
   */
  public record Change(
      ConfigKey key, Effect effect, String running, String wanted, String source) {}

  /** Refuses a configuration with which the node could not work, or not start again. */
  public interface Check {
    void check(NodeConfig wanted) throws ConfigException;
  }

  private final List<Consumer<NodeConfig>> followers = new ArrayList<>();
  private volatile NodeConfig current;

  /** The sources as they were at the start or at the last reload. */
  private NodeConfig lastRead;

  public LiveConfig(NodeConfig started) {
    this.current = started;
    this.lastRead = started;
  }

  public NodeConfig current() {
    return current;
  }

  /** Always gives the value in force. */
  public LongSupplier number(ConfigKey key) {
    return () -> current.number(key);
  }

  /** Always gives what follows from the configuration in force, computed once for each change. */
  public <T> Supplier<T> derived(Function<NodeConfig, T> function) {
    AtomicReference<T> value = new AtomicReference<>();
    follow(config -> value.set(function.apply(config)));
    return () -> Objects.requireNonNull(value.get());
  }

  /** Calls a follower now, and after each reload that changes a live key. It must not fail. */
  public synchronized void follow(Consumer<NodeConfig> follower) {
    followers.add(follower);
    follower.accept(current);
  }

  /**
   * Reads the sources again.
   *
   * @return what differs, in the order of the keys
   * @throws ConfigException if anything is wrong; nothing has changed then
   */
  public synchronized List<Change> reload(Check check, boolean isDryRun) throws ConfigException {
    NodeConfig wanted = current.readAgain();
    check.check(wanted);
    List<Change> changes = new ArrayList<>();
    for (ConfigKey key : ConfigKey.values()) {
      String running = current.shown(key);
      Optional<String> inFile = wanted.shownInFile(key);
      if (!running.equals(wanted.shown(key))) {
        Effect effect = key.isLive() ? Effect.APPLIED : Effect.NEEDS_RESTART;
        changes.add(new Change(key, effect, running, wanted.shown(key), wanted.source(key)));
      } else if (inFile.filter(value -> !value.equals(running)).isPresent()
          && !inFile.equals(lastRead.shownInFile(key))) {
        changes.add(new Change(key, Effect.OVERRIDDEN, running, inFile.get(), wanted.source(key)));
      }
    }
    if (!isDryRun) {
      lastRead = wanted;
      current = current.withLiveValuesOf(wanted);
      if (changes.stream().anyMatch(change -> change.effect() == Effect.APPLIED)) {
        followers.forEach(follower -> follower.accept(current));
      }
    }
    return changes;
  }
}
