package io.scrimplb.proxy.explain;

import io.scrimplb.proxy.spec.AuthorityText;
import io.scrimplb.proxy.spec.DomainName;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/**
 * A request whose handling is simulated without sending it.
 *
 * @param scheme {@code http}, {@code https}, {@code tcp} for a relayed connection, or {@code udp} for a flow
 * @param host a host name or address, with IPv6 addresses in brackets
 * @param port 1 to 65535
 * @param target the path and query as a client would send them, starting with a slash
 * @param method the HTTP method, such as {@code GET}
 * @param headers header lines such as {@code Cookie: a=b}, excluding {@code Host}
 * @param client the address of the simulated client
 */
public record HypotheticalRequest(
        String scheme, String host, int port, String target, String method, List<String> headers, InetAddress client) {
    private static final int MAX_PORT = 65_535;

    public HypotheticalRequest {
        headers = List.copyOf(headers);
        if (!List.of("http", "https", "tcp", "udp").contains(scheme)) {
            throw new IllegalArgumentException("the URL must begin with http://, https://, tcp:// or udp://");
        }
        if (host.isEmpty()) {
            throw new IllegalArgumentException("the URL has no host");
        }
        if (port < 1 || port > MAX_PORT) {
            throw new IllegalArgumentException("the URL has no valid port");
        }
        if ((method + host + target).chars().anyMatch(c -> c <= ' ' || c > '~')) {
            throw new IllegalArgumentException(
                    "the method and the URL may contain only ASCII characters, without spaces");
        }
        for (String line : headers) {
            if (line.indexOf(':') < 1 || line.chars().anyMatch(c -> c < ' ' && c != '\t')) {
                throw new IllegalArgumentException("a header must have the form 'Name: value'");
            }
        }
    }

    /**
     * Creates a request from a URL, encoding special characters as a browser would.
     *
     * @param url the URL; the scheme defaults to {@code http} as in curl, and {@code tcp} and {@code udp} require a
     *     port
     * @throws IllegalArgumentException if an argument is invalid
     */
    public static HypotheticalRequest of(String url, String method, List<String> headers, InetAddress client) {
        int colon = url.indexOf("://");
        String scheme = colon < 0 ? "http" : url.substring(0, colon).toLowerCase(Locale.ROOT);
        String rest = colon < 0 ? url : url.substring(colon + 3);
        int fragment = rest.indexOf('#');
        rest = fragment < 0 ? rest : rest.substring(0, fragment);
        int end = 0;
        while (end < rest.length() && "/?".indexOf(rest.charAt(end)) < 0) {
            end++;
        }
        String authority = rest.substring(0, end);
        if (authority.indexOf('@') >= 0) {
            throw new IllegalArgumentException("the URL must not contain a user name");
        }
        String target = rest.substring(end);
        return new HypotheticalRequest(
                scheme,
                ascii(AuthorityText.host(authority)),
                port(scheme, AuthorityText.port(authority, "")),
                encoded(target.startsWith("/") ? target : "/" + target),
                method,
                headers,
                client);
    }

    /**
     * Converts an internationalized host name to ASCII, as browsers do. An invalid name is returned unchanged for the
     * proxy to validate.
     */
    private static String ascii(String host) {
        try {
            return host.startsWith("[") ? host : DomainName.toAscii(host);
        } catch (DomainName.NeedsAsciiException e) {
            throw e;
        } catch (IllegalArgumentException e) {
            return host;
        }
    }

    /** Percent-encodes whitespace and non-ASCII characters, as browsers do. */
    private static String encoded(String target) {
        StringBuilder encoded = new StringBuilder();
        for (byte b : target.getBytes(StandardCharsets.UTF_8)) {
            if (b <= ' ' || b > '~') {
                encoded.append(String.format(Locale.ROOT, "%%%02X", b));
            } else {
                encoded.append((char) b);
            }
        }
        return encoded.toString();
    }

    private static int port(String scheme, String digits) {
        if (digits.isEmpty()) {
            return defaultPort(scheme);
        }
        return digits.matches("[0-9]{1,5}") ? Integer.parseInt(digits) : 0;
    }

    private static int defaultPort(String scheme) {
        return switch (scheme) {
            case "http" -> 80;
            case "https" -> 443;
            default -> 0;
        };
    }

    /** Formats an origin, omitting the port if it is the scheme's default. */
    static String origin(String scheme, String host, int port) {
        return scheme + "://" + host + (port == defaultPort(scheme) ? "" : ":" + port);
    }

    /** Returns a copy with a different scheme and port. */
    HypotheticalRequest at(String otherScheme, int otherPort) {
        return new HypotheticalRequest(otherScheme, host, otherPort, target, method, headers, client);
    }

    boolean isUdp() {
        return scheme.equals("udp");
    }

    /** Returns the full URL. */
    public String url() {
        return origin(scheme, host, port) + (scheme.startsWith("http") ? target : "");
    }

    /** Returns the request head as an HTTP/1.1 client would send it. */
    String head() {
        String authority = host + (port == defaultPort(scheme) ? "" : ":" + port);
        StringBuilder head = new StringBuilder(method + " " + target + " HTTP/1.1\r\nHost: " + authority + "\r\n");
        headers.forEach(line -> head.append(line).append("\r\n"));
        return head.append("\r\n").toString();
    }
}
