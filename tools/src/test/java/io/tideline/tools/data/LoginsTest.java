package io.tideline.tools.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LoginsTest {

  @Test
  void formatIsStable(@TempDir Path config) throws IOException {
    Logins logins = Logins.of(Map.of("XDG_CONFIG_HOME", config.toString()));
    Login older = new Login(List.of("a:1", "b"), "/certs", "", "");
    Login newer = new Login(List.of("c:2"), "", "/ca.pem", "secret");
    logins.add(older);
    logins.add(newer);

    assertThat(config.resolve("tideline/logins"))
        .hasContent(
            """
            {"endpoints":["c:2"],"certs":"","ca":"/ca.pem","token":"secret"}
            {"endpoints":["a:1","b"],"certs":"/certs","ca":"","token":""}
            """);
    assertThat(logins.all()).containsExactly(newer, older);
  }
}
