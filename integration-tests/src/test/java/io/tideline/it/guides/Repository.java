package io.tideline.it.guides;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;

/** A local Maven repository with this build in it, as after {@code mvn install}; not the user's. */
final class Repository {

  static final Path DIRECTORY = Reader.CHECKOUT.resolve("integration-tests/target/repository");

  private static final String VERSION = System.getProperty("tideline.version");

  /** By artifact, without "tideline-". */
  private static final Map<String, String> MODULES =
      Map.of(
          "parent", ".",
          "bom", "client/bom",
          "client", "client/shaded",
          "spring-boot-starter", "client/spring-boot-starter",
          "testing", "client/testing");

  private Repository() {}

  /** What the script {@code mvn} in {@link Reader#SCRIPTS} needs to use it. */
  static Map<String, String> variables() {
    return new HashMap<>(
        Map.of("GUIDE_REPOSITORY", DIRECTORY.toString(), "GUIDE_PATH", System.getenv("PATH")));
  }

  /** Takes this build out again. */
  static void uninstall() throws IOException {
    MoreFiles.deleteRecursively(
        DIRECTORY.resolve("io/tideline"), RecursiveDeleteOption.ALLOW_INSECURE);
  }

  static void install() throws IOException {
    for (Map.Entry<String, String> module : MODULES.entrySet()) {
      String artifact = "tideline-" + module.getKey();
      String file = artifact + "-" + VERSION;
      Path from = Reader.CHECKOUT.resolve(module.getValue());
      Path to =
          Files.createDirectories(DIRECTORY.resolve("io/tideline/" + artifact + "/" + VERSION));
      Files.copy(
          from.resolve("pom.xml"), to.resolve(file + ".pom"), StandardCopyOption.REPLACE_EXISTING);
      Path jar = from.resolve("target/" + file + ".jar");
      if (Files.exists(jar)) {
        Files.copy(jar, to.resolve(file + ".jar"), StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }
}
