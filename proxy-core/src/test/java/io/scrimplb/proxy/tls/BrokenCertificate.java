package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.scrimplb.proxy.partners.TestAuthority;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** A certificate whose TLS engine cannot be created. */
public final class BrokenCertificate {
    private BrokenCertificate() {}

    /** @param failure thrown when an engine is created */
    public static CertificateTable table(String host, Error failure) throws SSLException {
        var spec = TestAuthority.SHARED.ec(host);
        var context = new DelegatingSslContext(
                SslContextBuilder.forClient().sslProvider(SslProvider.JDK).build()) {
            @Override
            protected void initEngine(SSLEngine engine) {
                throw failure;
            }
        };
        return new CertificateTable(
                List.of(new ServerCertificate(
                        spec, Set.of(host), KeyKind.of(spec.key()), context, () -> context, null)),
                Map.of(),
                Map.of(),
                true);
    }
}
