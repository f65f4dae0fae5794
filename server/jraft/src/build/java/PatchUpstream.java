import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.patch.PatchFailedException;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Writes the content of the patched jar: the upstream classes, with those of the patched sources
 * compiled again, and this module's own files. The libraries they need are on the class path.
 *
 * <p>Arguments: the directory of the upstream jars, {@code src/main}, a working directory, and the
 * output directory.
 */
final class PatchUpstream {

  private PatchUpstream() {}

  public static void main(String[] arguments) throws IOException {
    Path main = Path.of(arguments[1]);
    Path work = Path.of(arguments[2]);
    Path output = Path.of(arguments[3]);

    Map<String, byte[]> sources = new TreeMap<>();
    Map<String, byte[]> content = new TreeMap<>();
    for (Path jar : filesIn(Path.of(arguments[0]))) {
      (jar.toString().endsWith("-sources.jar") ? sources : content).putAll(unzip(jar));
    }
    content.remove("META-INF/MANIFEST.MF");

    Map<String, byte[]> changed = read(main.resolve("java"));
    for (Path patch : filesIn(main.resolve("patches"))) {
      apply(patch, sources, changed);
      content.put("META-INF/patches/" + patch.getFileName(), Files.readAllBytes(patch));
    }
    content.keySet().removeIf(name -> changed.containsKey(sourceOf(name)));
    write(changed, work.resolve("sources"));
    write(content, work.resolve("unchanged"));
    write(Map.of(), work.resolve("compiled"));
    compile(work.resolve("sources"), work.resolve("unchanged"), work.resolve("compiled"));

    content.putAll(read(work.resolve("compiled")));
    content.putAll(read(main.resolve("resources")));
    write(content, output);
  }

  /** A patch is its reason, then a unified diff. Each hunk must fit at the very line it names. */
  private static void apply(Path patch, Map<String, byte[]> sources, Map<String, byte[]> changed)
      throws IOException {
    String[] parts = Files.readString(patch).split("(?m)^(?=--- a/)");
    if (parts.length < 2 || parts[0].startsWith("--- a/")) {
      throw new IOException(patch + " must have a reason, and then a diff");
    }
    for (String part : Arrays.copyOfRange(parts, 1, parts.length)) {
      List<String> diff = part.lines().toList();
      String name = diff.getFirst().substring("--- a/".length()).split("\t", 2)[0];
      byte[] before = changed.getOrDefault(name, sources.get(name));
      if (before == null) {
        throw new IOException(patch + " changes " + name + ", which no upstream jar has");
      }
      try {
        List<String> after =
            UnifiedDiffUtils.parseUnifiedDiff(diff)
                .applyTo(new String(before, StandardCharsets.UTF_8).lines().toList());
        changed.put(name, (String.join("\n", after) + "\n").getBytes(StandardCharsets.UTF_8));
      } catch (PatchFailedException e) {
        throw new IOException(patch + " does not fit " + name, e);
      }
    }
  }

  private static String sourceOf(String classFile) {
    return classFile.replaceFirst("([$].*)?[.]class$", ".java");
  }

  private static void compile(Path sources, Path unchanged, Path output) throws IOException {
    String classPath = unchanged + File.pathSeparator + System.getProperty("java.class.path");
    List<String> options =
        new ArrayList<>(
            List.of("-g", "-nowarn", "-proc:none", "-cp", classPath, "-d", output.toString()));
    filesIn(sources).forEach(file -> options.add(file.toString()));
    ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
    if (javac.run(System.out, System.err, options.toArray(String[]::new)) != 0) {
      throw new IOException("the patched sources in " + sources + " do not compile");
    }
  }

  private static Map<String, byte[]> unzip(Path jar) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : zip.stream().filter(each -> !each.isDirectory()).toList()) {
        try (InputStream in = zip.getInputStream(entry)) {
          files.put(entry.getName(), in.readAllBytes());
        }
      }
    }
    return files;
  }

  private static Map<String, byte[]> read(Path directory) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    for (Path file : filesIn(directory)) {
      files.put(nameIn(directory, file), Files.readAllBytes(file));
    }
    return files;
  }

  /** Leaves exactly these files. Equal ones keep their time, so Maven rebuilds nothing for them. */
  private static void write(Map<String, byte[]> files, Path directory) throws IOException {
    for (Path file : filesIn(Files.createDirectories(directory))) {
      if (!Arrays.equals(files.get(nameIn(directory, file)), Files.readAllBytes(file))) {
        Files.delete(file);
      }
    }
    for (Map.Entry<String, byte[]> entry : files.entrySet()) {
      Path file = directory.resolve(entry.getKey());
      if (Files.notExists(file)) {
        Files.createDirectories(file.getParent());
        Files.write(file, entry.getValue());
      }
    }
  }

  private static String nameIn(Path directory, Path file) {
    return directory.relativize(file).toString().replace('\\', '/');
  }

  private static List<Path> filesIn(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(Files::isRegularFile).sorted().toList();
    }
  }
}
