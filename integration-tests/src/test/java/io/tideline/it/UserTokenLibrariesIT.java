package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.guides.Block;
import io.tideline.it.guides.Page;
import io.tideline.it.harness.ClosedNode;
import io.tideline.it.harness.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The programs of {@code end-users.md} are run as they stand there, and a closed node takes their
 * tokens. A language that is not installed is skipped.
 */
@Tag("slow")
class UserTokenLibrariesIT {

  private static final List<Block> BLOCKS = Page.read("docs/coding/end-users.md").blocks();

  /** Where Debian has the sources of Go's libraries. */
  private static final Path GOCODE = Path.of("/usr/share/gocode");

  @TempDir static Path directory;
  private static ClosedNode node;
  private static Programs programs;

  @BeforeAll
  static void start() throws Exception {
    node = new ClosedNode(directory, InstantSource.system());
    programs = new Programs(directory);
    node.tideline("store create inbox --id user");
    node.tideline("timeline append inbox ana --field text=hello");
    node.tideline("issuer create app inbox:own --dir ./");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void s12OurOwnSigner() throws Exception {
    String version = System.getProperty("tideline.version");
    Path client =
        Path.of("../client/shaded/target/tideline-client-" + version + ".jar").toAbsolutePath();
    String path = Path.of(System.getProperty("java.home"), "bin") + ":" + System.getenv("PATH");
    follow("Sign.java", Map.of("CLASSPATH", client.toString(), "PATH", path), text -> text);
  }

  @Test
  void s12NodeJsWithJose() throws IOException {
    programs.requireNodeJs();
    follow("sign.mjs", Map.of(), text -> text);
  }

  /** Distributions install libraries for their own Python, which need not be the first. */
  @Test
  void s12PythonWithPyJwt() throws IOException {
    String python =
        programs.require(
            "Python with PyJWT and cryptography",
            "for python in python3 /usr/bin/python3; do"
                + " $python -c 'import jwt, cryptography' 2>/dev/null && echo $python && exit; done; false");
    follow("sign.py", Map.of(), text -> text.replace("python3 ", python + " "));
  }

  /**
   * With the version that the distribution has; what the page calls is the same since version 3.
   */
  @Test
  void s12GoWithGolangJwt() throws IOException {
    String library =
        programs.require(
            "Go with Debian's golang-jwt",
            "go version >/dev/null; cd "
                + GOCODE
                + "/src; ls -d github.com/golang-jwt/jwt/v5 2>/dev/null || ls -d github.com/golang-jwt/jwt");
    follow(
        "sign.go",
        Map.of("GO111MODULE", "off", "GOPATH", GOCODE.toString(), "CGO_ENABLED", "0"),
        text -> text.replace("github.com/golang-jwt/jwt/v5", library));
  }

  @Test
  @SuppressWarnings("JavaUtilDate") // The library takes nothing else.
  void s12JavaWithNimbus() throws Exception {
    String pem = Files.readString(directory.resolve("app.1.pem"));
    PrivateKey key =
        KeyFactory.getInstance("EC")
            .generatePrivate(
                new PKCS8EncodedKeySpec(
                    Base64.getMimeDecoder().decode(pem.replaceAll("-----.*", ""))));
    Instant now = Instant.now();
    SignedJWT token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("app.1").build(),
            new JWTClaimsSet.Builder()
                .audience(List.of("another", node.certificates().clusterId()))
                .subject("ana")
                .issuer("https://chat.example.org")
                .issueTime(Date.from(now))
                .notBeforeTime(Date.from(now))
                .expirationTime(Date.from(now.plusSeconds(900)))
                .build());
    token.sign(new ECDSASigner(key, Curve.P_256));

    isTakenAsAnas(token.serialize());
  }

  /** Writes a file of the page, and runs the commands after it; the last line is the token. */
  private static void follow(String file, Map<String, String> variables, UnaryOperator<String> here)
      throws IOException {
    Block program =
        BLOCKS.stream().filter(block -> block.file().equals(file)).findFirst().orElseThrow();
    Files.writeString(directory.resolve(file), here.apply(program.text()));
    Map<String, String> environment = new HashMap<>(variables);
    environment.put("CLUSTER_ID", node.certificates().clusterId());

    Programs.Ran ran =
        programs.run(here.apply(BLOCKS.get(BLOCKS.indexOf(program) + 1).text()), environment);

    assertThat(ran.exit()).as(ran.output()).isZero();
    isTakenAsAnas(ran.output().lines().toList().getLast());
  }

  private static void isTakenAsAnas(String token) {
    try (TidelineClient ana = node.client().token(token).build()) {
      assertThat(ana.access().caller().name()).isEqualTo("user:app/ana");
      assertThat(ana.scan(ScanSpec.of(TimelineKey.of("inbox", "ana")))).hasSize(1);
    }
  }
}
