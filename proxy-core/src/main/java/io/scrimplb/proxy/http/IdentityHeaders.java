package io.scrimplb.proxy.http;

import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.LocalContent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Request headers that identify the user or override the request path, and that applications trust without
 * verification. Headers that can be verified, such as {@code Authorization} or a signed token, do not belong here.
 * Immutable.
 *
 * <p>These headers are stripped from every client request. That includes routes without a login, because such a route
 * may lead to the same program as a protected route.
 */
public final class IdentityHeaders {
    /** The kind of peer that sent a request. */
    public enum Sender {
        /** An ordinary client, which may not send any identity header. */
        CLIENT,

        /**
         * A parent load balancer. It may send the well-known identity headers, because it has already stripped any that
         * came from the client. It may not send identity headers that are configured only here, because it would have
         * let a client's values through.
         */
        PARENT,

        /** A proxy that the operator trusts for identity. It may send all of the headers but {@link LocalContent#FILE_HEADER}. */
        IDENTITY_PROXY
    }

    private static final List<String> USER = List.of(
            "Remote-User",
            "Remote-Groups",
            "Remote-Email",
            "Remote-Name",
            "X-Remote-User",
            "X-Remote-Group",
            "X-Remote-Groups",
            "X-Forwarded-User",
            "X-Forwarded-Groups",
            "X-Forwarded-Email",
            "X-Forwarded-Preferred-Username",
            "X-Auth-Request-User",
            "X-Auth-Request-Groups",
            "X-Auth-Request-Email",
            "X-Auth-Request-Preferred-Username",
            "X-Authenticated-User",
            "X-Authentik-Username",
            "X-Authentik-Groups",
            "X-Authentik-Entitlements",
            "X-Authentik-Email",
            "X-Authentik-Name",
            "X-Authentik-Uid",
            "X-Webauth-User",
            "X-Webauth-Email",
            "X-Webauth-Name",
            "X-Webauth-Fullname",
            "X-Webauth-Groups",
            "X-Webauth-Role",
            "Cf-Access-Authenticated-User-Email",
            "Tailscale-User-Login",
            "Tailscale-User-Name",
            "X-Amzn-Oidc-Identity",
            "X-Goog-Authenticated-User-Email",
            "X-Goog-Authenticated-User-Id",
            "X-Ms-Client-Principal",
            "X-Ms-Client-Principal-Id",
            "X-Ms-Client-Principal-Name");

    private static final List<String> CERTIFICATE = List.of(
            ClientCertificateSpec.SUBJECT_HEADER,
            ClientCertificateSpec.CERTIFICATE_HEADER,
            ClientCertificateSpec.CHAIN_HEADER,
            "Ssl-Client-Cert",
            "Ssl-Client-Subject-Dn",
            "Ssl-Client-Verify",
            "X-Client-Cert",
            "X-Forwarded-Client-Cert",
            "X-Forwarded-Tls-Client-Cert",
            "X-Forwarded-Tls-Client-Cert-Info",
            "X-Ssl-Client-Cert",
            "X-Ssl-Client-Dn",
            "X-Ssl-Client-Verify");

    /**
     * Headers that override the request path. Some frameworks route by these headers, so a request for a public path
     * could reach a protected page (CVE-2018-14773). The first entry is the header that the proxy itself sends to file
     * servers and child load balancers.
     */
    private static final List<String> PATH = List.of(
            LocalContent.FILE_HEADER,
            "X-Original-URL",
            "X-Original-URI",
            "X-Original-Path",
            "X-Rewrite-URL",
            "X-Override-URL",
            "X-Forwarded-URI",
            "X-Forwarded-URL",
            "X-Forwarded-Path",
            "X-Replaced-Path",
            "X-Envoy-Original-Path",
            // Gunicorn and many frameworks' middleware treat these headers as a path prefix.
            "X-Forwarded-Prefix",
            "SCRIPT_NAME",
            "X-Script-Name");

    /** Only the well-known headers. */
    public static final IdentityHeaders WELL_KNOWN = new IdentityHeaders(List.of());

    /** @param text in lower case */
    private record Name(String text, boolean wellKnown) {}

    /** The header names, indexed by length. */
    private final Name[][] names;

    /** @param additional names of further identity headers */
    public IdentityHeaders(List<String> additional) {
        List<Name> all = new ArrayList<>();
        int longest = 0;
        for (List<String> group : List.of(USER, CERTIFICATE, PATH, additional)) {
            for (String name : group) {
                all.add(new Name(name.toLowerCase(Locale.ROOT), group != additional));
                longest = Math.max(longest, name.length());
            }
        }
        names = new Name[longest + 1][0];
        for (Name name : all) {
            int length = name.text.length();
            names[length] = Arrays.copyOf(names[length], names[length].length + 1);
            names[length][names[length].length - 1] = name;
        }
    }

    /**
     * Whether a header line must be removed. {@linkplain HeaderField#isSpellingOf Other spellings}, such as {@code Remote_User}, are removed
     * for every sender, because a proxy in front may have overlooked them.
     *
     * @param start index of the first byte of the header's name
     * @param end index after its last byte
     */
    boolean forbids(Sender sender, byte[] b, int start, int end) {
        if (end - start >= names.length) {
            return false;
        }
        boolean listed = false;
        for (Name name : names[end - start]) {
            if (HeaderField.isSpellingOf(b, start, end, name.text)) {
                boolean entitled = switch (sender) {
                    case CLIENT -> false;
                    case PARENT -> name.wellKnown;
                    case IDENTITY_PROXY -> !name.text.equalsIgnoreCase(LocalContent.FILE_HEADER);
                };
                if (entitled && HeaderField.is(b, start, name.text)) {
                    return false;
                }
                listed = true;
            }
        }
        return listed;
    }
}
