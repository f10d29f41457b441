package io.scrimplb.proxy.http;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** The content codings that a client accepts (RFC 9110, 12.5.3). Immutable. */
public final class AcceptEncoding {

    /** Maximum number of list entries that are parsed. */
    private static final int MAX_ENTRIES = 32;

    private static final Pattern WEIGHT = Pattern.compile("q=(0(\\.[0-9]*)?|1(\\.0*)?)");

    private final Map<String, Double> weights = new HashMap<>();

    /**
     * Parses the {@code Accept-Encoding} header.
     *
     * @param header all values of the header joined by commas, or an empty string if it is absent
     */
    public AcceptEncoding(String header) {
        for (String entry : header.toLowerCase(Locale.ROOT).split(",", MAX_ENTRIES)) {
            int semicolon = entry.indexOf(';');
            String coding = (semicolon < 0 ? entry : entry.substring(0, semicolon)).strip();
            weights.put(
                    coding.equals("x-gzip") ? "gzip" : coding,
                    semicolon < 0 ? 1 : parseWeight(entry.substring(semicolon + 1)));
        }
    }

    /** Parses a q-value. An invalid value is treated as 0, which rejects the coding. */
    private static double parseWeight(String parameter) {
        String text = parameter.strip();
        return WEIGHT.matcher(text).matches() ? Double.parseDouble(text.substring(2)) : 0;
    }

    /**
     * Returns the client's preference for a coding, from 0 to 1. The result is 0 if the client rejects the coding or
     * prefers no compression.
     *
     * @param coding the coding in lower case
     */
    public double weight(String coding) {
        double any = weights.getOrDefault("*", 0.0);
        double weight = weights.getOrDefault(coding, any);
        return weight >= weights.getOrDefault("identity", any) ? weight : 0;
    }

    /** Returns whether the client lists a coding explicitly rather than through {@code *}. */
    public boolean names(String coding) {
        return weights.containsKey(coding);
    }
}
