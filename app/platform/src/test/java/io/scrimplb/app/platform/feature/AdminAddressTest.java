package io.scrimplb.app.platform.feature;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdminAddressTest {
    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, 203.0.113.7, false",
        "10.0.0.1, 203.0.113.7, false",
        "203.0.113.7, 203.0.113.7, true",
        "0.0.0.0, 10.0.0.1, false",
        "0.0.0.0, 203.0.113.7, true",
        "::, fd00::1, false",
        "::, 2001:db8::1, true",
    })
    void anAddressIsPublicIfTheInternetReachesIt(String bound, String own, boolean isPublic) throws Exception {
        assertThat(AdminAddress.isPublic(InetAddress.getByName(bound), List.of(InetAddress.getByName(own))))
                .isEqualTo(isPublic);
    }
}
