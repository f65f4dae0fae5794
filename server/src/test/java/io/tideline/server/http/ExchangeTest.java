package io.tideline.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.server.clock.MonotonicClock;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a caller can make one exchange cost; each test would outlast its time if that were much. */
@Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ExchangeTest {

  private long nanos;
  private boolean takes = true;

  private final Response response =
      new Response.Wrapper(null, null) {
        @Override
        public void write(boolean last, ByteBuffer bytes, Callback taken) {
          if (takes) {
            taken.succeeded();
          }
        }
      };

  private Exchange exchange(Request request) {
    MonotonicClock clock = MonotonicClock.ofNanos(() -> nanos);
    return new Exchange(request, response, Callback.NOOP, null, new Untaken(1), clock);
  }

  @Test
  void aReplyMustBeTakenWholeWithinItsTime() throws IOException {
    Exchange exchange = exchange(null);
    exchange.out().write(new byte[100_000]);
    nanos += TimeUnit.MILLISECONDS.toNanos(HttpPort.IDLE_MILLIS);
    takes = false;

    assertThatThrownBy(exchange::finish).hasMessage("the caller takes too little");
  }

  /** Far more than a request may have, so that time which grows with their square shows. */
  @Test
  void aTypeOfContentWithManyBlanksCostsNoMoreThanAnother() {
    Api.Method append = new Api.Method(null, Contract.method("Append"));
    String blanks = " ".repeat(300_000);

    assertThat(Api.dialect(append, typed("application/json" + blanks + "x"))).isNull();
    assertThat(Api.dialect(append, typed("application/json" + blanks + "; a=b"))).isNotNull();
  }

  private Exchange typed(String contentType) {
    HttpFields headers = HttpFields.build().put("Content-Type", contentType);
    return exchange(
        (Request)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Request.class}, (_, _, _) -> headers));
  }
}
