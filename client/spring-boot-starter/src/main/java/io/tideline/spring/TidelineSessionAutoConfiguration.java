package io.tideline.spring;

import io.tideline.client.TidelineClient;
import org.springframework.ai.session.SessionRepository;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Provides a {@link TidelineSessionRepository}, if {@code tideline.sessions.store} is set and the
 * application has no {@link SessionRepository}.
 */
@AutoConfiguration(
    beforeName = {
      "org.springframework.ai.model.session.autoconfigure.SessionServiceAutoConfiguration",
      "org.springframework.ai.model.session.jdbc.autoconfigure.JdbcSessionRepositoryAutoConfiguration"
    })
@ConditionalOnClass(name = "org.springframework.ai.session.SessionRepository")
@ConditionalOnProperty(TidelineSessionAutoConfiguration.STORE)
public class TidelineSessionAutoConfiguration {

  static final String STORE = "tideline.sessions.store";

  TidelineSessionAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  SessionRepository tidelineSessionRepository(TidelineClient client, Environment environment) {
    return new TidelineSessionRepository(client, environment.getRequiredProperty(STORE));
  }
}
