package io.scrimplb.membership.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationOptions.BackendTls;
import io.scrimplb.membership.ApplicationOptions.Content;
import io.scrimplb.membership.ApplicationOptions.Hsts;
import io.scrimplb.membership.ApplicationOptions.ProxyProtocol;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts the options of an application to JSON and back. Options that are not set are omitted. Unknown options are ignored.
 *
 * <p>Long texts are split into strings of {@link WireLimits#STRING_CHARS}, so that the parser can apply that small limit to every string
 * of a message. Load balancers also save announcements in this form, so a change must keep their state directories readable.
 */
final class OptionsJson {
    private static final String BACKEND_TLS = "backend-tls";
    private static final String CA = "ca";
    private static final String SERVER_NAME = "server-name";
    private static final String INSECURE = "insecure";
    private static final String PROXY_PROTOCOL = "proxy-protocol";
    private static final String HSTS = "hsts";
    private static final String MAX_AGE = "max-age";
    private static final String INCLUDE_SUBDOMAINS = "include-subdomains";
    private static final String SETTINGS = "settings";
    private static final String COMPATIBLE_WITH = "compatible-with";
    private static final String CONTENT = "content";
    private static final String SUBSTITUTES = "substitutes";

    private OptionsJson() {}

    static void write(ApplicationOptions options, ObjectNode json) {
        BackendTls tls = options.backendTls();
        if (tls != null) {
            ObjectNode object = json.putObject(BACKEND_TLS);
            split(tls.ca(), CA, object);
            if (tls.serverName() != null) {
                object.put(SERVER_NAME, tls.serverName());
            }
            object.put(INSECURE, tls.insecure());
        }
        if (options.proxyProtocol() != null) {
            json.put(PROXY_PROTOCOL, options.proxyProtocol().label());
        }
        Hsts hsts = options.hsts();
        if (hsts != null) {
            json.putObject(HSTS).put(MAX_AGE, hsts.maxAgeSeconds()).put(INCLUDE_SUBDOMAINS, hsts.includeSubdomains());
        }
        split(options.settings(), SETTINGS, json);
        if (!options.compatibleWith().isEmpty()) {
            options.compatibleWith().forEach(json.putArray(COMPATIBLE_WITH)::add);
        }
        Content content = options.content();
        if (content != null) {
            json.put(CONTENT, content.id());
            content.substitutes().forEach(json.putArray(SUBSTITUTES)::add);
        }
    }

    private static void split(@Nullable String text, String field, ObjectNode json) {
        if (text != null) {
            ArrayNode pieces = json.putArray(field);
            for (int i = 0; i < text.length(); i += WireLimits.STRING_CHARS) {
                pieces.add(text.substring(i, Math.min(text.length(), i + WireLimits.STRING_CHARS)));
            }
        }
    }

    static ApplicationOptions read(JsonNode json) throws ApplicationJson.InvalidApplication {
        JsonNode tls = object(json, BACKEND_TLS);
        JsonNode hsts = object(json, HSTS);
        String content = ApplicationJson.string(json, CONTENT);
        return new ApplicationOptions(
                tls == null
                        ? null
                        : new BackendTls(
                                joined(tls, CA, WireLimits.CA_PIECES),
                                ApplicationJson.string(tls, SERVER_NAME),
                                flag(tls, INSECURE)),
                proxyProtocol(json),
                hsts == null ? null : new Hsts(seconds(hsts), flag(hsts, INCLUDE_SUBDOMAINS)),
                joined(json, SETTINGS, WireLimits.SETTINGS_PIECES),
                ApplicationJson.strings(json, COMPATIBLE_WITH, List.of(), WireLimits.COMPATIBLE_WITH),
                content == null
                        ? null
                        : new Content(
                                content,
                                ApplicationJson.strings(json, SUBSTITUTES, List.of(), Content.MAX_SUBSTITUTES)));
    }

    private static @Nullable JsonNode object(JsonNode json, String field) throws ApplicationJson.InvalidApplication {
        JsonNode value = json.get(field);
        if (value == null || value.isNull()) {
            return null;
        }
        if (!value.isObject()) {
            throw new ApplicationJson.InvalidApplication(field + " is not an object");
        }
        return value;
    }

    private static @Nullable String joined(JsonNode json, String field, int limit)
            throws ApplicationJson.InvalidApplication {
        JsonNode value = json.get(field);
        if (value == null || value.isNull()) {
            return null;
        }
        if (!value.isArray() || value.isEmpty() || value.size() > limit) {
            throw new ApplicationJson.InvalidApplication(field + " is not a list of 1 to " + limit + " pieces of text");
        }
        StringBuilder text = new StringBuilder();
        for (JsonNode piece : value) {
            if (!piece.isTextual()) {
                throw new ApplicationJson.InvalidApplication(field + " holds something that is not a string");
            }
            text.append(piece.textValue());
        }
        return text.toString();
    }

    private static @Nullable ProxyProtocol proxyProtocol(JsonNode json) throws ApplicationJson.InvalidApplication {
        String label = ApplicationJson.string(json, PROXY_PROTOCOL);
        for (ProxyProtocol version : ProxyProtocol.values()) {
            if (version.label().equals(label)) {
                return version;
            }
        }
        if (label != null) {
            throw new ApplicationJson.InvalidApplication(
                    PROXY_PROTOCOL + " '" + ApplicationRules.printable(label) + "' is not known");
        }
        return null;
    }

    private static boolean flag(JsonNode json, String field) throws ApplicationJson.InvalidApplication {
        JsonNode value = json.get(field);
        if (value == null || value.isNull()) {
            return false;
        }
        if (!value.isBoolean()) {
            throw new ApplicationJson.InvalidApplication(field + " is neither true nor false");
        }
        return value.booleanValue();
    }

    private static long seconds(JsonNode hsts) throws ApplicationJson.InvalidApplication {
        JsonNode value = hsts.get(MAX_AGE);
        if (value == null || !value.isIntegralNumber() || !value.canConvertToLong()) {
            throw new ApplicationJson.InvalidApplication(MAX_AGE + " is not a whole number of seconds");
        }
        return value.longValue();
    }
}
