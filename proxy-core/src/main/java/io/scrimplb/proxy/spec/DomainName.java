package io.scrimplb.proxy.spec;

import java.net.IDN;
import java.util.regex.Pattern;

/** Converts a domain name to the ASCII form that browsers send. */
public final class DomainName {
    /** Letters, digits, emoji, dots, and the punctuation that some languages have within words. */
    private static final Pattern CHARACTERS = Pattern.compile("[\\p{L}\\p{M}\\p{N}\\p{So}_.。．·・-]*");

    /** Java replaces these letters (IDNA2003), whereas browsers keep them (UTS #46), which gives another domain. */
    private static final Pattern DEVIATIONS = Pattern.compile("[ßẞς]");

    /** Thrown if a name may be valid, but only its owner knows its ASCII form. */
    public static final class NeedsAsciiException extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        private NeedsAsciiException() {
            super(
                    "a domain with ß or ς must be written as browsers send it, such as xn--strae-oqa.example.com for straße.example.com; your DNS provider shows that form");
        }
    }

    private DomainName() {}

    /**
     * Returns the name in ASCII.
     *
     * @throws IllegalArgumentException if the text is no domain name, or cannot be converted with certainty
     */
    public static String toAscii(String name) {
        if (!CHARACTERS.matcher(name).matches()) {
            throw new IllegalArgumentException("a domain cannot contain quotes, spaces or other punctuation");
        }
        if (DEVIATIONS.matcher(name).find()) {
            throw new NeedsAsciiException();
        }
        return IDN.toASCII(name, IDN.ALLOW_UNASSIGNED);
    }
}
