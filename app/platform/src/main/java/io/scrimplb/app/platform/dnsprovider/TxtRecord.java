package io.scrimplb.app.platform.dnsprovider;

/**
 * One value of a TXT record. Names are in lower case and have no trailing dot.
 *
 * @param zone the zone that contains the name
 * @param value a Base64url string, which needs no escaping
 */
public record TxtRecord(String zone, String name, String value) {
    /** Returns the value in quotes, as written in a zone file. */
    String quoted() {
        return '"' + value + '"';
    }

    /** Returns whether text from a provider equals this value. Some providers add quotes. */
    boolean hasValue(String text) {
        return text.equals(value) || text.equals(quoted());
    }
}
