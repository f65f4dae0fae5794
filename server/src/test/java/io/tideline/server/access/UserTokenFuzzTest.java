package io.tideline.server.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.Seeds;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Mutations of good tokens. {@code -Dfuzz.seconds=N -Dseed=N} makes it a long run. */
final class UserTokenFuzzTest {
  private static final int ROUNDS_MIN = 20_000;

  /** Signatures take a thousand times as long as reading. */
  private static final int ROUNDS_PER_SIGNATURE = 20;

  private static final List<String> PIECES =
      List.of(
          "{",
          "}",
          "[",
          "]",
          "\"",
          ",",
          ":",
          ".",
          "=",
          "\\",
          "\\u0000",
          "\\ud800",
          "null",
          "true",
          "-",
          "e999",
          "1e-999",
          "NaN",
          "/",
          "\0",
          "\u00ff",
          "\u00c0\u0080",
          "[".repeat(1_100),
          "9".repeat(1_100),
          ",\"only\":[1]",
          ",\"nbf\":-1");

  @Test
  void s11NoMutationIsTakenOrThrowsAnythingElse() throws Exception {
    long seed = Seeds.seedOr(11);
    SplittableRandom random = new SplittableRandom(seed);
    TestIssuer app =
        new TestIssuer(
            "app", "1", "cluster", InstantSource.fixed(Instant.ofEpochSecond(1_800_000_000)));
    String good =
        app.sign(app.header(), app.claims("ana", 0, 60, ",'only':['a','b'],'x':{'y':[1.5]}"));
    String key = app.key().getPublicKeyPem();
    UserToken.Signed original = UserToken.read(good);
    assertThat(IssuerKeys.hasSigned(key, original.content(), original.signature())).isTrue();
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("fuzz.seconds", 0));

    long read = 0;
    long round = 0;
    for (; round < ROUNDS_MIN || System.nanoTime() - endNanos < 0; round++) {
      String text = random.nextInt(4) == 0 ? mutate(good, random) : mutateInside(good, random);
      UserToken.Signed signed;
      try {
        signed = UserToken.read(text);
      } catch (UserToken.MalformedException refused) {
        assertThat(refused.getMessage()).doesNotContain("ana", "eyJ");
        continue;
      } catch (RuntimeException e) {
        throw new AssertionError(Seeds.describe(seed) + ": " + text, e);
      }
      assertThat(UserToken.isUser(signed.token().user())).as(text).isTrue();
      assertThat(signed.token().endMillis())
          .as(text)
          .isGreaterThan(signed.token().issueTimeMillis());
      if (read++ % ROUNDS_PER_SIGNATURE == 0 && !text.equals(good)) {
        assertThat(IssuerKeys.hasSigned(key, signed.content(), signed.signature()))
            .as(text)
            .isFalse();
      }
    }
    System.out.printf("%d inputs, %d as far as the signature%n", round, read);
    assertThat(read).as("mutations that got as far as the signature").isGreaterThan(500);
  }

  /** Of what one part encodes, so that the parser of JSON sees it. */
  private static String mutateInside(String token, SplittableRandom random) {
    String[] parts = token.split("\\.", -1);
    int part = random.nextInt(parts.length);
    String decoded = new String(Base64.getUrlDecoder().decode(parts[part]), ISO_8859_1);
    parts[part] = TestIssuer.encode(mutate(decoded, random).getBytes(ISO_8859_1));
    return String.join(".", parts);
  }

  private static String mutate(String text, SplittableRandom random) {
    StringBuilder changed = new StringBuilder(text);
    for (int left = 1 + random.nextInt(3); left > 0 && !changed.isEmpty(); left--) {
      int at = random.nextInt(changed.length());
      int end = Math.min(changed.length(), at + random.nextInt(12));
      switch (random.nextInt(5)) {
        case 0 -> changed.setCharAt(at, (char) (changed.charAt(at) ^ (1 << random.nextInt(8))));
        case 1 -> changed.delete(at, end);
        case 2 -> changed.insert(random.nextInt(changed.length()), changed.substring(at, end));
        case 3 -> changed.replace(at, end, PIECES.get(random.nextInt(PIECES.size())));
        default -> changed.setLength(random.nextBoolean() ? at : changed.length());
      }
    }
    return changed.toString();
  }
}
