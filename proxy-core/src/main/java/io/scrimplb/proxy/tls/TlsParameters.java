package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.util.List;
import java.util.stream.Stream;

/**
 * The fixed protocol versions, cipher suites and key exchange groups of every TLS connection. Towards clients, they follow
 * Mozilla's "intermediate" configuration, version 5.7, but omit finite-field Diffie-Hellman. All those suites provide
 * authenticated encryption and forward secrecy. Endpoints are also offered older ones.
 */
final class TlsParameters {
    private static final String[] VERSIONS = {"TLSv1.3", "TLSv1.2"};

    /**
     * The enabled cipher suites. With TLS 1.2, the server prefers them in this order. AES-128 comes first because it is
     * strong enough and faster than AES-256. ChaCha20 is for clients without AES hardware.
     */
    private static final List<String> CIPHER_SUITES = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    /** Further suites that both nginx and Caddy offer to endpoints. Printers, routers and the like may have no others. */
    private static final List<String> OLD_SUITES = List.of(
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
            "TLS_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_RSA_WITH_AES_128_CBC_SHA",
            "TLS_RSA_WITH_AES_256_CBC_SHA");

    /** TLS 1.2 suites for certificates with an elliptic curve (RFC 5289, 3.2; RFC 7905, 2). */
    static final List<Integer> ECDSA_SUITES = List.of(0xc02b, 0xc02c, 0xcca9);

    /** TLS 1.2 suites for RSA certificates. */
    static final List<Integer> RSA_SUITES = List.of(0xc02f, 0xc030, 0xcca8);

    /**
     * The key exchange groups for OpenSSL. The first group is post-quantum (draft-ietf-tls-ecdhe-mlkem). The JDK's TLS
     * engine does not use this list.
     */
    static final String[] GROUPS = {"X25519MLKEM768", "x25519", "secp256r1", "secp384r1"};

    private TlsParameters() {}

    /**
     * Configures a context builder with the proxy's TLS versions, cipher suites and key exchange groups.
     *
     * @param protocols the application protocols (ALPN), in order of preference
     */
    static SslContextBuilder apply(SslContextBuilder context, TlsLibrary engine, List<String> protocols) {
        context.protocols(VERSIONS)
                .ciphers(CIPHER_SUITES, SupportedCipherSuiteFilter.INSTANCE)
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        Protocol.ALPN,
                        SelectorFailureBehavior.NO_ADVERTISE,
                        SelectedListenerFailureBehavior.ACCEPT,
                        protocols));
        if (engine == TlsLibrary.OPENSSL) {
            context.option(OpenSslContextOption.GROUPS, GROUPS);
            // Disable delegated handshake tasks. They would run on the same thread anyway, and only add overhead.
            context.option(OpenSslContextOption.USE_TASKS, false);
        }
        return context;
    }

    /** Like {@link #apply}, but also offers what old endpoints need, with the lowest preference. */
    static SslContextBuilder applyForEndpoints(SslContextBuilder context, TlsLibrary engine, List<String> protocols) {
        List<String> suites =
                Stream.concat(CIPHER_SUITES.stream(), OLD_SUITES.stream()).toList();
        apply(context, engine, protocols).ciphers(suites, SupportedCipherSuiteFilter.INSTANCE);
        if (engine == TlsLibrary.OPENSSL) {
            String[] groups =
                    Stream.concat(Stream.of(GROUPS), Stream.of("secp521r1")).toArray(String[]::new);
            context.option(OpenSslContextOption.GROUPS, groups);
        }
        return context;
    }
}
