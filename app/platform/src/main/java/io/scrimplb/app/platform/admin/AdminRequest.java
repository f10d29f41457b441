package io.scrimplb.app.platform.admin;

import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.Json;
import io.scrimplb.io.JsonErrorText;
import io.scrimplb.io.Utf8Text;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * A complete request for a {@link Resource}.
 *
 * @param path the raw path, without the query
 * @param variables the decoded path variables, by name
 * @param query the decoded query parameters
 * @param ifMatch the value of the {@code If-Match} header
 * @param headers normally only {@code accept-encoding}. For console logins,
 *     all headers are included
 * @param client the client's address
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
    /** Returns the value of a path variable. */
    public String variable(String name) {
        String value = variables.get(name);
        if (value == null) {
            throw new IllegalArgumentException("the path has no {" + name + "}");
        }
        return value;
    }

    /** Returns the first value of a query parameter. */
    public Optional<String> parameter(String name) {
        return query.getOrDefault(name, List.of()).stream().findFirst();
    }

    /**
     * Returns the body as text.
     *
     * @throws RequestRefusedException with status 400 if it is not UTF-8
     */
    public String text() throws RequestRefusedException {
        try {
            return Utf8Text.decode(body);
        } catch (Utf8Text.NotUtf8Exception e) {
            throw new RequestRefusedException(400, "the body " + e.getMessage());
        }
    }

    /** Returns whether the client only wants a change to be validated. Any value of {@code dry-run} but {@code false} means yes. */
    public boolean isDryRun() {
        return !parameter("dry-run").orElse("false").equals("false");
    }

    /**
     * Reads the body as a record. An empty body counts as an empty object.
     *
     * @throws RequestRefusedException with status 400 if the body does not fit the record
     */
    public <T extends Record> T json(Class<T> type) throws RequestRefusedException {
        return bind(json -> Json.read(json, type));
    }

    /** Like {@link #json}, but also refuses unknown and null fields. */
    public <T extends Record> T exactJson(Class<T> type) throws RequestRefusedException {
        return bind(json -> Json.readExactly(json, type));
    }

    private <T> T bind(Function<JsonNode, T> reader) throws RequestRefusedException {
        try {
            return reader.apply(body().length == 0 ? Json.object() : Json.parse(body()));
        } catch (StreamConstraintsException e) {
            throw new RequestRefusedException(400, "the body is too large: " + JsonErrorText.text(e));
        } catch (IOException e) {
            throw new RequestRefusedException(400, "the body is not JSON");
        } catch (IllegalArgumentException e) {
            throw new RequestRefusedException(400, "invalid body: " + e.getMessage());
        }
    }
}
