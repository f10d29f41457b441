package io.scrimplb.app.core.admin;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A complete request for a {@link Resource}.
 *
 * @param path as the client sent it, without the query
 * @param variables decoded parts of the path, by their names in the resource's path
 * @param query decoded parameters
 * @param ifMatch value of the header {@code If-Match}
 * @param headers only {@code accept}, {@code accept-encoding} and {@code last-event-id}, if the client sent them. At the domain of the
 *     console, all
 * @param client address from which the request came
 */
public record AdminRequest(
        String method,
        String path,
        Map<String, String> variables,
        Map<String, List<String>> query,
        Optional<String> ifMatch,
        byte[] body,
        InetAddress client,
        Caller caller,
        Map<String, String> headers) {
    /** A variable of the path. */
    public String variable(String name) {
        String value = variables.get(name);
        if (value == null) {
            throw new IllegalArgumentException("the path has no {" + name + "}");
        }
        return value;
    }

    /** The first value of a parameter. */
    public Optional<String> parameter(String name) {
        return query.getOrDefault(name, List.of()).stream().findFirst();
    }

    /** The body as UTF-8. */
    public String text() {
        return new String(body, StandardCharsets.UTF_8);
    }
}
