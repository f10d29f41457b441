package io.scrimplb.proxy.spec;

/**
 * Splits the authority of a URL, such as {@code example.com:8080} or {@code [fd00::7]}, without validating it. The other
 * modules have {@code io.scrimplb.io.Authority}, on which the proxy must not depend.
 */
public final class AuthorityText {
    private AuthorityText() {}

    /** Returns the text before the port, including any brackets. */
    public static String host(String authority) {
        int colon = portColon(authority);
        return colon < 0 ? authority : authority.substring(0, colon);
    }

    /** Returns the text after the host's colon, or {@code absent} if there is no such colon. */
    public static String port(String authority, String absent) {
        int colon = portColon(authority);
        return colon < 0 ? absent : authority.substring(colon + 1);
    }

    private static int portColon(String authority) {
        return authority.indexOf(':', authority.indexOf(']') + 1);
    }
}
