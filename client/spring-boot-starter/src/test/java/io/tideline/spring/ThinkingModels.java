package io.tideline.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.genai.Client;
import com.google.genai.types.HttpOptions;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.ai.anthropic.AnthropicChatModel;
import org.springframework.ai.anthropic.AnthropicChatOptions;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.api.Advisor;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.google.genai.GoogleGenAiChatModel;
import org.springframework.ai.google.genai.GoogleGenAiChatOptions;
import org.springframework.core.Ordered;
import tools.jackson.databind.JsonNode;

/** Spring AI's real models, before a server on loopback that thinks, calls a tool and answers. */
enum ThinkingModels {
  CLAUDE(
      """
      {"id":"m","type":"message","role":"assistant","model":"m","stop_reason":"tool_use",
       "usage":{"input_tokens":1,"output_tokens":1},"content":[
       {"type":"thinking","thinking":"hm 😀","signature":"c2lnbmVk"},
       {"type":"redacted_thinking","data":"aGlkZGVu"},
       {"type":"tool_use","id":"call","name":"weather","input":{"city":"Oslo"}}]}
      """,
      """
      {"id":"m","type":"message","role":"assistant","model":"m","stop_reason":"end_turn",
       "usage":{"input_tokens":1,"output_tokens":1},"content":[{"type":"text","text":"rain"}]}
      """),
  GEMINI(
      """
      {"modelVersion":"m","candidates":[{"finishReason":"STOP","content":{"role":"model","parts":[
       {"functionCall":{"id":"call","name":"weather","args":{"city":"Oslo"}},"thoughtSignature":"c2lnbmVk"}]}}]}
      """,
      """
      {"modelVersion":"m","candidates":[{"finishReason":"STOP","content":{"role":"model","parts":[{"text":"rain"}]}}]}
      """);

  /** An advisor of this order runs for each round of the tool loop. */
  static final int INSIDE_THE_TOOL_LOOP = Ordered.HIGHEST_PRECEDENCE + 1_000;

  private final String toolCall;
  private final String answer;

  ThinkingModels(String toolCall, String answer) {
    this.toolCall = toolCall;
    this.answer = answer;
  }

  /** The requests of two turns. The one after the tool call must carry the signature. */
  List<JsonNode> converse(Advisor memory) throws IOException {
    List<JsonNode> requests = new CopyOnWriteArrayList<>();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.add(ChatJson.MAPPER.readTree(exchange.getRequestBody().readAllBytes()));
          byte[] body = (requests.size() == 1 ? toolCall : answer).getBytes(UTF_8);
          exchange.getResponseHeaders().add("Content-Type", "application/json");
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    try {
      ChatClient chat =
          ChatClient.builder(model("http://127.0.0.1:" + server.getAddress().getPort()))
              .defaultTools(new ChatMemoryIT.Weather())
              .defaultAdvisors(memory)
              .build();
      for (String question : List.of("Oslo?", "Sure?")) {
        assertThat(
                chat.prompt()
                    .user(question)
                    .advisors(advisor -> advisor.param("chat_memory_conversation_id", name()))
                    .call()
                    .content())
            .isEqualTo("rain");
      }
    } finally {
      server.stop(0);
    }
    assertThat(requests).hasSize(3);
    assertThat(requests.get(1).toString()).contains("c2lnbmVk");
    return requests;
  }

  private ChatModel model(String url) {
    if (this == CLAUDE) {
      return AnthropicChatModel.builder()
          .options(AnthropicChatOptions.builder().baseUrl(url).apiKey("none").build())
          .build();
    }
    HttpOptions loopback = HttpOptions.builder().baseUrl(url).build();
    return GoogleGenAiChatModel.builder()
        .genAiClient(Client.builder().apiKey("none").httpOptions(loopback).build())
        .options(GoogleGenAiChatOptions.builder().model("m").build())
        .build();
  }
}
