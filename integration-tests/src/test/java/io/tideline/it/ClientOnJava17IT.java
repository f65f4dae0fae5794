package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.server.tls.TestCertificates;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The client, and every library it needs, runs on a Java 17, as its documentation says. */
@Tag("long")
class ClientOnJava17IT {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void anApplicationOnJava17UsesTheClientInPlainTextAndThenWithTlsAndTokens() throws Exception {
    Optional<Path> java = java17();
    assumeTrue(java.isPresent(), "there is no Java 17 on this machine: set JAVA17_HOME to one");
    Path certificates = nodes.directory().resolve("certs");
    ServerProcess node =
        nodes.start(
            NodeConfig.shortLived()
                .with("security.mode", "observe")
                .with("tls.directory", new TestCertificates(certificates).node("node-1") + ""));

    assertThat(run(java.get(), "Java17Program", clientClassPath(), node.endpoint()))
        .contains("runtime 17\n", "append 1\n", "batched 500\n", "scanned 500\n")
        .contains("get number 500\n", "latest 1\n", "refused STORE_NOT_FOUND\n")
        .contains("open, network threads true\n", "done\n");
    assertThat(
            run(java.get(), "ClosedProgram", springClassPath(), node.endpoint(), certificates + ""))
        .contains("with a token 1\n", "without UNAUTHENTICATED\n")
        .contains("spring admin\n", "spring chat\n");
    assertHealthObeysItsSwitches(
        java.get(), node, "/spring-boot-health-", "org.springframework.boot.actuate.health");
    assertHealthObeysItsSwitches(
        java.get(), node, "/spring-boot-actuator-", "org.springframework.boot.health.contributor");
    node.stop();
  }

  /** An application has the health indicators of either Spring Boot 3 or 4. */
  private void assertHealthObeysItsSwitches(
      Path java, ServerProcess node, String absentJar, String healthPackage) throws IOException {
    String classPath =
        Arrays.stream(springClassPath().split(File.pathSeparator))
            .filter(entry -> !entry.contains(absentJar))
            .collect(Collectors.joining(File.pathSeparator));
    String type = healthPackage + ".HealthIndicator";
    assertThat(run(java, "HealthProgram", classPath, node.endpoint(), type).lines())
        .filteredOn(line -> line.startsWith("all "))
        .containsExactly(
            "all unset, own unset: 1",
            "all unset, own true: 1",
            "all unset, own false: 0",
            "all true, own unset: 1",
            "all true, own true: 1",
            "all true, own false: 0",
            "all false, own unset: 0",
            "all false, own true: 1",
            "all false, own false: 0");
  }

  /** Compiles and runs a program of the resources; its output. */
  private String run(Path java, String name, String classPath, String... arguments)
      throws IOException {
    String all = compile(name, classPath) + File.pathSeparator + classPath;
    List<String> command = new ArrayList<>(List.of(java.toString(), "-cp", all, name));
    command.addAll(List.of(arguments));
    Path output = Files.createTempFile(nodes.directory(), name, ".out");
    try (ChildProcess program = ChildProcess.start(name, command, Map.of(), output)) {
      int exitCode = program.awaitExit(TIMEOUT);
      assertThat(exitCode).as(program.output()).isZero();
      return program.output();
    }
  }

  /** The java executable of a Java 17, found where distributions put one. */
  private static Optional<Path> java17() throws IOException {
    String named = System.getenv("JAVA17_HOME");
    if (named != null) {
      return Optional.of(Path.of(named, "bin", "java"));
    }
    Path installed = Path.of("/usr/lib/jvm");
    if (!Files.isDirectory(installed)) {
      return Optional.empty();
    }
    try (Stream<Path> homes = Files.list(installed)) {
      return homes
          .filter(ClientOnJava17IT::isJava17)
          .sorted()
          .map(home -> home.resolve("bin/java"))
          .findFirst();
    }
  }

  private static boolean isJava17(Path home) {
    Path release = home.resolve("release");
    try {
      return Files.isExecutable(home.resolve("bin/java"))
          && Files.isRegularFile(release)
          && Files.readString(release).contains("JAVA_VERSION=\"17.");
    } catch (IOException unreadable) {
      // A home that cannot be looked into cannot be used either.
      return false;
    }
  }

  private Path compile(String name, String classPath) throws IOException {
    Path source = nodes.directory().resolve(name + ".java");
    try (InputStream program =
        Objects.requireNonNull(
            ClientOnJava17IT.class.getResourceAsStream("/java17/" + name + ".java"))) {
      Files.copy(program, source, StandardCopyOption.REPLACE_EXISTING);
    }
    Path classes = Files.createDirectories(nodes.directory().resolve("java17-classes"));
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    StringWriter messages = new StringWriter();
    boolean compiled;
    try (var files = compiler.getStandardFileManager(null, null, null)) {
      List<String> options =
          List.of("--release", "17", "-proc:none", "-cp", classPath, "-d", classes.toString());
      compiled =
          compiler
              .getTask(messages, files, null, options, null, files.getJavaFileObjects(source))
              .call();
    }
    assertThat(compiled).as(messages.toString()).isTrue();
    return classes;
  }

  /** The jar for applications, and the two libraries that it does not have inside. */
  private static String clientClassPath() {
    String client =
        "../client/shaded/target/tideline-client-"
            + System.getProperty("tideline.version")
            + ".jar";
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> entry.contains("/slf4j-api-") || entry.contains("/jspecify-"))
        .collect(Collectors.joining(File.pathSeparator, client + File.pathSeparator, ""));
  }

  /** The starter and what it is built with: Spring Boot, and the jar for applications. */
  private static String springClassPath() throws IOException {
    Path built = Path.of("..", "client", "spring-boot-starter", "target");
    return built.resolve("classes")
        + File.pathSeparator
        + Files.readString(built.resolve("class-path.txt")).strip();
  }
}
