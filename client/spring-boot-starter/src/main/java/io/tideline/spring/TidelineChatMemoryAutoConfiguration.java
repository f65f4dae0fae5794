package io.tideline.spring;

import io.tideline.client.TidelineClient;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Puts a {@link TidelineChatMemory} in the place of Spring AI's own, if {@code
 * tideline.chat-memory.store} is set and the application has no {@link ChatMemory}.
 */
@AutoConfiguration(
    beforeName =
        "org.springframework.ai.model.chat.memory.autoconfigure.ChatMemoryAutoConfiguration")
@ConditionalOnClass(name = "org.springframework.ai.chat.memory.ChatMemory")
@ConditionalOnProperty(TidelineChatMemoryAutoConfiguration.STORE)
@SuppressWarnings("removal") // Spring AI 2.0 has nothing else.
public class TidelineChatMemoryAutoConfiguration {

  static final String STORE = "tideline.chat-memory.store";

  /** As in Spring AI. */
  private static final int MESSAGES_MAX_DEFAULT = 20;

  TidelineChatMemoryAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  ChatMemory tidelineChatMemory(TidelineClient client, Environment environment) {
    return new TidelineChatMemory(
        client,
        environment.getRequiredProperty(STORE),
        environment.getProperty(
            "tideline.chat-memory.max-messages", Integer.class, MESSAGES_MAX_DEFAULT));
  }
}
