package io.tideline.tools.im;

import io.tideline.client.TidelineClient;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IssuerKeyFlags;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tideline im}: a chat in the terminal. */
@Command(
    name = "im",
    description = {
      "Chat in the terminal: users, groups, edits, reactions, unread counts, search.",
      "",
      "Start one in each of two terminals, as two users, and talk. It keeps all it needs in the"
          + " stores im_conversations, im_inboxes and im_memberships, which it makes if"
          + " they are absent. Type /help for the commands.",
      "",
      "With --issuer-key it plays two parts on a secured cluster: the application server writes and"
          + " searches with your account, and the device reads with a token of the user."
          + " The account needs owner:im_* to make the stores, and only editor:im_* once they exist.",
    },
    footer = {
      "",
      "Examples:",
      "  tideline im --user alice --to bob",
      "  tideline im --user bob",
      "  tideline im --user alice --group team --state alice-phone.state",
      "  tideline account create chat 'owner:im_*' --service",
      "  tideline token create chat --out chat.token",
      "  tideline issuer create app --preset im --allow receipts,all,fields=text+reply_to",
      "  tideline im --user alice --token-file chat.token --issuer-key app.1.pem",
      "  tideline im serve",
    })
public final class ImCommand implements Callable<Integer> {
  /**
   * Room for a million conversations. Of a larger file, the part that is read fails its checksum.
   */
  private static final int STATE_BYTES_MAX = 64 << 20;

  private final ToolContext context;

  @Spec private CommandSpec spec;
  @Mixin private ConnectionOptions connection;

  @Option(
      names = {"-u", "--user"},
      paramLabel = "NAME",
      description = "Your name, up to 128 bytes. There is no password.")
  private @Nullable String user;

  @Option(names = "--to", paramLabel = "USER", description = "Open the conversation with them.")
  private @Nullable String to;

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "Open this group; it is created if absent, else you join it.")
  private @Nullable String group;

  @Option(
      names = "--state",
      paramLabel = "FILE",
      description =
          "File for the reading position of this device, used at the next start. Without it, only"
              + " new messages are shown.")
  private @Nullable Path stateFile;

  @Mixin private IssuerKeyFlags issuerKey;

  public ImCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    // Not 'required', or 'im serve' would need it too.
    if (user == null) {
      throw new ParameterException(spec.commandLine(), "Missing required option: '--user=NAME'");
    }
    try (TidelineClient client = connection.connect()) {
      Im im = new Im(client);
      im.createStores();
      Optional<UserTokenSigner> signer = issuerKey.signerIfGiven(context, connection, client);
      ImReader reader =
          new ImReader(
              signer.isEmpty()
                  ? client
                  : client.withToken(signer.get().renewing(user, issuerKey.ttl())),
              user);
      ImTerminal terminal =
          new ImTerminal(context, im, reader, state(reader), Optional.ofNullable(stateFile));
      if (to != null) {
        terminal.open(im.single(user, to));
      }
      if (group != null) {
        terminal.openGroup(group);
      }
      terminal.run();
      return ExitCode.OK;
    } catch (IllegalArgumentException wrongName) {
      throw new ToolException(
          ExitCode.USAGE, String.valueOf(wrongName.getMessage()), "Give another one.", wrongName);
    }
  }

  private ImDeviceState state(ImReader reader) throws IOException {
    if (stateFile == null || !Files.exists(stateFile)) {
      return reader.stateNow();
    }
    try (InputStream in = Files.newInputStream(stateFile)) {
      return ImDeviceState.fromBytes(in.readNBytes(STATE_BYTES_MAX));
    } catch (IllegalArgumentException wrong) {
      throw new ToolException(
          ExitCode.DATA,
          stateFile + " is not the state of a device: " + wrong.getMessage(),
          "Give --state a file that 'tideline im' has written, or a new name.",
          wrong);
    }
  }
}
