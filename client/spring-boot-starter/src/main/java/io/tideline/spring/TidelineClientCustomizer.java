package io.tideline.spring;

import io.tideline.client.TidelineClientBuilder;

/** A bean that changes the client's settings, after the properties: its retry policy, say. */
@FunctionalInterface
public interface TidelineClientCustomizer {

  /** Called once, before the client is built. */
  void customize(TidelineClientBuilder builder);
}
