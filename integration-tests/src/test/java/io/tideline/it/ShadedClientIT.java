package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.stream.Collectors;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The jar for applications and the starter run with nothing but their declared libraries. */
@Tag("long")
class ShadedClientIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private static final String JAVA = System.getProperty("java.home") + "/bin/java";

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void anApplicationUsesTheClientInPlainTextAndThenWithTlsAndTokens() throws Exception {
    Path certificates = nodes.directory().resolve("certs");
    ServerProcess node =
        nodes.start(
            NodeConfig.shortLived()
                .with("security.mode", "observe")
                .with("tls.directory", new TestCertificates(certificates).node("node-1") + ""));

    assertThat(run("PlainProgram", clientClassPath(), node.endpoint()))
        .contains("append 1\n", "batched 500\n", "scanned 500\n")
        .contains("get number 500\n", "latest 1\n", "refused STORE_NOT_FOUND\n")
        .contains("open, network threads true\n", "done\n");
    assertThat(run("ClosedProgram", springClassPath(), node.endpoint(), certificates + ""))
        .contains("with a token 1\n", "without UNAUTHENTICATED\n")
        .contains("spring admin\n", "spring chat\n");
    assertHealthObeysItsSwitches(
        node, "/spring-boot-health-", "org.springframework.boot.actuate.health");
    assertHealthObeysItsSwitches(
        node, "/spring-boot-actuator-", "org.springframework.boot.health.contributor");
    node.stop();
  }

  /** An application has the health indicators of either Spring Boot 3 or 4. */
  private void assertHealthObeysItsSwitches(
      ServerProcess node, String absentJar, String healthPackage) throws IOException {
    String classPath =
        Arrays.stream(springClassPath().split(File.pathSeparator))
            .filter(entry -> !entry.contains(absentJar))
            .collect(Collectors.joining(File.pathSeparator));
    String type = healthPackage + ".HealthIndicator";
    assertThat(run("HealthProgram", classPath, node.endpoint(), type).lines())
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
  private String run(String name, String classPath, String... arguments) throws IOException {
    String all = compile(name, classPath) + File.pathSeparator + classPath;
    List<String> command = new ArrayList<>(List.of(JAVA, "-cp", all, name));
    command.addAll(List.of(arguments));
    Path output = Files.createTempFile(nodes.directory(), name, ".out");
    try (ChildProcess program = ChildProcess.start(name, command, Map.of(), output)) {
      int exitCode = program.awaitExit(TIMEOUT);
      assertThat(exitCode).as(program.output()).isZero();
      return program.output();
    }
  }

  private Path compile(String name, String classPath) throws IOException {
    Path source = nodes.directory().resolve(name + ".java");
    try (InputStream program =
        Objects.requireNonNull(
            ShadedClientIT.class.getResourceAsStream("/programs/" + name + ".java"))) {
      Files.copy(program, source, StandardCopyOption.REPLACE_EXISTING);
    }
    Path classes = Files.createDirectories(nodes.directory().resolve("classes"));
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    StringWriter messages = new StringWriter();
    boolean compiled;
    try (var files = compiler.getStandardFileManager(null, null, null)) {
      List<String> options = List.of("-proc:none", "-cp", classPath, "-d", classes.toString());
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
