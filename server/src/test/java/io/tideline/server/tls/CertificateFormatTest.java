package io.tideline.server.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.tls.CertificateIdentity.Account;
import io.tideline.server.tls.CertificateIdentity.Node;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Certificates outlive versions: those that 0.2.0 has made must go on naming their holders. */
final class CertificateFormatTest {

  private static final String CLUSTER = "01234567-89ab-cdef-0123-456789abcdef";

  @Test
  void thoseOfACaANodeAndAnAccountAreRead() throws Exception {
    List<X509Certificate> kept =
        Pem.certificates(Path.of("src/test/resources/golden/certificates-v1.pem"));

    assertThat(CertificateAuthority.clusterOf(kept.get(0))).contains(CLUSTER);
    assertThat(CertificateIdentity.of(kept.get(1))).contains(new Node(CLUSTER, "node-1"));
    assertThat(CertificateIdentity.of(kept.get(2))).contains(new Account(CLUSTER, "ann@example"));
  }
}
