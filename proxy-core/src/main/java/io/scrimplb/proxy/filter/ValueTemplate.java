package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An immutable string template with the placeholders {@code {client}}, {@code {host}}, {@code {path}}, {@code
 * {query}} and {@code {user}}. A backslash escapes a following dollar sign, percent sign or opening brace.
 */
public final class ValueTemplate {
    static final String CLIENT = "{client}";
    private static final String HOST = "{host}";
    private static final String PATH = "{path}";
    private static final String QUERY = "{query}";
    private static final String USER = "{user}";
    private static final List<String> PLACEHOLDERS = List.of(CLIENT, HOST, PATH, QUERY, USER);

    /**
     * Matches escape sequences and placeholders. It also matches the variables of other proxies, such as nginx's {@code
     * $host}, so that they can be reported as mistakes. The patterns are narrow, because literal text such as JSON,
     * URLs and passwords also contains braces, percent signs and dollar signs.
     */
    private static final Pattern SPECIAL = Pattern.compile(String.join(
            "|",
            "\\\\[$%{]",
            // Variables in nginx syntax.
            "(?<![A-Za-z0-9])\\$[A-Za-z_]\\w*",
            "\\$(?:[a-z]+_[a-z_]+|host|uri|args|scheme)\\b",
            "\\$\\{[a-z_]+}",
            // Placeholders in Scrimp LB, Caddy and Go template syntax.
            "(?<!\\$)\\{(?:[A-Za-z_]+|(?:[a-z_]+\\.|[$>?])[^{}\\s\"]+)}",
            "\\{\\{[^{}]*}}",
            // Variables in HAProxy, Apache and Envoy syntax.
            "%\\[[^]]*]",
            "%\\{[^}]*}",
            "%(?:[cfs][ip]|ID|H[MPQU]|Ts)\\b",
            "%(?![A-F]{2}[A-Z]*%)[A-Z_]{3,}(?:\\([^)]*\\))?%"));

    /** Literal text at even indexes, and placeholders at odd indexes. */
    private final List<String> parts;

    private ValueTemplate(List<String> parts) {
        this.parts = List.copyOf(parts);
    }

    /**
     * @throws IllegalArgumentException if the text uses another proxy's variable syntax; the message suggests a
     *     replacement
     */
    public static ValueTemplate parse(String text) {
        List<String> parts = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        Matcher special = SPECIAL.matcher(text);
        while (special.find()) {
            String found = special.group();
            special.appendReplacement(literal, "");
            if (found.charAt(0) == '\\') {
                literal.append(found.charAt(1));
            } else if (PLACEHOLDERS.contains(found)) {
                parts.add(literal.toString());
                parts.add(found.intern());
                literal.setLength(0);
            } else {
                throw new IllegalArgumentException(found + " is not a placeholder here; "
                        + advice(found.toLowerCase(Locale.ROOT)) + " (for plain text, put a backslash before it)");
            }
        }
        parts.add(special.appendTail(literal).toString());
        return new ValueTemplate(parts);
    }

    private static String advice(String variable) {
        if (variable.matches(".*user(name|\\.id)?(}[a-z]?|\\W*)")) {
            return "write " + USER;
        }
        if (variable.matches("(?!.*([._]port\\W*$|user|ssl|tls)).*(remote|client|src|%ci|forwarded_for|real_ip).*")) {
            return "write " + CLIENT;
        }
        if (variable.matches(".*(host|server_name|authority).*")) {
            return "write " + HOST;
        }
        if (variable.matches(".*(query|args).*")) {
            return "write " + QUERY;
        }
        if (variable.matches(".*(path|\\$uri).*")) {
            return "write " + PATH;
        }
        if (variable.matches(".*ur[il]\\b.*")) {
            return "write " + PATH + QUERY;
        }
        return variable.contains("scheme")
                ? "applications get the scheme in X-Forwarded-Proto"
                : "there are " + String.join(", ", PLACEHOLDERS);
    }

    /** Returns the text if it has no placeholders, otherwise null. */
    @Nullable
    String constant() {
        return parts.size() == 1 ? parts.get(0) : null;
    }

    boolean needsUser() {
        for (int i = 1; i < parts.size(); i += 2) {
            if (parts.get(i).equals(USER)) {
                return true;
            }
        }
        return false;
    }

    /** Expands the template for a request. Returns null if the result is longer than {@code maxChars}. */
    @Nullable
    String expand(RequestHead head, InetAddress client, String user, int maxChars) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < parts.size(); i++) {
            String part = i % 2 == 0 ? parts.get(i) : value(parts.get(i), head, client, user);
            boolean besidePath = i > 0 && parts.get(i % 2 == 1 ? i : i - 1).equals(PATH);
            if (besidePath && part.startsWith("/") && !text.isEmpty() && text.charAt(text.length() - 1) == '/') {
                // Avoid "//", which could be interpreted as the start of a host name.
                part = part.substring(1);
            }
            if (text.length() + part.length() > maxChars) {
                return null;
            }
            text.append(part);
        }
        return text.toString().strip();
    }

    private static String value(String placeholder, RequestHead head, InetAddress client, String user) {
        return switch (placeholder) {
            case CLIENT -> ClientAddresses.text(client);
            case HOST -> head.host();
            case USER -> user;
            case PATH -> path(head);
            default -> head.text(head.pathEnd, head.targetEnd);
        };
    }

    /**
     * Returns the request path with exactly one leading slash, because browsers treat "//" as the start of a host name.
     */
    private static String path(RequestHead head) {
        int start = head.pathStart;
        while (start < head.pathEnd && (head.bytes[start] == '/' || head.bytes[start] == '\\')) {
            start++;
        }
        return "/" + head.text(start, head.pathEnd);
    }
}
