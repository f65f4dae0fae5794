package io.tideline.server.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.server.FreePorts;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * S3Proxy on loopback, with one bucket in a folder. It runs as a process of its own, because its
 * jar holds other versions of our libraries. Maven's profile {@code slow} fetches that jar.
 */
public final class S3Server implements AutoCloseable {
  public static final String BUCKET = "backups";
  public static final String KEY_ID = "test-identity";
  public static final String SECRET = "test-credential";

  private static final Path JAR =
      Path.of(System.getProperty("tideline.s3proxy", "../server/target/s3proxy/s3proxy.jar"));

  private final Process process;
  private final Path directory;
  private final int port;

  public S3Server(Path directory) throws IOException {
    assertThat(JAR).as("S3Proxy, which `mvn -Pslow test` copies").exists();
    this.directory = directory;
    this.port = FreePorts.take();
    Files.createDirectories(directory.resolve("buckets").resolve(BUCKET));
    Path properties =
        Files.writeString(
            directory.resolve("s3proxy.properties"),
            """
            s3proxy.endpoint=%s
            s3proxy.authorization=aws-v4
            s3proxy.identity=%s
            s3proxy.credential=%s
            jclouds.provider=filesystem
            jclouds.filesystem.basedir=%s
            """
                .formatted(endpoint(), KEY_ID, SECRET, directory.resolve("buckets")));
    Path output = directory.resolve("s3proxy.log");
    ProcessBuilder builder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-jar",
                JAR.toString(),
                "--properties",
                properties.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().clear();
    this.process = builder.start();
    try {
      await().atMost(Duration.ofMinutes(3)).until(() -> !process.isAlive() || listens());
      assertThat(process.isAlive()).as(Files.readString(output)).isTrue();
    } catch (RuntimeException | AssertionError e) {
      close();
      throw e;
    }
  }

  private boolean listens() {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      return socket.isConnected();
    } catch (IOException notYet) {
      return false;
    }
  }

  public String endpoint() {
    return "http://127.0.0.1:" + port;
  }

  /** With the credentials in the environment. */
  public TargetSettings settings() {
    return settings(endpoint(), SECRET);
  }

  static TargetSettings settings(String endpoint, String secret) {
    Map<String, String> environment =
        Map.of("AWS_ACCESS_KEY_ID", KEY_ID, "AWS_SECRET_ACCESS_KEY", secret);
    TargetSettings.Credentials keys =
        new TargetSettings.Credentials(TargetSettings.Provider.KEYS, null, false, "", environment);
    return new TargetSettings(
        null, endpoint, "us-east-1", false, keys, TargetSettings.Transport.DEFAULTS, 0);
  }

  /** For a node's configuration, with the credentials in a file. */
  public List<String> nodeSettings() throws IOException {
    Path credentials =
        Files.writeString(
            directory.resolve("credentials"),
            "[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n"
                .formatted(KEY_ID, SECRET));
    return List.of("backup.s3_endpoint=" + endpoint(), "backup.s3_credentials_file=" + credentials);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
