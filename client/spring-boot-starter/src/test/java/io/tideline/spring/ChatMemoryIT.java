package io.tideline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.IdentifierType;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TimelineKey;
import io.tideline.testing.TidelineExtension;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.MessageType;
import org.springframework.ai.chat.messages.SystemMessage;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.prompt.ChatOptions;
import org.springframework.ai.chat.prompt.Prompt;
import org.springframework.ai.content.Media;
import org.springframework.ai.model.tool.ToolCallingChatOptions;
import org.springframework.ai.tool.annotation.Tool;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.MimeType;
import org.springframework.util.MimeTypeUtils;

/** The chat memory on a real node, beside Spring AI's own. */
@Tag("long")
@SuppressWarnings("removal")
final class ChatMemoryIT {

  private static final long SEED = Long.getLong("seed", 1);

  @RegisterExtension static final TidelineExtension TIDELINE = TidelineExtension.shared();

  private final Random random = new Random(SEED);

  @Test
  void seededCallsGiveTheWindowsOfSpringAi() {
    for (int size : List.of(5, 8, 20)) {
      ChatMemory ours = memory("seeded", size);
      ChatMemory theirs = MessageWindowChatMemory.builder().maxMessages(size).build();
      for (int step = 0; step < 100; step++) {
        String id = size + "," + random.nextInt(3);
        if (random.nextInt(20) == 0) {
          ours.clear(id);
          theirs.clear(id);
        }
        List<Message> turn = turn();
        int cut = random.nextInt(turn.size() + 1);
        for (List<Message> some : List.of(turn.subList(0, cut), turn.subList(cut, turn.size()))) {
          ours.add(id, some);
          theirs.add(id, some);
          // Spring AI leaves a system message where it was added; its advisor moves it.
          List<Message> expected = new ArrayList<>(theirs.get(id));
          expected.sort(Comparator.comparing(message -> !(message instanceof SystemMessage)));
          assertThat(ours.get(id))
              .as("seed %d, size %d, step %d", SEED, size, step)
              .usingRecursiveComparison()
              .withEqualsForType(MimeType::equals, MimeType.class)
              .isEqualTo(expected);
        }
      }
    }
  }

  @Test
  void chatClientSendsTheSamePromptsAsWithSpringAisMemory() {
    try (ConfigurableApplicationContext context =
        SpringApplication.run(
            Application.class,
            "--tideline.addresses=" + TIDELINE.endpoint(),
            "--tideline.chat-memory.store=loop",
            "--tideline.chat-memory.max-messages=6")) {
      List<List<Message>> prompts = converse(context.getBean(ChatMemory.class));

      assertThat(prompts)
          .hasSize(12)
          .isEqualTo(converse(MessageWindowChatMemory.builder().maxMessages(6).build()));
      assertThat(prompts.get(2))
          .extracting(Message::getText)
          .contains("city 0", "\"rain in city 0\"", "city 1");
      assertThat(memory("loop", 100).get("trip"))
          .extracting(Message::getText)
          .contains("city 0", "city 5");
    }
  }

  @Test
  void thinkingModelsGetTheSameRequestsAsWithSpringAisMemory() throws IOException {
    for (ThinkingModels model : ThinkingModels.values()) {
      assertThat(model.converse(insideTheToolLoop(memory("thinking", 20))))
          .isEqualTo(model.converse(insideTheToolLoop(MessageWindowChatMemory.builder().build())));
    }
  }

  private static MessageChatMemoryAdvisor insideTheToolLoop(ChatMemory memory) {
    return MessageChatMemoryAdvisor.builder(memory)
        .order(ThinkingModels.INSIDE_THE_TOOL_LOOP)
        .build();
  }

  @Test
  void largeMessagesComeBackWholeAndAMissingPieceIsAnError() {
    ChatMemory memory = memory("large", 100);
    List<Message> messages = new ArrayList<>(List.of(new UserMessage("é".repeat(6_000_000))));
    messages.addAll(Collections.nCopies(12, new AssistantMessage("a".repeat(400_000))));
    memory.add("one", messages);
    assertThat(memory.get("one").equals(messages)).isTrue();

    TimelineKey pieces = TimelineKey.of("large", "one", "pieces");
    TIDELINE.client().delete(pieces, 1);
    assertThatThrownBy(() -> memory.get("one")).hasMessageContainingAll("piece 1 ", "missing");
    memory.clear("one");
    assertThat(memory.get("one")).isEmpty();
    assertThat(TIDELINE.client().scan(ScanSpec.of(pieces))).isEmpty();
  }

  @Test
  void eachMethodOfTheInterfaceIsImplementedOrNamed() {
    assertThat(Interfaces.inherited(ChatMemory.class, TidelineChatMemory.class))
        .containsExactly("add(String, Message)");
  }

  @Test
  void emojiAtEachSizeLimitComeBackAsFromSpringAisMemory() {
    List<ChatMemory> pair = List.of(memory("emoji", 20), MessageWindowChatMemory.builder().build());
    for (int limit : List.of(Pieces.PIECE_BYTES_MAX, 1 << 20)) {
      for (int shift = 0; shift < 4; shift++) {
        Message message = new UserMessage("a".repeat(shift) + "😀".repeat(limit / 4 - 15 * shift));
        pair.forEach(memory -> memory.add("one", message));
      }
    }
    assertThat(pair.get(0).get("one").equals(pair.get(1).get("one"))).isTrue();
  }

  @Test
  void metadataKeepsItsTypesButStoredDataChoosesNoOtherClass() {
    Map<String, Object> metadata =
        Map.of("a", List.of(Map.of("b", new byte[] {1}), 7L), "role", MessageType.TOOL, "n", 7);
    memory("types", 5).add("one", UserMessage.builder().text("").metadata(metadata).build());
    TIDELINE
        .client()
        .append(
            TimelineKey.of("types", "one", "messages"),
            io.tideline.client.Message.of(
                "json",
                """
                [{"role":"assistant","metadata":{"thoughtSignatures":["AQ=="]},"media":[],"calls":[],"results":[]},
                 {"role":"assistant","metadata":{"a":"b"},"types":{"a":"java.io.File"},"media":[],"calls":[],"results":[]}]
                """));

    List<Message> read = memory("types", 5).get("one");
    metadata.forEach(
        (key, value) ->
            assertThat(read.get(0).getMetadata().get(key))
                .usingRecursiveComparison()
                .isEqualTo(value));
    assertThat((List<?>) read.get(1).getMetadata().get("thoughtSignatures"))
        .singleElement()
        .isEqualTo(new byte[] {1});
    assertThat(read.get(2).getMetadata()).containsEntry("a", "b");
  }

  @Test
  void noWindowBeginsWithAToolResult() {
    ChatMemory memory = memory("tools", 2);
    memory.clear("one");
    memory.add("one", result("a"));
    assertThat(memory.get("one")).isEmpty();
    memory.add(
        "one",
        List.of(new UserMessage("go"), call("b"), result("b"), new AssistantMessage("done")));
    assertThat(memory.get("one")).hasSize(4).first().isInstanceOf(UserMessage.class);
  }

  @Test
  void theLastTurnIsWholeEvenIfItExceedsTheWindow() {
    ChatMemory memory = memory("long-turn", 20);
    memory.add("one", List.of(new UserMessage("earlier"), new AssistantMessage("yes")));
    List<Message> turn =
        new ArrayList<>(List.of(new SystemMessage("brief"), new UserMessage("go")));
    IntStream.range(0, 30).forEach(i -> turn.addAll(List.of(call("c" + i), result("c" + i))));
    memory.add("one", turn);
    assertThat(memory.get("one")).isEqualTo(turn);

    memory.add("one", new UserMessage("next"));
    assertThat(memory.get("one")).extracting(Message::getText).containsExactly("brief", "next");

    memory.add("monologue", Collections.nCopies(30, new AssistantMessage("and")));
    assertThat(memory.get("monologue")).hasSize(20);
  }

  @Test
  void concurrentTurnsAreAllKeptAndStayTogether() {
    ChatMemory memory = memory("concurrent", 100);
    IntStream.range(0, 40)
        .parallel()
        .forEach(
            i -> memory.add("one", List.of(new UserMessage("" + i), new AssistantMessage("" + i))));

    List<String> texts = memory.get("one").stream().map(Message::getText).toList();
    assertThat(texts).hasSize(80);
    for (int i = 0; i < texts.size(); i += 2) {
      assertThat(texts.get(i + 1)).isEqualTo(texts.get(i));
    }
  }

  @Test
  void storeThatForgetsIsRefused() {
    TIDELINE
        .client()
        .stores()
        .create(
            StoreSpec.builder("forgets")
                .identifierField("a", IdentifierType.STRING)
                .identifierField("b", IdentifierType.STRING)
                .ttl(Duration.ofDays(1))
                .build());
    assertThatThrownBy(() -> memory("forgets", 20).get("one")).hasMessageContaining("TTL");
  }

  private static ChatMemory memory(String store, int size) {
    return new TidelineChatMemory(TIDELINE.client(), store, size);
  }

  private List<Message> turn() {
    String text = "\"ü😀\n" + random.nextLong();
    List<Message> turn = new ArrayList<>();
    if (random.nextInt(6) == 0) {
      turn.add(new SystemMessage(text));
    }
    byte[] photo = new byte[8];
    random.nextBytes(photo);
    List<Media> media =
        List.of(
            Media.builder().mimeType(MimeTypeUtils.IMAGE_PNG).id("photo").data(photo).build(),
            new Media(MimeTypeUtils.IMAGE_GIF, URI.create("https://example.org/a.gif")));
    turn.add(
        UserMessage.builder()
            .text(text)
            .media(media.subList(0, random.nextInt(3)))
            .metadata(Map.of("tags", List.of("a", random.nextInt())))
            .build());
    if (random.nextBoolean()) {
      turn.addAll(List.of(call(text), result(text)));
    }
    turn.add(new AssistantMessage(text));
    return turn;
  }

  private static AssistantMessage call(String city) {
    return AssistantMessage.builder()
        .toolCalls(
            List.of(
                new AssistantMessage.ToolCall(
                    city, "function", "weather", "{\"city\":\"" + city + "\"}")))
        .build();
  }

  private static Message result(String id) {
    return ToolResponseMessage.builder()
        .responses(List.of(new ToolResponseMessage.ToolResponse(id, "weather", "rain")))
        .build();
  }

  /** Returns what the model was sent. */
  private static List<List<Message>> converse(ChatMemory memory) {
    ScriptedModel model = new ScriptedModel();
    ChatClient chat =
        ChatClient.builder(model)
            .defaultSystem("Be brief.")
            .defaultTools(new Weather())
            .defaultAdvisors(MessageChatMemoryAdvisor.builder(memory).build())
            .build();
    for (int i = 0; i < 6; i++) {
      assertThat(
              chat.prompt()
                  .user("city " + i)
                  .advisors(advisor -> advisor.param(ChatMemory.CONVERSATION_ID, "trip"))
                  .call()
                  .content())
          .contains("rain in city " + i);
    }
    return model.prompts;
  }

  /** Calls the tool for each question, and answers with its result. */
  private static final class ScriptedModel implements ChatModel {
    private final List<List<Message>> prompts = new ArrayList<>();

    @Override
    public ChatOptions getOptions() {
      return ToolCallingChatOptions.builder().build();
    }

    @Override
    public ChatResponse call(Prompt prompt) {
      prompts.add(List.copyOf(prompt.getInstructions()));
      Message last = prompt.getLastUserOrToolResponseMessage();
      AssistantMessage answer =
          last.getMessageType() == MessageType.USER
              ? ChatMemoryIT.call(last.getText())
              : new AssistantMessage(
                  ((ToolResponseMessage) last).getResponses().get(0).responseData());
      return new ChatResponse(List.of(new Generation(answer)));
    }
  }

  static final class Weather {
    @Tool(description = "The weather in a city")
    String weather(String city) {
      return "rain in " + city;
    }
  }

  @EnableAutoConfiguration
  static class Application {}
}
