package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.server.text.TextInput;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What {@code tideline login} keeps: a line of JSON for each cluster, the newest first. */
public final class Logins {
  private static final String PORT_DEFAULT = ":7420";

  /** Room for a thousand clusters. */
  private static final int BYTES_MAX = 4 << 20;

  /** Null if the environment has no place for it. */
  private final @Nullable Path file;

  private Logins(@Nullable Path file) {
    this.file = file;
  }

  /** In {@code tideline/logins} of {@code XDG_CONFIG_HOME}, or else of {@code ~/.config}. */
  public static Logins of(Map<String, String> environment) {
    String config = environment.getOrDefault("XDG_CONFIG_HOME", "");
    String home = environment.getOrDefault("HOME", "");
    if (!config.isEmpty()) {
      return new Logins(Path.of(config, "tideline", "logins"));
    }
    return new Logins(home.isEmpty() ? null : Path.of(home, ".config", "tideline", "logins"));
  }

  /** Whether commands may go somewhere else than to this machine, if they are not told where. */
  public boolean hasAny() {
    return file != null && Files.exists(file);
  }

  /** The newest first. */
  public List<Login> all() {
    if (file == null || !hasAny()) {
      return List.of();
    }
    try {
      return TextInput.read(file, "logins", BYTES_MAX)
          .lines()
          .filter(line -> !line.isBlank())
          .map(Logins::parse)
          .toList();
    } catch (IOException | IllegalArgumentException e) {
      // Without the cause: a parser's message may quote a token.
      throw new ToolException(
          ExitCode.NO_INPUT,
          file + " cannot be read (" + e.getClass().getSimpleName() + ")",
          "Delete it, and run 'tideline login' again.");
    }
  }

  private static Login parse(String line) {
    ObjectNode json = Json.parseObject(line);
    List<String> endpoints = new ArrayList<>();
    json.path("endpoints").forEach(endpoint -> endpoints.add(endpoint.asText()));
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("a login without endpoints");
    }
    return new Login(
        endpoints,
        json.path("certs").asText(),
        json.path("ca").asText(),
        json.path("token").asText());
  }

  /** The login that has all of these: its token goes to no other host. */
  public Optional<Login> find(List<String> endpoints) {
    return all().stream()
        .filter(login -> withPorts(login.endpoints()).containsAll(withPorts(endpoints)))
        .findFirst();
  }

  /**
   * Adds what is kept for its endpoints to what a user gave. A user who gives TLS gives all of
   * their credentials. One who gives only a token keeps the login's TLS.
   */
  public Login complete(Login given) {
    Optional<Login> kept = find(given.endpoints());
    if (given.hasTls() || kept.isEmpty()) {
      return given;
    }
    Login login = kept.get();
    String token = given.token().isEmpty() ? login.token() : given.token();
    return new Login(given.endpoints(), login.certs(), login.ca(), token);
  }

  /** Makes a login the newest, in place of those that have one of its endpoints. */
  public void add(Login login) throws IOException {
    List<Login> kept = new ArrayList<>(all());
    List<String> own = withPorts(login.endpoints());
    kept.removeIf(other -> withPorts(other.endpoints()).stream().anyMatch(own::contains));
    kept.addFirst(login);
    write(kept);
  }

  public void remove(Login login) throws IOException {
    write(all().stream().filter(other -> !other.equals(login)).toList());
  }

  private void write(List<Login> logins) throws IOException {
    if (file == null) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE, "there is no place for logins", "Set HOME or XDG_CONFIG_HOME.");
    }
    if (logins.isEmpty()) {
      Files.deleteIfExists(file);
      return;
    }
    Path folder = Files.createDirectories(Objects.requireNonNull(file.getParent()));
    // Only its owner may read a temporary file, from its first byte on.
    Path next = Files.createTempFile(folder, "logins", ".tmp");
    try {
      Files.write(next, logins.stream().map(Logins::line).toList());
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(next);
    }
  }

  private static String line(Login login) {
    ObjectNode json = Json.object();
    ArrayNode endpoints = json.putArray("endpoints");
    login.endpoints().forEach(endpoints::add);
    return Json.write(
        json.put("certs", login.certs()).put("ca", login.ca()).put("token", login.token()));
  }

  private static List<String> withPorts(List<String> endpoints) {
    return endpoints.stream()
        .map(String::strip)
        .map(one -> one.lastIndexOf(':') > one.lastIndexOf(']') ? one : one + PORT_DEFAULT)
        .toList();
  }
}
