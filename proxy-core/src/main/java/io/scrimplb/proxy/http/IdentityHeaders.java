package io.scrimplb.proxy.http;

import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.LocalContent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Request headers that applications trust without verification. Some identify the user ({@code Remote-User}), and
 * others override the path ({@code X-Original-URL}). {@code Authorization} is not included, because applications verify
 * it. Immutable.
 *
 * <p>To prevent forgery, the proxy strips these headers from client requests. It does so even on public routes, because
 * the same application may also serve protected routes.
 */
public final class IdentityHeaders {
    /** The kind of peer that sent a request. */
    public enum Sender {
        /** An ordinary client, which may not send any identity header. */
        CLIENT,

        /**
         * A Scrimp load balancer in front of this one. It may send well-known identity headers such as {@code
         * Remote-User}. Custom identity headers are not trusted, because the parent may have forwarded them from a
         * client unchecked.
         */
        PARENT,

        /**
         * A proxy that the operator trusts to authenticate users. It may send every identity header except the
         * {@linkplain #isInternal internal} ones.
         */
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
     * Headers that override the request path in some frameworks. An attacker could request a public path and use such a
     * header to reach a protected page (CVE-2018-14773). The list also includes Scrimp's internal headers.
     */
    private static final List<String> PATH = List.of(
            LocalContent.FILE_HEADER,
            ScriptContext.HEADER,
            ClientChain.HEADER,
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

    /** The built-in identity headers, without any additions from the configuration. */
    public static final IdentityHeaders WELL_KNOWN = new IdentityHeaders(List.of());

    /**
     * The name of a header that clients must not set, such as {@code Remote-User}.
     *
     * @param text the name in lower case
     * @param wellKnown true if the name is built in, false if it comes from the configuration
     */
    private record Name(String text, boolean wellKnown, boolean namesUser) {}

    /** The header names, indexed by length. */
    private final Name[][] names;

    /** @param additional names of further identity headers */
    public IdentityHeaders(List<String> additional) {
        List<Name> all = new ArrayList<>();
        int longest = 0;
        for (List<String> group : List.of(USER, CERTIFICATE, PATH, additional)) {
            for (String name : group) {
                all.add(new Name(name.toLowerCase(Locale.ROOT), group != additional, group != PATH));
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
     * Returns true for an identity header that {@code sender} may not set.
     *
     * <p>{@linkplain HeaderField#isSpellingOf Alternative spellings} are always forbidden. For example, a forged {@code
     * Remote_User} can slip past a trusted proxy and reach the application as {@code Remote-User}.
     *
     * @param start the start index of the header name
     * @param end the end index of the header name, exclusive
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
                    case IDENTITY_PROXY -> !isInternal(name.text);
                };
                if (entitled && HeaderField.is(b, start, name.text)) {
                    return false;
                }
                listed = true;
            }
        }
        return listed;
    }

    /** Returns whether the header whose name is in the given range of bytes identifies a user. */
    public boolean namesUser(byte[] b, int start, int end) {
        return end - start < names.length
                && Arrays.stream(names[end - start])
                        .anyMatch(name -> name.namesUser && HeaderField.isSpellingOf(b, start, end, name.text));
    }

    /** Returns whether a header is used only between load balancers and their file servers. */
    public static boolean isInternal(String name) {
        return name.equalsIgnoreCase(LocalContent.FILE_HEADER)
                || name.equalsIgnoreCase(ScriptContext.HEADER)
                || name.equalsIgnoreCase(ClientChain.HEADER);
    }
}
