package io.scrimplb.proxy.tls;

import static io.scrimplb.proxy.tls.OnDemandCertificates.MAX_CACHED;
import static io.scrimplb.proxy.tls.OnDemandCertificates.MAX_ISSUED;
import static io.scrimplb.proxy.tls.OnDemandCertificates.MAX_ISSUED_PER_CLIENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class OnDemandCertificatesTest {
    private static final CertificateSpec SPEC = TestAuthority.SHARED.ec("any.lan");

    private long nowNanos;
    private final OnDemandCertificates certificates = new OnDemandCertificates(
            host -> SPEC,
            new TlsContextFactory(List.of(TlsLibrary.values())).forClients(),
            TlsContextFactory.clientProtocols(true),
            () -> nowNanos);

    @AfterEach
    void release() {
        certificates.release();
    }

    private boolean isServed(String host, long client) {
        var issued = certificates.issue(host, client, false);
        if (issued != null) {
            issued.join();
        }
        SslHandler handler = certificates.newHandler(host, ByteBufAllocator.DEFAULT, false);
        if (handler != null) {
            ReferenceCountUtil.release(handler.engine());
        }
        return handler != null;
    }

    @Test
    void aClientThatInventsNamesUsesUpOnlyItsOwnShare() {
        for (int i = 0; i < MAX_ISSUED; i++) {
            assertThat(isServed(i + ".lan", 1)).isEqualTo(i < MAX_ISSUED_PER_CLIENT);
        }
        assertThat(isServed("0.lan", 1)).isTrue();
        assertThat(isServed("other.lan", 2)).isTrue();

        nowNanos += TimeUnit.SECONDS.toNanos(10) - 1;
        assertThat(isServed("later.lan", 1)).isFalse();
        nowNanos++;
        assertThat(isServed("later.lan", 1)).isTrue();
    }

    @Test
    void aQuicClientUsesUpOnlyItsOwnShareForQuic() {
        for (int i = 0; i <= MAX_ISSUED_PER_CLIENT; i++) {
            assertThat(certificates.quicContext(i + ".lan", 1) != null).isEqualTo(i < MAX_ISSUED_PER_CLIENT);
        }
        assertThat(certificates.quicContext("other.lan", 2)).isNotNull();
        assertThat(isServed("tcp.lan", 1)).isTrue();
    }

    @Test
    void forgedQuicAddressesCannotBlockTcp() {
        for (int i = 0; i < MAX_ISSUED; i++) {
            assertThat(certificates.quicContext(i + ".lan", i) != null)
                    .isEqualTo(i < OnDemandCertificates.MAX_ISSUED_FOR_QUIC);
        }
        assertThat(isServed("tcp.lan", 1)).isTrue();

        nowNanos += OnDemandCertificates.PERIOD.toNanos();
        assertThat(certificates.quicContext("later.lan", 1)).isNotNull();
    }

    @Test
    void atTheOverallLimitOnlyRecentlyUsedNamesAreServed() {
        for (int i = 0; i < MAX_ISSUED; i++) {
            assertThat(isServed(i + ".lan", i)).isTrue();
            assertThat(isServed("0.lan", 0)).isTrue();
        }
        for (int i = 1; i < MAX_ISSUED; i++) {
            assertThat(isServed(i + ".lan", i)).isEqualTo(i > MAX_ISSUED - MAX_CACHED);
        }
    }

    @Test
    void aCachedCertificateCanStillRequestAClientCertificate() {
        assertThat(isServed("any.lan", 1)).isTrue();

        var engine = certificates
                .newHandler("any.lan", ByteBufAllocator.DEFAULT, true)
                .engine();
        assertThat(engine.getWantClientAuth()).isTrue();
        ReferenceCountUtil.release(engine);
    }
}
