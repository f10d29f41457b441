package io.scrimplb.proxy.workaround;

import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Recognises the first request of a {@code git push} from Debian 12, so that the proxy can answer with
 * HTTP_1_1_REQUIRED (RFC 9113, 7). Git then performs the whole push over HTTP/1.1.
 *
 * <p>This avoids two HTTP/2 bugs in Debian 12's libcurl 7.88. With a large flow-control window, it may send data twice
 * (see {@link ClientDistance}). With a small one, it hangs if the window runs out in the last 2 KiB.
 *
 * <p>Remove this class when the long-term support of Debian 12 has ended, or when Debian 12 has a libcurl without these
 * bugs.
 */
public final class GitPushDetector {
    /**
     * The user agent of Git on Debian 12. When we refuse HTTP/2, this version is known to retry over HTTP/1.1. Other
     * versions might just fail, so the match must be exact.
     */
    private static final String AGENT = "git/2.39.5";

    private static final String FIRST_TARGET = "/info/refs?service=git-receive-pack";

    private GitPushDetector() {}

    /**
     * Returns whether a request starts a {@code git push} from Debian 12, whose libcurl has HTTP/2 bugs. The caller
     * should reject such a request with the error HTTP_1_1_REQUIRED, which makes Git retry over HTTP/1.1. Thread-safe.
     *
     * <p>Returns false if the request came through another proxy. Our HTTP/2 peer is then that proxy rather than
     * libcurl, and it may not understand the error.
     *
     * @param fields looks up a request header by its lower-case name, and returns an empty string if it is absent
     */
    public static boolean needsHttp1(UnaryOperator<String> fields) {
        return fields.apply("user-agent").equals(AGENT)
                && fields.apply(":path").endsWith(FIRST_TARGET)
                && Stream.of("x-forwarded-for", "x-forwarded-proto", "x-real-ip", "forwarded", "via")
                        .allMatch(name -> fields.apply(name).isEmpty());
    }
}
