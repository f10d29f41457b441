package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.filter.ValueTemplate;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.Optional;
import java.util.Set;

/** The keys of the filters {@code respond} and {@code rewrite}. */
final class RespondSchema {
    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
    private static final int FOUND = 302;

    static final ScalarType<String> URL = new ScalarType<>("URL or path", text -> {
        try {
            ValueTemplate.parse(text);
        } catch (IllegalArgumentException bad) {
            throw new BadValueException(UntrustedText.printable(String.valueOf(bad.getMessage())));
        }
        if (text.matches("(?:/|\\{path}|[A-Za-z][A-Za-z0-9+-]*:)[!-~]{0,4000}")) {
            return text;
        }
        throw new BadValueException(
                "must begin with https://, http:// or /, and have no spaces, not " + QuotedText.quote(text));
    });

    private static final ScalarType<String> MEDIA_TYPE = new ScalarType<>("media type", text -> {
        if (text.matches("[\\w.+-]{1,64}/[\\w.+-]{1,128}(;[ -~]{0,127}[!-~])?")) {
            return text;
        }
        throw new BadValueException("must be a media type such as application/json, not " + QuotedText.quote(text));
    });

    private static final ScalarType<String> TEXT = new ScalarType<>("text", text -> {
        if (text.length() <= ScalarTypes.MAX_TEXT_CHARACTERS) {
            return text;
        }
        throw new BadValueException("has more than " + ScalarTypes.MAX_TEXT_CHARACTERS
                + " characters; use 'files' to serve it from a file");
    });

    private static final Key<Integer> STATUS = Key.of(
            "status", ScalarTypes.integer(200, 599), "Status code. Default: 302 with a location, otherwise 200.");
    private static final Key<String> LOCATION = Key.of(
            "location", URL, "Target URL of a redirect. May contain {host}, {path}, {query}, {client} and {user}.");
    private static final Key<String> TYPE =
            Key.of("type", MEDIA_TYPE, "Media type of the body.").defaultsTo(RespondSpec.PLAIN_TEXT);
    private static final Key<String> BODY = Key.of("body", TEXT, "Body of the response. Empty by default.");

    static final Key<Values> RESPOND = Key.of(
                    "respond",
                    ObjectType.withShorthand(STATUS, LOCATION, TYPE, BODY).checkedBy(RespondSchema::fault),
                    "Sends a redirect, a fixed text or an error instead of forwarding the request. Runs"
                            + " after all other filters.")
            .protective();

    private static final Key<String> PATH = Key.of(
            "path",
            ScalarTypes.PATH_PREFIX,
            "Replacement for the matched path prefix. The prefix is taken from the 'when' condition if that has a"
                    + " path, otherwise from the application's 'paths'. Use / to strip the prefix.");
    private static final Key<String> HOST =
            Key.of("host", NetworkTypes.HOST_HEADER, "Host header sent to the application. It may include a port.");

    static final Key<Values> REWRITE = Key.of(
            "rewrite",
            ObjectType.optional(PATH, HOST)
                    .checkedBy(values -> values.has(PATH) || values.has(HOST)
                            ? Optional.empty()
                            : Optional.of("is empty; add 'path' or 'host'")),
            "Rewrites the path or host sent to the application. In the application's redirects and"
                    + " cookies, the original path and host are restored.");

    private RespondSchema() {}

    private static Optional<String> fault(Values respond) {
        if (respond.has(STATUS) && respond.find(STATUS).isEmpty()) {
            return Optional.empty();
        }
        int status = status(respond);
        if (REDIRECTS.contains(status) != respond.has(LOCATION)) {
            return Optional.of(
                    respond.has(LOCATION)
                            ? "'location' needs the status 301, 302, 303, 307 or 308, not " + status
                            : "the status " + status + " is a redirect; add a location");
        }
        return respond.has(BODY) && (status == 204 || status == 205 || status == 304)
                ? Optional.of("a response with status " + status + " cannot have a body; remove the body, or use 200")
                : Optional.empty();
    }

    private static int status(Values respond) {
        return respond.find(STATUS).orElse(respond.has(LOCATION) ? FOUND : 200);
    }

    static RespondSpec respond(Values respond) {
        return new RespondSpec(
                status(respond),
                respond.find(LOCATION).orElse(""),
                respond.need(TYPE),
                respond.find(BODY).orElse(""));
    }

    static RewriteSpec rewrite(Values rewrite, Condition when) {
        return new RewriteSpec(
                when.paths(),
                !when.exactPaths().isEmpty(),
                rewrite.find(PATH).orElse(""),
                rewrite.find(HOST).orElse(""));
    }
}
