package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.tls.CertificateTable;
import org.jspecify.annotations.Nullable;

/**
 * Answers the HTTP-01 challenges (RFC 8555, 8.3) with which a CA verifies control of a domain. Requests with an unknown
 * token are forwarded, since an application may obtain its own certificates.
 */
public final class AcmeChallengeFilter implements RequestFilter {
    /** The path prefix under which the CA requests challenges. */
    public static final String PATH = "/.well-known/acme-challenge";

    private final CertificateTable certificates;

    public AcmeChallengeFilter(CertificateTable certificates) {
        this.certificates = certificates;
    }

    @Override
    public String name() {
        return "acme-challenge";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        RequestHead head = request.head();
        if (!head.methodIs("GET") && !head.methodIs("HEAD")) {
            return null;
        }
        int tokenStart = head.pathStart + PATH.length() + 1;
        // There is no need to decode or normalize the path, because a CA requests the challenge URL exactly as
        // specified.
        if (tokenStart >= head.pathEnd || !head.text(head.pathStart, tokenStart).equals(PATH + '/')) {
            return null;
        }
        String content = certificates.challengeContent(head.text(tokenStart, head.pathEnd));
        return content == null ? null : LocalReply.of(200, "application/octet-stream", content);
    }
}
