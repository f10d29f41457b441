package io.scrimplb.seed;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads the values of a {@code provider-config}. Its errors name the key. */
public final class ProviderConfig {
    private final String type;
    private final ObjectNode config;

    public ProviderConfig(String type, ObjectNode config) {
        this.type = type;
        this.config = config;
    }

    /** Returns a required string value. */
    public String text(String key) throws SeedConfigException {
        return optionalText(key)
                .orElseThrow(() -> new SeedConfigException("provider " + type + " needs '" + key + "'"));
    }

    /** Returns an optional string or number as text. A blank string counts as absent. */
    public Optional<String> optionalText(String key) throws SeedConfigException {
        JsonNode node = config.path(key);
        if (node.isMissingNode() || node.isNull()) {
            return Optional.empty();
        }
        if (!node.isTextual() && !node.isNumber()) {
            throw new SeedConfigException("'" + key + "' must be a string");
        }
        String text = node.asText().strip();
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    /** Returns a port, which may be written as a string or a number. */
    public int port(String key, int defaultPort) throws SeedConfigException {
        Optional<String> text = optionalText(key);
        try {
            return text.isPresent() ? Seed.port(text.get()) : defaultPort;
        } catch (IllegalArgumentException e) {
            throw new SeedConfigException("'" + key + "': " + e.getMessage());
        }
    }

    /** Returns a boolean, which may also be written as the string {@code "true"} or {@code "false"}. */
    public boolean bool(String key, boolean defaultValue) throws SeedConfigException {
        JsonNode node = config.path(key);
        if (node.isMissingNode() || node.isNull()) {
            return defaultValue;
        }
        return switch (node.asText()) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new SeedConfigException("'" + key + "' must be true or false");
        };
    }

    /**
     * Returns a list of strings. A single string is treated as a one-element list, and an absent key as an empty list.
     */
    public List<String> texts(String key) throws SeedConfigException {
        JsonNode node = config.path(key);
        if (!node.isArray()) {
            return optionalText(key).map(List::of).orElse(List.of());
        }
        List<String> texts = new ArrayList<>();
        for (JsonNode element : node) {
            if (!element.isTextual()) {
                throw new SeedConfigException("'" + key + "' must be a list of strings");
            }
            texts.add(element.asText());
        }
        return texts;
    }

    /** Returns an optional absolute http or https URL. */
    public Optional<URI> optionalHttpUrl(String key) throws SeedConfigException {
        Optional<String> text = optionalText(key);
        if (text.isEmpty()) {
            return Optional.empty();
        }
        try {
            URI url = new URI(text.get());
            boolean http = "http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme());
            if (http && url.getHost() != null && url.getUserInfo() == null) {
                return Optional.of(url);
            }
        } catch (URISyntaxException e) {
            // Fall through to the general error for an invalid URL.
        }
        throw new SeedConfigException(
                "'" + key + "' must be an http or https URL such as https://host/path, without user and password");
    }
}
