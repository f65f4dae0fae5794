package io.tideline.tools.cli;

/** What is done when this process ends. */
public final class ShutdownHooks {
  private ShutdownHooks() {}

  /** Takes a hook back; false if the process is ending, so that it runs or has run. */
  public static boolean forget(Thread hook) {
    try {
      return Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      return false;
    }
  }
}
