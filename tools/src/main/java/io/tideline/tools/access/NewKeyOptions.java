package io.tideline.tools.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.IssuerSettings;
import io.tideline.client.TidelineException;
import io.tideline.client.access.IssuerChange;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.IssuerKeyFlags;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Where an issuer's next key comes from: it is made here, or its public half is in a file. */
final class NewKeyOptions {

  /** It becomes the name of a file before any node has looked at it. */
  private static final Pattern KID = Pattern.compile("[\\w-]+\\.[\\w-]+");

  @Option(
      names = "--key-id",
      paramLabel = "ID",
      description = "Tokens name the key as ISSUER.ID (default: the next number).")
  private @Nullable String id;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Where the private key is written, as ISSUER.ID.pem (default: here).")
  private @Nullable Path directory;

  @Option(
      names = "--public-key",
      paramLabel = "FILE",
      description = "Make no key, but take this public one: EC P-256 in PEM.")
  private @Nullable Path publicKey;

  /**
   * Adds the key to the settings, has them sent, and tells what became of it.
   *
   * @param nextId unless one is named
   */
  void add(
      String issuer,
      String nextId,
      IssuerSettings.Builder settings,
      Function<IssuerSettings, IssuerChange> send,
      Output output) {
    String keyId = Objects.requireNonNullElse(id, nextId);
    String kid = issuer + "." + keyId;
    if (publicKey != null) {
      tell(output, send.apply(withGiven(publicKey, keyId, settings)), kid, null);
      return;
    }
    IssuerKeyPair pair = IssuerKeyPair.generate();
    // The file first: no cluster shall trust a key that nobody has.
    Path file = write(kid, pair.privatePem());
    try {
      tell(output, send.apply(settings.addKey(keyId, pair.publicPem()).build()), kid, file);
    } catch (TidelineException failure) {
      if (failure.isOutcomeUnknown()) {
        output.warn("Keep " + file + " if 'tideline issuer show " + issuer + "' has " + kid + ".");
      } else {
        delete(file, failure);
      }
      throw failure;
    }
  }

  private IssuerSettings withGiven(Path file, String keyId, IssuerSettings.Builder settings) {
    if (directory != null) {
      throw new ToolException(
          ExitCode.USAGE, "with --public-key nothing is written to --dir", "Leave out one.");
    }
    try {
      return settings.addKey(keyId, IssuerKeyFlags.read("--public-key", file)).build();
    } catch (IllegalArgumentException isPrivate) {
      throw new ToolException(
          ExitCode.DATA, file + ": " + isPrivate.getMessage(), "Nothing was sent.", isPrivate);
    }
  }

  private Path write(String kid, String pem) {
    if (!KID.matcher(kid).matches()) {
      throw new ToolException(
          ExitCode.USAGE,
          "'" + kid + "' is not an issuer's name, a dot and a key's id",
          "Both may have letters, digits, '_' and '-'.");
    }
    Path file =
        Objects.requireNonNullElse(directory, Path.of("")).resolve(kid + IssuerKeyFlags.SUFFIX);
    try {
      return SecretFiles.fill(SecretFiles.create(file), pem);
    } catch (FileAlreadyExistsException e) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE,
          file + " exists, and a key is never written over",
          "Move it away, or give another --key-id or --dir.",
          e);
    } catch (IOException e) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE,
          file + " cannot be written (" + e.getClass().getSimpleName() + ")",
          "Name with --dir a directory that exists and is yours.",
          e);
    }
  }

  private static void delete(Path unused, TidelineException refusal) {
    try {
      Files.delete(unused);
    } catch (IOException e) {
      throw new UncheckedIOException(
          refusal.getMessage() + "; and the unused key " + unused + " cannot be deleted", e);
    }
  }

  private static void tell(Output output, IssuerChange change, String kid, @Nullable Path file) {
    ObjectNode json = IssuerJson.of(change.issuer()).put("kid", kid);
    if (file != null) {
      json.put("private_key_file", file.toString());
    }
    output.done(
        "Tokens with kid " + kid + " and aud " + change.issuer().clusterId() + " count now.", json);
    if (file != null) {
      output.note("Their private key is in " + file + ", and nowhere else. Keep it secret.");
    }
    AccessJson.warnOfSilent(output, change.silentNodeIds());
  }
}
