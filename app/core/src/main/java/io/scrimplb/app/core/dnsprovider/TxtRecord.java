package io.scrimplb.app.core.dnsprovider;

/**
 * One value of a TXT record. Names are in lower case, without a dot at the end.
 *
 * @param zone contains the name
 * @param value in Base64url, so it needs no escapes
 */
public record TxtRecord(String zone, String name, String value) {
    /** The value as a zone file has it. */
    String quoted() {
        return '"' + value + '"';
    }

    /** Whether a provider means this value. Some write it with quotes. */
    boolean hasValue(String text) {
        return text.equals(value) || text.equals(quoted());
    }
}
