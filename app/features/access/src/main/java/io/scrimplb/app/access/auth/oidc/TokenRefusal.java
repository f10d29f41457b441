package io.scrimplb.app.access.auth.oidc;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** An error from the token endpoint (RFC 6749, 5.2). Both texts are untrusted, and may be empty. */
record TokenRefusal(int status, String error, String description) {
    private static final Set<String> ABOUT_CLIENT = Set.of("invalid_client", "unauthorized_client");
    private static final Set<String> ABOUT_SETTINGS = Set.of("unsupported_grant_type", "invalid_scope");

    private static final Pattern NAMES_CODE = Pattern.compile("\\bcode\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern NAMES_SECRET = Pattern.compile("secret|credential", Pattern.CASE_INSENSITIVE);

    static TokenRefusal of(BoundedHttpClient.Reply reply) {
        try {
            JsonNode json = Json.parse(reply.body());
            return new TokenRefusal(
                    reply.status(),
                    json.path("error").asText(""),
                    json.path("error_description").asText(""));
        } catch (IOException notJson) {
            return new TokenRefusal(reply.status(), "", "");
        }
    }

    boolean isAboutClient() {
        return status == HttpURLConnection.HTTP_UNAUTHORIZED || ABOUT_CLIENT.contains(error);
    }

    /**
     * Returns whether the provider objects to the authorization code. That is all that a visitor can get wrong, so any
     * other objection holds for every login. Some providers say it in their own words.
     */
    boolean isAboutCode() {
        String text = error + " " + description;
        return error.equals("invalid_grant")
                || (status == HttpURLConnection.HTTP_BAD_REQUEST
                        && !ABOUT_SETTINGS.contains(error)
                        && NAMES_CODE.matcher(text).find()
                        && !NAMES_SECRET.matcher(text).find());
    }

    /** Returns the provider's words, without the values of the request that it may have repeated. */
    String textWithout(List<String> secrets) {
        String text = description.isEmpty() ? error : error + ": " + description;
        for (String secret : secrets) {
            text = secret.isEmpty() ? text : text.replace(secret, "...");
        }
        return text;
    }
}
