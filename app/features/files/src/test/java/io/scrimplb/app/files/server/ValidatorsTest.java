package io.scrimplb.app.files.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.HttpHeader;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ValidatorsTest {
    private static final Instant TIME = Instant.parse("2024-01-01T00:00:00Z");

    @Test
    void theTagDependsOnTheTimeTheSizeAndTheEncoding() {
        assertThat(List.of(
                        Validators.of(TIME, 1, Optional.empty()),
                        Validators.of(TIME.plusNanos(1), 1, Optional.empty()),
                        Validators.of(TIME, 2, Optional.empty()),
                        Validators.of(TIME, 1, Optional.of("gzip"))))
                .map(Validators::etag)
                .doesNotHaveDuplicates();
    }

    @Test
    void aFileWithAPlaceholderTimeHasNoValidators() {
        Validators validators = Validators.of(Instant.EPOCH, 1, Optional.empty());
        List<HttpHeader> headers = new ArrayList<>();
        validators.addTo(headers);

        assertThat(headers).isEmpty();
        assertThat(validators.isUnchanged(request("If-Modified-Since", "Thu, 01 Jan 1970 00:00:00 GMT")))
                .isFalse();
    }

    @Test
    void aLongValueThatIsNoDateMatchesNothing() {
        Validators validators = Validators.of(TIME, 1, Optional.empty());
        String foreignTag = '"' + "0123456789abcdef".repeat(4) + '"';

        assertThat(validators.allowsRange(request("If-Range", foreignTag))).isFalse();
        assertThat(validators.isUnchanged(request("If-Modified-Since", foreignTag)))
                .isFalse();
        assertThat(validators.failsPrecondition(request("If-Unmodified-Since", foreignTag)))
                .isFalse();
    }

    private static RequestInfo request(String header, String value) {
        return new RequestInfo(
                "GET",
                "site.test",
                "/",
                "/",
                List.of(new HttpHeader(header, value)),
                InetAddress.getLoopbackAddress(),
                false);
    }
}
