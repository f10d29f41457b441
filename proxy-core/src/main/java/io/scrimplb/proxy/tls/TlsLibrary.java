package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslProvider;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The TLS implementation. */
public enum TlsLibrary {
    /** BoringSSL from netty-tcnative, for Linux on x86-64 and aarch64 with glibc. */
    OPENSSL("OpenSSL (BoringSSL)", SslProvider.OPENSSL_REFCNT),
    /** The JDK's implementation, which is always available. */
    JDK("the JDK", SslProvider.JDK);

    private static final Logger log = LoggerFactory.getLogger(TlsLibrary.class);

    private final String text;
    private final SslProvider provider;

    TlsLibrary(String text, SslProvider provider) {
        this.text = text;
        this.provider = provider;
    }

    /**
     * Chooses the first TLS library that works on this machine, and logs the choice. This may load native code, so call
     * it only once TLS is needed.
     *
     * @param inOrder the libraries in order of preference, ending with {@link #JDK}
     */
    public static TlsLibrary choose(List<TlsLibrary> inOrder) {
        TlsLibrary first = inOrder.get(0);
        if (first == JDK || OpenSsl.isAvailable()) {
            log.info("using {} for TLS", first);
            return first;
        }
        log.warn(
                "{} cannot be used: {}; using {} for TLS", first, SocketApi.reason(OpenSsl.unavailabilityCause()), JDK);
        return JDK;
    }

    /** Returns whether the bundled BoringSSL supports this operating system and processor architecture. */
    public static boolean isBuiltForHere() {
        String system = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
        String machine = System.getProperty("os.arch", "").toLowerCase(Locale.ROOT);
        return system.equals("linux") && List.of("amd64", "x86_64", "aarch64").contains(machine);
    }

    SslProvider provider() {
        return provider;
    }

    @Override
    public String toString() {
        return text;
    }
}
