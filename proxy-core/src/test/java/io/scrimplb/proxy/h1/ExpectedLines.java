package io.scrimplb.proxy.h1;

import io.scrimplb.proxy.h1.reference.Authority;
import io.scrimplb.proxy.h1.reference.FieldLine;
import io.scrimplb.proxy.h1.reference.Message;
import io.scrimplb.proxy.h1.reference.Message.Framing;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** What the proxy should forward of a message, derived from what the reference reader read. */
final class ExpectedLines {
    /** Matches a generated request id. */
    static final String ANY_ID = "[0-9a-f]{32}";

    /** Only meant for one connection (RFC 9110, 7.6.1). */
    private static final Set<String> HOP_BY_HOP = Set.of(
            "connection",
            "keep-alive",
            "proxy-connection",
            "proxy-authorization",
            "transfer-encoding",
            "upgrade",
            "http2-settings");

    /** The proxy writes these itself. */
    private static final Set<String> ANEW_IN_REQUESTS = Set.of(
            "host", "content-length", "expect", "te", "x-forwarded-for", "x-real-ip", "x-request-id", "cdn-loop");

    private static final Set<String> CLIENT_MAY_NOT_DROP =
            Set.of("host", "content-length", "transfer-encoding", "x-request-id", "forwarded", "x-real-ip", "cdn-loop");

    private static final Set<String> IMITATED = Set.of(
            "content-length", "transfer-encoding", "x-request-id", "x-real-ip", "cdn-loop", "proxy-authorization");

    private static final Set<String> CLIENT_ADDRESSES = Set.of(("cf-connecting-ip cf-connecting-ipv6 cf-pseudo-ipv4 "
                    + "client-ip cloudfront-viewer-address do-connecting-ip fastly-client-ip fly-client-ip forwarded-for "
                    + "proxy-client-ip true-client-ip wl-proxy-client-ip x-appengine-user-ip x-azure-clientip x-client-ip "
                    + "x-cluster-client-ip x-envoy-external-address x-original-forwarded-for x-originating-ip "
                    + "x-remote-addr x-remote-ip")
            .split(" "));

    private static final String FORWARDED = "x-forwarded-";

    /** Fields that could change how a message is framed, routed, trusted or treated, or a response cached (RFC 9110, 6.5.1). */
    private static final Set<String> NEVER_IN_TRAILERS = Set.of(("transfer-encoding content-length host cache-control "
                    + "expect max-forwards pragma range te authorization proxy-authenticate www-authenticate cookie "
                    + "set-cookie age date expires location retry-after vary warning content-encoding content-type "
                    + "content-range trailer connection keep-alive proxy-connection proxy-authorization upgrade "
                    + "http2-settings forwarded x-real-ip x-request-id accept user-agent cdn-loop")
            .split(" "));

    private ExpectedLines() {}

    /** Values of the lines that the proxy writes itself in a request, by name in lower case. */
    static Map<String, List<String>> writtenAnew(Message read, boolean trusted) {
        Map<String, List<String>> anew = new TreeMap<>();
        anew.put("host", List.of(authority(read)));
        if (read.framing() == Framing.CHUNKED) {
            anew.put("transfer-encoding", List.of("chunked"));
        }
        if (read.framing() == Framing.LENGTH) {
            anew.put("content-length", List.of(Integer.toString(read.body().length())));
        }
        boolean hasBody = read.framing() == Framing.CHUNKED || !read.body().isEmpty();
        if (hasBody
                && read.isHttp11()
                && kept(read, "expect").stream().anyMatch(line -> !line.value().isEmpty())) {
            anew.put("expect", List.of("100-continue"));
        }
        if (upgrades(read)) {
            anew.put("connection", List.of("Upgrade"));
            anew.put("upgrade", List.of(read.first("upgrade").orElseThrow()));
        } else if (read.all("te").stream().anyMatch(line -> line.elements().contains("trailers"))) {
            anew.put("connection", List.of("TE"));
            anew.put("te", List.of("trailers"));
        }
        String before = read.all("x-forwarded-for").stream()
                .map(FieldLine::value)
                .filter(value -> trusted && !value.isEmpty())
                .map(value -> value + ", ")
                .collect(Collectors.joining());
        anew.put("x-forwarded-for", List.of(before + H1UnderTest.CLIENT));
        anew.put("x-real-ip", List.of(H1UnderTest.CLIENT));
        givenOr(anew, read, trusted, "x-forwarded-proto", "http");
        givenOr(anew, read, trusted, "x-forwarded-host", authority(read));
        givenOr(
                anew,
                read,
                trusted,
                "x-forwarded-port",
                port(
                        anew.get("x-forwarded-proto").get(0),
                        anew.get("x-forwarded-host").get(0)));
        List<FieldLine> ids = read.all("x-request-id");
        boolean decent = ids.size() == 1 && ids.get(0).value().matches("[0-9A-Za-z._:+/=@-]{1,128}");
        anew.put("x-request-id", List.of(decent ? ids.get(0).value() : ANY_ID));
        String passed = read.all("cdn-loop").stream()
                .map(FieldLine::value)
                .filter(value -> !value.isEmpty())
                .map(value -> value + ", ")
                .collect(Collectors.joining());
        anew.put("cdn-loop", List.of(passed + "scrimp"));
        return anew;
    }

    private static void givenOr(
            Map<String, List<String>> anew, Message read, boolean trusted, String name, String own) {
        List<String> given = read.all(name).stream().map(FieldLine::value).toList();
        anew.put(name, List.of(trusted && !given.isEmpty() ? given.get(given.size() - 1) : own));
    }

    private static String authority(Message read) {
        return Authority.isAbsolute(read.target())
                ? Authority.authority(read.target())
                : read.first("host").orElse(H1UnderTest.LOCAL_AUTHORITY);
    }

    /** The lines of a request to forward, in order. A forwarding header gets one line, in the place of its last. */
    static List<FieldLine> passing(Message read, boolean trusted) {
        Set<String> named = namedInConnection(read);
        return read.fields().stream()
                .filter(line -> {
                    String name = line.lowerName();
                    boolean forwarding =
                            isForwarded(name) || name.equals("forwarded") || CLIENT_ADDRESSES.contains(name);
                    return !HOP_BY_HOP.contains(name)
                            && !ANEW_IN_REQUESTS.contains(name)
                            && !named.contains(name)
                            && !isLookAlike(name)
                            && !Set.of(FORWARDED + "proto", FORWARDED + "host", FORWARDED + "port")
                                    .contains(name)
                            && (trusted || !forwarding)
                            && (!forwarding || isLastOfItsName(read, line))
                            && (read.framing() == Framing.CHUNKED || !name.equals("trailer"));
                })
                .map(line -> isForwardingList(line.lowerName()) ? joined(read, line) : line)
                .toList();
    }

    private static boolean isLastOfItsName(Message read, FieldLine line) {
        List<FieldLine> all = read.all(line.lowerName());
        return all.get(all.size() - 1) == line;
    }

    private static boolean isForwardingList(String name) {
        return name.equals("forwarded")
                || (name.contains("forwarded-for") && (isForwarded(name) || CLIENT_ADDRESSES.contains(name)));
    }

    private static FieldLine joined(Message read, FieldLine last) {
        return new FieldLine(
                last.name(),
                read.all(last.lowerName()).stream()
                        .map(FieldLine::value)
                        .filter(value -> !value.isEmpty())
                        .collect(Collectors.joining(", ")));
    }

    /** The lines of a response to forward unchanged, in order. */
    static List<FieldLine> passing(Message read) {
        Set<String> named = namedInConnection(read);
        boolean chunked = !read.all("transfer-encoding").isEmpty();
        return read.fields().stream()
                .filter(line -> {
                    String name = line.lowerName();
                    return !HOP_BY_HOP.contains(name)
                            && !name.equals("content-length")
                            && !named.contains(name)
                            && (chunked || !name.equals("trailer"));
                })
                .toList();
    }

    /** The trailer lines to forward, in order. */
    static List<FieldLine> trailers(Message read) {
        return read.trailers().stream()
                .filter(line -> {
                    String name = line.lowerName();
                    String hyphened = name.replaceAll("[^0-9a-z]", "-");
                    return !NEVER_IN_TRAILERS.contains(hyphened)
                            && !CLIENT_ADDRESSES.contains(name)
                            && !hyphened.startsWith("if-")
                            && !isForwarded(name)
                            && !isLookAlike(name);
                })
                .toList();
    }

    /** Whether an HTTP/1.1 client asks for one protocol other than HTTP/2, and names Upgrade in Connection. */
    static boolean upgrades(Message read) {
        List<FieldLine> lines = read.all("upgrade");
        return lines.size() == 1
                && read.all("connection").stream()
                        .anyMatch(line -> line.elements().contains("upgrade"))
                && read.isHttp11()
                && lines.get(0).value().matches("[/!#$%&'*+.^_`|~0-9A-Za-z-]+")
                && !lines.get(0).value().matches("(?i)h2c?")
                && !hasUnusualBody(read);
    }

    /** Such a request must end its connection, and so cannot switch protocols. */
    private static boolean hasUnusualBody(Message read) {
        return (read.framing() == Framing.CHUNKED || !read.body().isEmpty())
                && !read.method().matches("POST|PUT|PATCH|QUERY|PROPFIND|PROPPATCH|REPORT|SEARCH|LOCK");
    }

    /** The lines with this name that Connection does not remove. */
    static List<FieldLine> kept(Message read, String name) {
        return namedInConnection(read).contains(name) ? List.of() : read.all(name);
    }

    /** The names in Connection, even if the list is invalid. */
    private static Set<String> namedInConnection(Message read) {
        Set<String> named = new HashSet<>();
        for (FieldLine line : read.all("connection")) {
            String value = line.value().toLowerCase(Locale.ROOT);
            named.addAll(Arrays.asList(value.split("[^!#$%&'*+.^_`|~0-9a-z-]+")));
        }
        named.removeIf(
                name -> CLIENT_MAY_NOT_DROP.contains(name) || CLIENT_ADDRESSES.contains(name) || isForwarded(name));
        return named;
    }

    private static boolean isForwarded(String name) {
        return name.startsWith(FORWARDED) && name.length() > FORWARDED.length();
    }

    /** Whether an application could mistake the name for a forwarding or framing field. */
    private static boolean isLookAlike(String name) {
        String hyphened = name.replaceAll("[^0-9a-z]", "-");
        return !hyphened.equals(name)
                && !isForwarded(name)
                && (isForwarded(hyphened) || IMITATED.contains(hyphened) || CLIENT_ADDRESSES.contains(hyphened));
    }

    /** All lines except those with these names, in order. */
    static List<FieldLine> without(List<FieldLine> lines, Set<String> names) {
        return new ArrayList<>(
                lines.stream().filter(line -> !names.contains(line.lowerName())).toList());
    }

    private static String port(String schemes, String hosts) {
        String host = hosts.split("[, ]", -1)[0];
        if (host.matches("(?s).*:[0-9]+")) {
            return host.substring(host.lastIndexOf(':') + 1);
        }
        return host.isEmpty() ? H1UnderTest.LOCAL_PORT : schemes.matches("(?is)(https|wss)([, ].*)?") ? "443" : "80";
    }
}
