package io.scrimplb.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.LimitSpec;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HttpsRedirectFilterTest {
    @ParameterizedTest
    @CsvSource({
        "8080, 8443, a.test, https://a.test/x",
        "8080, 8443, a.test:8080, https://a.test:8443/x",
        "8080, 8443, a.test.:8080, https://a.test:8443/x",
        "8080, 8443, [::1], https://[::1]/x",
        "8080, 8443, [::1]:8080, https://[::1]:8443/x",
        "80, 8443, a.test, https://a.test:8443/x",
        "8080, 9443, a.test, https://a.test:9443/x",
    })
    void aClientWhosePort80LeadsTo8080IsSentToPort443(int plainPort, int port, String host, String location) {
        byte[] bytes = ("GET /x HTTP/1.1\r\nHost: " + host + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII);
        RequestHead head = new RequestHead();
        assertThat(head.parse(bytes, bytes.length, LimitSpec.defaults())).isNull();

        byte[] reply = new HttpsRedirectFilter(plainPort, port, true)
                .redirect(head, HttpsRedirectFilter.Kind.PERMANENT)
                .render(false, "1", true, true);

        assertThat(new String(reply, StandardCharsets.US_ASCII)).contains("Location: " + location + "\r\n");
    }
}
