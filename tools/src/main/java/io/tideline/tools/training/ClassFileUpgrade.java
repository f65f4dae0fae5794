package io.tideline.tools.training;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Gives the distribution's copy of picocli the class files of Java 7: the same code, with stack
 * maps. Its own are those of Java 5, which the ahead-of-time cache of JDK 25 leaves out, so every
 * command would read and verify some two hundred classes.
 */
final class ClassFileUpgrade {

  private static final ClassFileVersion VERSION = ClassFileVersion.of(ClassFile.JAVA_7_VERSION, 0);

  /** Code that is written anew gets stack maps. */
  private static final ClassTransform UPGRADE =
      ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
          .andThen(
              (builder, element) ->
                  builder.with(element instanceof ClassFileVersion ? VERSION : element));

  /** As the Apache License asks of who passes on changed files. */
  private static final String NOTICE =
      "Changed by Tideline's build: the class files have the version of Java 7, and stack maps.\n";

  private ClassFileUpgrade() {}

  /**
   * @param args the directory of the distribution's jars, which are on the class path
   */
  public static void main(String[] args) throws IOException {
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(Path.of(args[0]), "picocli-*.jar")) {
      for (Path jar : jars) {
        upgrade(jar);
      }
    }
  }

  /** Replaces the file in one step, unless that was done before. */
  static void upgrade(Path jar) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(jar);
        Stream<Path> entries = Files.walk(zip.getPath("/"))) {
      boolean isChanged = false;
      for (Path entry : entries.filter(path -> path.toString().endsWith(".class")).toList()) {
        ClassModel old = ClassFile.of().parse(Files.readAllBytes(entry));
        if (old.majorVersion() < VERSION.majorVersion()) {
          Files.write(entry, ClassFile.of().transformClass(old, UPGRADE));
          isChanged = true;
        }
      }
      if (isChanged) {
        Files.writeString(zip.getPath("META-INF", "NOTICE.tideline"), NOTICE);
      }
    }
  }
}
