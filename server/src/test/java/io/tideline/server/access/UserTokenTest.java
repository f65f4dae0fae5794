package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The forms of a token that a lenient JWT library would take. */
final class UserTokenTest {
  private final TestIssuer app =
      new TestIssuer("app", "1", "cluster", InstantSource.fixed(Instant.ofEpochSecond(1_000)));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          [['sub','a'],['aud','c'],['iat',1],['exp',2]]            | one JSON object
          null                                                     | one JSON object
          {'sub':null,'sub':'a','aud':'c','iat':1,'exp':2}         | each name once
          {'sub':'a','aud':'c','iat':1,'exp':2,'x':{'y':1,'y':2}}  | each name once
          {'sub':7,'aud':'c','iat':1,'exp':2}                      | its sub
          {'sub':'a','aud':['c',null],'iat':1,'exp':2}             | its aud
          {'sub':'a','aud':'c','iat':'1','exp':2}                  | its iat
          {'sub':'a','aud':'c','iat':1,'exp':2,'nbf':null}         | its nbf
          {'sub':'a','aud':'c','iat':1,'exp':2,'only':null}        | its only
          """)
  void claimsOfAnotherFormAreRefused(String claims, String why) {
    assertThatThrownBy(() -> UserToken.read(app.sign(app.header(), claims)))
        .isInstanceOf(UserToken.MalformedException.class)
        .hasMessageContaining(why);
  }

  @Test
  void timesKeepTheirMilliseconds() throws Exception {
    String claims = "{'sub':'a','aud':'c','iat':1.25,'exp':2}";

    UserToken token = UserToken.read(app.sign(app.header(), claims)).token();

    assertThat(token.issueTimeMillis()).isEqualTo(1_250);
    assertThat(token.endMillis()).isEqualTo(2_000);
  }
}
