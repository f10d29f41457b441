package io.scrimplb.app.model.schema;

/**
 * An error in the configuration.
 *
 * @param origin where it was written
 * @param path full name of the key, such as {@code load-balancer-config.push-period}; empty if no key is concerned
 * @param message one line that says what is wrong and what to do
 * @param tolerated whether a default replaces the faulty value, so that the rest of the definition remains in effect
 */
public record ConfigProblem(ValueOrigin origin, String path, String message, boolean tolerated) {
    public ConfigProblem(ValueOrigin origin, String path, String message) {
        this(origin, path, message, false);
    }
    /** Formats the problem as {@code file:line:column path: message}. */
    @Override
    public String toString() {
        String place = origin instanceof ValueOrigin.Default ? "" : origin.toString();
        String separator = place.isEmpty() || path.isEmpty() ? "" : " ";
        String where = place + separator + path;
        return where.isEmpty() ? message : where + ": " + message;
    }
}
