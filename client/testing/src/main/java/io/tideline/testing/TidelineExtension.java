package io.tideline.testing;

import io.tideline.client.TidelineClient;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives tests of JUnit 5 or 6 a {@link TidelineNode}: in a static field or {@code @ExtendWith} on a
 * class one for all its tests, in an instance field an empty one for each. It starts at its first
 * use. Parameters of type {@link TidelineClient} get its client.
 *
 * <pre>{@code
 * @RegisterExtension static final TidelineExtension tideline = new TidelineExtension();
 *
 * @Test
 * void thereIsNoStoreYet() {
 *   assertEquals(List.of(), tideline.client().stores().list());
 * }
 * }</pre>
 *
 * <p>Thread-safe.
 */
public final class TidelineExtension
    implements BeforeAllCallback, AfterAllCallback, AfterEachCallback, ParameterResolver {

  private static final TidelineExtension SHARED = new TidelineExtension();

  private final List<String> settings;

  // Guarded by this.
  private @Nullable TidelineNode node;

  /** Test classes that have begun and not ended: one, and those nested in it. */
  private int classes;

  /** With the default settings. */
  public TidelineExtension() {
    this(List.of());
  }

  private TidelineExtension(List<String> settings) {
    this.settings = settings;
  }

  /** As {@link TidelineNode#start}. */
  public static TidelineExtension withSettings(String... settings) {
    return new TidelineExtension(List.of(settings));
  }

  /**
   * One node for all tests of this process, with the default settings. For Spring, which keeps a
   * context, and with it a client, for later test classes.
   */
  public static TidelineExtension shared() {
    return SHARED;
  }

  /** As {@link TidelineNode#endpoint}. */
  public String endpoint() {
    return node().endpoint();
  }

  /** As {@link TidelineNode#client}. */
  public TidelineClient client() {
    return node().client();
  }

  private synchronized TidelineNode node() {
    if (node == null) {
      node = TidelineNode.start(settings.toArray(String[]::new));
      if (equals(SHARED)) {
        Runtime.getRuntime().addShutdownHook(new Thread(node::close, "tideline-test-node"));
      }
    }
    return node;
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    classes++;
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) {
    classes = Math.max(0, classes - 1);
    endUnlessShared();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    endUnlessShared();
  }

  private synchronized void endUnlessShared() {
    TidelineNode running = node;
    if (classes == 0 && running != null && !equals(SHARED)) {
      node = null;
      running.close();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TidelineClient.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return client();
  }
}
