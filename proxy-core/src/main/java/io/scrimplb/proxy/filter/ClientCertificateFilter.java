package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.tls.ClientCertificate;
import io.scrimplb.proxy.tls.ClientTrust;
import org.jspecify.annotations.Nullable;

/**
 * Implements a {@link ClientCertificateSpec}. The connection's certificate is checked on every request, so the check
 * cannot be bypassed with a connection or TLS session established for another host.
 */
final class ClientCertificateFilter implements RequestFilter {
    private static final LocalReply CLEAR_TEXT = refusal("this application requires https and a client certificate");
    private static final LocalReply MISSING = refusal(
            "this application requires a client certificate - its key must be RSA, P-256 or P-384, not Ed25519 or P-521");
    private static final LocalReply EXPIRED = refusal("the client certificate has expired, or is not valid yet");
    private static final LocalReply UNTRUSTED = refusal("this application does not accept the client certificate");
    private static final LocalReply BELOW_PARENT = new LocalReply(
            503,
            ErrorCause.BAD_FILTER,
            "only the top load balancer in a tree can ask for a client certificate - move the filter there",
            0);
    private static final HeaderEdit NO_CHAIN = HeaderEdit.remove(ClientCertificateSpec.CHAIN_HEADER);

    private final ClientTrust trust;

    ClientCertificateFilter(ClientCertificateSpec spec) {
        trust = new ClientTrust(spec.authorities());
    }

    private static LocalReply refusal(String message) {
        return new LocalReply(403, ErrorCause.UNAUTHORIZED, message, 0);
    }

    @Override
    public String name() {
        return "auth";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        if (request.fromParent()) {
            return BELOW_PARENT;
        }
        if (!request.secure()) {
            return CLEAR_TEXT;
        }
        RequestHead head = request.head();
        ClientCertificate shown = request.clientCertificate();
        if (shown == null || !shown.isFor(head.host())) {
            // The TLS handshake did not ask for a certificate for this host: the connection was opened for another
            // host, or before this filter existed. Send a 421, so that the client retries on a new connection.
            request.retireConnection();
            return LocalReply.MISDIRECTED;
        }
        if (!shown.isPresent()) {
            return MISSING;
        }
        long now = System.currentTimeMillis();
        if (!shown.isCurrent(now)) {
            return EXPIRED;
        }
        if (!shown.isTrustedBy(trust, now)) {
            return UNTRUSTED;
        }
        request.editRequest(HeaderEdit.set(ClientCertificateSpec.SUBJECT_HEADER, shown.subject()));
        request.editRequest(HeaderEdit.set(ClientCertificateSpec.CERTIFICATE_HEADER, shown.encoded()));
        request.editRequest(NO_CHAIN);
        request.setUser(ScriptContext.User.CERTIFICATE, shown.subject());
        return null;
    }

    @Override
    public @Nullable LocalReply preview(FilteredRequest request) {
        request.explain(() -> "allows only clients with a trusted certificate");
        return request.secure() ? null : CLEAR_TEXT;
    }

    @Override
    public @Nullable LocalReply review(FilteredRequest request) {
        ClientCertificate shown = request.clientCertificate();
        if (shown == null || !shown.isFor(request.head().host()) || !shown.isPresent()) {
            return MISSING;
        }
        long startMillis = System.currentTimeMillis() - request.age().toMillis();
        return shown.isTrustedBy(trust, startMillis) ? null : UNTRUSTED;
    }
}
