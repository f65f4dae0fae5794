package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.LiveConfig;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReloadsTest {

  @TempDir Path directory;

  @Test
  void aCertificateThatCannotBeUsedIsAMistakeAndNothingChanges() throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    Path certificate = certificates.node("n1").resolve(CertifiedKey.CERTIFICATE_FILE);
    Path file = Files.writeString(directory.resolve("n1.yaml"), "grpc.wait_ms_max: 20s");
    LiveConfig live =
        new LiveConfig(NodeConfig.load(file, Map.of(), List.of("memory.off_heap_bytes=128MiB")));
    Reloads reloads = new Reloads(live, Optional.of(certificates.tls("n1")));
    byte[] intact = Files.readAllBytes(certificate);
    Files.writeString(file, "grpc.wait_ms_max: 30s");
    Files.writeString(certificate, "no certificate");

    assertThat(reloads.reload(true).getError()).contains(certificate.toString());
    assertThat(reloads.reload(false).getError()).contains(certificate.toString());
    assertThat(live.current().number(ConfigKey.GRPC_WAIT)).isEqualTo(20_000);

    Files.write(certificate, intact);
    assertThat(reloads.reload(false).getError()).isEmpty();
    assertThat(live.current().number(ConfigKey.GRPC_WAIT)).isEqualTo(30_000);
  }
}
