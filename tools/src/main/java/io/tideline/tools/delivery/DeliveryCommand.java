package io.tideline.tools.delivery;

import io.tideline.client.DeliveryReport;
import io.tideline.client.DeliverySpec;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierField;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IdentifierText;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline delivery}. */
@Command(
    name = "delivery",
    description = "Find out why a user does not see a message.",
    footer = {
      "",
      "Checks the message, the membership, the inbox and the cursors, and says what to do. It shows no",
      "content. Without --store it looks in the stores of 'im', of 'import' and of the messenger chat.",
      "A store with delivery names its memberships and inboxes itself.",
      "The exit code is 1 if the verdict's status is unknown.",
      "",
      "Examples:",
      "  tideline delivery bob group:team 42",
      "  tideline delivery 7 lunch --store rooms --memberships joined",
      "  tideline delivery 7 lunch --store rooms --inbox feeds --conversation-fields room --id-field n",
    })
public final class DeliveryCommand implements Callable<Integer> {

  private final ToolContext context;
  @Spec private CommandSpec spec;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Parameters(
      index = "0",
      paramLabel = "USER",
      description = "The user's identifier fields, separated by commas.")
  private String user;

  @Parameters(
      index = "1",
      paramLabel = "CONVERSATION",
      description = "The conversation's identifier fields, separated by commas.")
  private String conversation;

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "ID",
      description = "The message's id in the conversation (default: the newest message).")
  private @Nullable Long id;

  @Option(names = "--store", paramLabel = "STORE", description = "Store of the conversations.")
  private @Nullable String store;

  @Option(
      names = "--memberships",
      paramLabel = "STORE",
      description = "Store of the membership records; - for none.")
  private @Nullable String memberships;

  @Option(
      names = "--inbox",
      paramLabel = "STORE",
      description = "Store of the inboxes; - for none.")
  private @Nullable String inbox;

  @Option(
      names = "--conversation-fields",
      paramLabel = "FIELD",
      split = ",",
      description =
          "Fields by which an inbox entry names its conversation (default: as the fields of its identifier).")
  private @Nullable List<String> conversationFields;

  @Option(
      names = "--id-field",
      paramLabel = "FIELD",
      defaultValue = "conversation_sequence_id",
      description = "Field of an inbox entry with the original's id (default: ${DEFAULT-VALUE}).")
  private String idField;

  @Option(
      names = {"-r", "--reader"},
      paramLabel = "NAME",
      description =
          "Name of the user's cursors; their devices' are NAME/DEVICE (default: the user).")
  private @Nullable String reader;

  public DeliveryCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    try (TidelineClient client = connection.connect()) {
      DeliveryStores stores =
          DeliveryStores.usual(client, store, conversation).with(memberships, inbox);
      DeliveryReport report = client.checkDelivery(question(client, stores));
      ReportPrinter.print(report, stores, outputOptions.output(context));
      return ExitCode.okIf(!report.status().equals("UNKNOWN"));
    }
  }

  private DeliverySpec question(TidelineClient client, DeliveryStores stores) {
    List<IdentifierField> schema = schemaOf(stores.conversations(), client);
    DeliverySpec question =
        DeliverySpec.of(
                new TimelineKey(stores.conversations(), parse(conversation, schema)),
                user(client, stores, schema.size()))
            .withMemberships(stores.memberships())
            .withInbox(
                stores.inboxes(),
                conversationFields == null
                    ? schema.stream().map(IdentifierField::name).toList()
                    : conversationFields,
                idField);
    question = id == null ? question : question.withSequenceId(id);
    return reader == null ? question : question.withReader(reader);
  }

  private Identifier user(
      TidelineClient client, DeliveryStores stores, int conversationFieldCount) {
    if (!stores.inboxes().isEmpty()) {
      return parse(user, schemaOf(stores.inboxes(), client));
    }
    if (!stores.memberships().isEmpty()) {
      List<IdentifierField> schema = schemaOf(stores.memberships(), client);
      // The node explains a store that has no field left for the user.
      return parse(user, schema.subList(0, Math.max(1, schema.size() - conversationFieldCount)));
    }
    if (user.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "USER is empty");
    }
    return Identifier.of(user);
  }

  private static List<IdentifierField> schemaOf(String store, TidelineClient client) {
    return client.stores().describe(store).store().identifierSchema();
  }

  private Identifier parse(String text, List<IdentifierField> schema) {
    try {
      return IdentifierText.parse(text, schema);
    } catch (IllegalArgumentException wrong) {
      throw new ParameterException(spec.commandLine(), wrong.getMessage(), wrong);
    }
  }
}
