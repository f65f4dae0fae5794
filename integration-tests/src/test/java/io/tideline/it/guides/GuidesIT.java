package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.Nodes;
import java.io.IOException;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each file of a guide is written, each command is run, and it prints what the guide shows. */
@Tag("slow")
class GuidesIT {

  private static final String LAST_DEPENDENCY = "</dependency>\n  </dependencies>";

  @RegisterExtension final Nodes nodes = new Nodes();

  @BeforeAll
  static void install() throws IOException {
    Repository.install();
  }

  @Test
  void javaBesideAnOldProtobuf() throws IOException {
    follow("java.md", page -> besideProtobuf(page, "3.25.5"));
  }

  @ParameterizedTest
  @CsvSource({"3.5.16, 3.25.5", "4.0.10, 4.31.1", "4.1.3, 4.36.2"})
  void springBoot(String boot, String protobuf) throws IOException {
    follow(
        "spring-boot.md",
        page -> besideProtobuf(changed(page, ">4.1.3<", ">" + boot + "<"), protobuf));
  }

  @Test
  void nodeJs() throws IOException {
    follow("nodejs.md", page -> page);
  }

  @Test
  void httpWithCurl() throws IOException {
    follow("../http.md", page -> page);
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs 127.0.0.2 and more")
  void threeMachinesAndTheirSecondDay() throws IOException {
    try (Reader reader = new Reader(nodes.directory())) {
      reader.follow("three-machines.md");
      reader.follow("day-2.md");
    }
  }

  private void follow(String guide, UnaryOperator<String> variation) throws IOException {
    try (Reader reader = new Reader(nodes.directory())) {
      reader.follow(guide, variation);
    }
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
