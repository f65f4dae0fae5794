package com.alipay.sofa.jraft.util;

/**
 * Takes the place of JRaft's class of this name, so that JRaft handles no signal. It would take
 * SIGUSR2 from the JVM, whose flight recorder stops threads with it, and write three files into the
 * working directory each time. JRaft has no switch for that.
 */
public final class SignalHelper {

  private SignalHelper() {}

  /** JRaft asks once, and calls nothing else of this class then. */
  public static boolean supportSignal() {
    return false;
  }
}
