package io.scrimplb.app.platform.admin;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Maps the method and path of an admin request to the page that handles it. Immutable. */
final class ResourceTable {
    private final List<Entry> entries;

    ResourceTable(List<Page> pages) {
        entries = pages.stream()
                .map(page -> new Entry(page, segments(page.path())))
                .toList();
    }

    /** An admin URL and its handler. See {@link Resource} for the meaning of the first four components. */
    record Page(String method, String path, Access access, int maxBodyBytes, Responder responder) {
        Page(String method, String path, Access access, Responder responder) {
            this(method, path, access, AdminConnection.MAX_BODY_BYTES, responder);
        }
    }

    /** Handles a request. It is called on the event loop and must not block. */
    @FunctionalInterface
    interface Responder {
        HandlerResult answer(AdminRequest request);
    }

    private record Entry(Page page, List<String> segments) {}

    /** A page, with the values of the variables in its path. */
    record Match(Page page, Map<String, String> variables) {}

    /**
     * Finds the page for a request. If several pages match, prefers the page with the fewest path variables.
     *
     * @param method the HTTP method; HEAD is treated as GET
     * @param path a valid URI path, still percent-encoded and without the query
     */
    Optional<Match> find(String method, String path) {
        String wanted = method.equals("HEAD") ? "GET" : method;
        return matches(path)
                .filter(match -> match.page().method().equals(wanted))
                .min(Comparator.comparingInt(match -> match.variables().size()));
    }

    /** Returns the 404 or 405 error for a request that {@link #find} did not match. */
    RequestRefusedException notFound(String path) {
        Set<String> methods =
                matches(path).map(match -> match.page().method()).collect(Collectors.toCollection(TreeSet::new));
        if (methods.isEmpty()) {
            return new RequestRefusedException(
                    404, "not found; see " + ApiDescription.PATH + " for the available resources");
        }
        if (methods.contains("GET")) {
            methods.add("HEAD");
        }
        String allowed = String.join(", ", methods);
        return new RequestRefusedException(Reply.text(405, "only " + allowed).with("Allow", allowed));
    }

    private Stream<Match> matches(String path) {
        List<String> asked = segments(path);
        return entries.stream()
                .flatMap(entry ->
                        variables(entry.segments(), asked)
                                .map(variables -> new Match(entry.page(), variables))
                                .stream());
    }

    private static List<String> segments(String path) {
        return Arrays.asList(path.split("/", -1));
    }

    private static Optional<Map<String, String>> variables(List<String> template, List<String> asked) {
        if (template.size() != asked.size()) {
            return Optional.empty();
        }
        Map<String, String> found = new HashMap<>();
        for (int i = 0; i < template.size(); i++) {
            String part = template.get(i);
            if (part.startsWith("{")) {
                // Escape "+" first. The decoder would turn it into a space, which is right for a query but wrong for a
                // path.
                String value = QueryStringDecoder.decodeComponent(asked.get(i).replace("+", "%2B"));
                // Reject control characters, because a client could use them to forge log lines.
                if (value.isEmpty() || value.chars().anyMatch(Character::isISOControl)) {
                    return Optional.empty();
                }
                found.put(part.substring(1, part.length() - 1), value);
            } else if (!part.equals(asked.get(i))) {
                return Optional.empty();
            }
        }
        return Optional.of(found);
    }
}
