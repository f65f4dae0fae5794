package io.tideline.tools.training;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.classfile.ClassFile;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class ClassFileUpgradeTest {

  @Test
  void allClassesOfPicocliAreValidAfterwardsAndASecondTimeChangesNothing(@TempDir Path directory)
      throws Exception {
    Path original =
        Path.of(CommandLine.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    Path jar = Files.copy(original, directory.resolve(original.getFileName()));

    ClassFileUpgrade.main(new String[] {directory.toString()});

    try (FileSystem zip = FileSystems.newFileSystem(jar);
        Stream<Path> entries = Files.list(zip.getPath("/picocli"))) {
      List<Path> classes = entries.toList();
      assertThat(classes).hasSizeGreaterThan(100);
      for (Path entry : classes) {
        byte[] bytes = Files.readAllBytes(entry);
        assertThat(ClassFile.of().parse(bytes).majorVersion())
            .isGreaterThanOrEqualTo(ClassFile.JAVA_7_VERSION);
        assertThat(ClassFile.of().verify(bytes)).as("%s", entry).isEmpty();
      }
    }
    byte[] once = Files.readAllBytes(jar);
    ClassFileUpgrade.upgrade(jar);
    assertThat(jar).hasBinaryContent(once);
  }
}
