package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Programs;
import io.tideline.it.harness.PythonPackage;
import io.tideline.it.harness.TypeScriptPackage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each file of a guide is written, each command is run, and it prints what the guide shows. */
@Tag("slow")
class GuidesIT {

  private static final String INSTALL = "install.md";

  private static final String AFTER_THE_CHAT = "## What users may do\n";

  private static final String LAST_DEPENDENCY = "</dependency>\n  </dependencies>";

  private static final String CLOSED_NODES = "## Secured nodes\n";

  /** What http.md presumes there. */
  private static final String CLOSED_NODE =
      """
      ```sh long
      tideline certs create node-1=10.0.0.1
      ```
      ```sh serves long
      tideline server --set tls.directory=certs/nodes/node-1
      ```
      ```sh long
      export TIDELINE_ENDPOINT=10.0.0.1:7420 TIDELINE_CERTS=certs/accounts/admin
      tideline store create im_rooms --id name:string --timeout 1m
      tideline account create chat 'writer:im_*' --service
      tideline token create chat --out chat.token
      ```
      """;

  private static final Tally TALLY = new Tally();

  @RegisterExtension final Nodes nodes = new Nodes();

  @BeforeAll
  static void install() throws IOException {
    Repository.install();
  }

  @AfterAll
  static void count() {
    TALLY.print("blocks of commands");
  }

  @Test
  void javaBesideAnOldProtobuf() throws IOException {
    follow("Java", "java.md", page -> besideProtobuf(page, "3.25.5"));
  }

  @Test
  void springBoot() throws IOException {
    follow("Java", "spring-boot.md", page -> besideProtobuf(page, "4.36.2"));
  }

  @Test
  void oldestSpringBootUpToItsTest() throws IOException {
    follow(
        "spring-boot.md",
        page -> onSpringBoot(page.substring(0, page.indexOf("## 4. Run it")), "3.5.16", "3.25.5"));
  }

  @ParameterizedTest
  @Tag("long")
  @CsvSource({"3.5.16, 3.25.5", "4.0.10, 4.31.1", "4.1.3, 4.36.2"})
  void olderSpringBoot(String boot, String protobuf) throws IOException {
    follow("Java", "spring-boot.md", page -> onSpringBoot(page, boot, protobuf));
  }

  @Test
  void nodeJs(@TempDir Path outsideTheCheckout) throws IOException {
    try (Reader reader = new Reader(outsideTheCheckout, TALLY, this::page)) {
      reader.follow(INSTALL, page -> withOnlyClient(page, "Node.js"));
      reader.follow("nodejs.md");
    }
  }

  /** The page's chat signs its tokens with the program that is otherwise left to another test. */
  @Test
  void aChatInChromium(@TempDir Path outsideTheCheckout) throws IOException {
    String visit =
        "```sh\nnode '%s' '%s' '%s' http://localhost:8080\n```\n"
            .formatted(
                Reader.SCRIPTS.resolve("visit-chat.mjs"),
                TypeScriptPackage.tests(),
                new Programs(outsideTheCheckout).requireChromium());
    try (Reader reader = new Reader(outsideTheCheckout, TALLY, this::page)) {
      reader.follow(
          INSTALL, page -> withOnlyClient(page.substring(0, page.indexOf("## A node")), "Node.js"));
      reader.follow(
          "../coding/end-users.md",
          page -> {
            String signing =
                changed(
                    changed(page, "js by=UserTokenLibrariesIT", "js"),
                    "sh by=UserTokenLibrariesIT\nnpm",
                    "sh\nnpm");
            return changed(signing, AFTER_THE_CHAT, visit + AFTER_THE_CHAT);
          });
    }
  }

  /** It installs the packed wheel, and takes the dependencies from the tests' Python. */
  @ParameterizedTest
  @ValueSource(strings = {"agent-memory.md", "feeds.md"})
  void python(String guide, @TempDir Path outsideTheCheckout) throws IOException {
    String wheel = "--no-index '" + PythonPackage.wheel() + "'";
    try (Reader reader = new Reader(outsideTheCheckout, TALLY, this::page)) {
      reader.follow(
          INSTALL,
          page ->
              changed(
                  changed(
                      withOnlyClient(page, "Python"), "python3 -m venv", PythonPackage.newVenv()),
                  "\"$TIDELINE_CHECKOUT/client/python\"",
                  wheel));
      reader.follow(guide);
    }
  }

  @Test
  void bringYourHistory() throws IOException {
    follow("none", "history.md", page -> page);
  }

  @Test
  void httpWithCurl() throws IOException {
    follow("../coding/http.md", page -> changed(page, CLOSED_NODES, CLOSED_NODES + CLOSED_NODE));
  }

  /** By its path in the checkout. */
  Page page(String name) {
    return Page.read(name);
  }

  private void follow(String guide, UnaryOperator<String> variation) throws IOException {
    try (Reader reader = new Reader(nodes.directory(), TALLY, this::page)) {
      reader.follow(guide, variation);
    }
  }

  /** Follows a guide after getting Tideline, with this client and a node. */
  private void follow(String client, String guide, UnaryOperator<String> variation)
      throws IOException {
    try (Reader reader = new Reader(nodes.directory(), TALLY, this::page)) {
      reader.follow(INSTALL, page -> withOnlyClient(page, client));
      reader.follow(guide, variation);
    }
  }

  static String withOnlyClient(String install, String client) {
    return install.replaceAll("(?ms)^### (?!" + Pattern.quote(client) + "$).*?(?=^##|\\z)", "");
  }

  private static String onSpringBoot(String page, String boot, String protobuf) {
    return besideProtobuf(changed(page, ">4.2.1<", ">" + boot + "<"), protobuf);
  }

  private static String besideProtobuf(String page, String version) {
    return changed(
        page,
        LAST_DEPENDENCY,
        "</dependency><dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>%s</version>%s"
            .formatted(version, LAST_DEPENDENCY));
  }

  private static String changed(String page, String from, String to) {
    assertThat(page).containsOnlyOnce(from);
    return page.replace(from, to);
  }
}
