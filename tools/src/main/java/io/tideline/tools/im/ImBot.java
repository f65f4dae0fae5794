package io.tideline.tools.im;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.SendOptions;
import io.tideline.client.TidelineException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A user who answers in their conversations of two, and in groups when a message has "@" and their
 * name. A script stands in for a model, and the answer grows as a model's would.
 *
 * <p>Lifetime: it answers what is sent between its creation and {@link #close}.
 */
final class ImBot implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ImBot.class);

  private static final Duration WORD_PAUSE = Duration.ofMillis(80);
  private static final Duration POLL = Duration.ofSeconds(1);

  private final Messenger chat;
  private final String name;
  private final DeviceTail inbox;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  ImBot(Messenger chat, String name) {
    this.chat = chat;
    this.name = name;
    // The position first, so that nothing is missed while the tail opens.
    this.inbox = chat.tail(name, chat.sync(name, DevicePosition.NOW).position());
    threads.execute(this::listen);
  }

  private void listen() {
    try {
      while (!inbox.isClosed()) {
        for (DeviceEvent event : inbox.next(POLL).map(DevicePage::events).orElse(List.of())) {
          if (event.kind() == DeviceEvent.Kind.MESSAGE) {
            hear(event.conversation(), ImMessage.of(event.entry().orElseThrow()));
          }
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    } catch (TidelineException failure) {
      LOG.error("the bot {} has stopped", name, failure);
    }
  }

  private void hear(String conversation, ImMessage message) {
    boolean isAsked = conversation.startsWith("single:") || message.text().contains("@" + name);
    if (isAsked
        && message.kind() == ImMessage.Kind.TEXT
        && !message.isRecalled()
        && !message.sender().equals(name)) {
      threads.execute(() -> answer(conversation, message));
    }
  }

  private void answer(String conversation, ImMessage question) {
    String script =
        ("Your message has %d words. I am a script and no model, so that is all I know. This answer"
                + " has grown as a signal, which is never stored, and now becomes one ordinary message.")
            .formatted(question.text().strip().split("\\s+", -1).length);
    Stream<String> words = Stream.of(script.split("(?<= )", -1)).map(ImBot::slowly);
    try {
      // With this key, a second server's bot adds no second answer.
      var _ =
          chat.streamAnswer(
              conversation,
              name,
              words::iterator,
              Message.builder().put("reply_to", question.id()).build(),
              SendOptions.defaults().withMessageKey("answer:" + question.id()));
    } catch (TidelineException failure) {
      LOG.warn("the bot {} could not answer: {}", name, failure.getMessage());
    }
  }

  private static String slowly(String word) {
    LockSupport.parkNanos(WORD_PAUSE.toNanos());
    return word;
  }

  @Override
  public void close() {
    inbox.close();
    threads.shutdownNow();
  }
}
