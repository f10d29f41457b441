package io.scrimplb.membership.wire;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;

/**
 * Limits the size of an application's settings, because large settings could slow down every request. The settings can
 * also contain custom error pages. These do not slow down requests, so they are not counted.
 */
public final class SettingsSize {

    /** The settings key that maps status codes to error pages. */
    public static final String PAGES = "error-pages";

    private static final JsonFactory JSON = new JsonFactory();

    private SettingsSize() {}

    /** Returns whether the settings, excluding error pages, are within {@link WireLimits#SETTINGS_CHARS}. */
    static boolean fits(String settings) {
        return settings.length() <= WireLimits.SETTINGS_CHARS
                || settings.length() - pageChars(settings) <= WireLimits.SETTINGS_CHARS;
    }

    /** Returns the settings with all error pages removed. The input must be a valid JSON object. */
    public static String withoutPages(String settings) {
        try (JsonParser parser = JSON.createParser(settings)) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                boolean pages = PAGES.equals(parser.currentName());
                boolean object = parser.nextToken() == JsonToken.START_OBJECT;
                int start = (int) parser.currentTokenLocation().getCharOffset();
                parser.skipChildren();
                if (pages && object) {
                    return settings.substring(0, start) + "{}"
                            + settings.substring((int) parser.currentLocation().getCharOffset());
                }
            }
            return settings;
        } catch (IOException malformed) {
            throw new IllegalArgumentException("the settings are not JSON", malformed);
        }
    }

    /**
     * Returns the number of characters that error pages occupy in the JSON settings, or 0 if the settings cannot be
     * parsed.
     */
    public static int pageChars(String settings) {
        if (!settings.contains(PAGES)) {
            return 0;
        }
        long chars = 0;
        try (JsonParser parser = JSON.createParser(settings)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                JsonStreamContext around = parser.getParsingContext();
                if (token == JsonToken.VALUE_STRING
                        && around.inObject()
                        && around.getNestingDepth() == 2
                        && PAGES.equals(around.getParent().getCurrentName())) {
                    long start = parser.currentTokenLocation().getCharOffset();
                    parser.finishToken();
                    chars += parser.currentLocation().getCharOffset() - start - "\"\"".length();
                }
            }
        } catch (IOException malformed) {
            return 0;
        }
        return (int) chars;
    }
}
