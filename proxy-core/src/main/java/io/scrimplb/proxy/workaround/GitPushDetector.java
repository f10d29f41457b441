package io.scrimplb.proxy.workaround;

import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Recognises the first request of a {@code git push} from Debian 12, so that the push can be moved to HTTP/1.1. Over
 * HTTP/2, its libcurl 7.88 sends data twice if the flow-control window is large (see {@link ClientDistance}), and hangs
 * if a small window runs out in the last 2 KiB. No window size avoids both bugs. After the error HTTP_1_1_REQUIRED (RFC
 * 9113, 7), libcurl repeats the request over HTTP/1.1, and sends the push on that connection too.
 *
 * <p>Remove this class when the long-term support of Debian 12 has ended, or when Debian 12 has a libcurl without these bugs.
 */
public final class GitPushDetector {
    /** Exactly Debian's. It does not tell the version of libcurl, and not every one is known to fall back. */
    private static final String AGENT = "git/2.39.5";

    private static final String FIRST_TARGET = "/info/refs?service=git-receive-pack";

    private GitPushDetector() {}

    /**
     * Returns whether a request has to be repeated by HTTP/1.1. That is never so if it comes through a proxy, which does not have the bug
     * and may not know that error. Thread-safe.
     *
     * @param fields returns the value of the request's field with a lower-case name, or an empty string if there is none
     */
    public static boolean needsHttp1(UnaryOperator<String> fields) {
        return fields.apply("user-agent").equals(AGENT)
                && fields.apply(":path").endsWith(FIRST_TARGET)
                && Stream.of("x-forwarded-for", "x-forwarded-proto", "x-real-ip", "forwarded", "via")
                        .allMatch(name -> fields.apply(name).isEmpty());
    }
}
