package io.scrimplb.proxy.http;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A range of bytes (RFC 9110, 14.1.2). Both ends are inclusive. */
public record ByteRange(long first, long last) {

    /** Maximum number of ranges per request. A request with more ranges gets the whole file. */
    private static final int MAX_RANGES = 32;

    private static final String UNIT = "bytes=";

    private static final Pattern RANGE = Pattern.compile("([0-9]*) *- *([0-9]*)");

    public long length() {
        return last - first + 1;
    }

    /** Returns the Content-Range header value for a file of the given size. */
    public String of(long size) {
        return "bytes " + first + "-" + last + "/" + size;
    }

    /**
     * Parses a Range header. There are three possible results:
     *
     * <ul>
     * <li>a list of the ranges to send;
     * <li>an empty list, if the ranges are malformed or unsatisfiable;
     * <li>no list at all, if the header should be ignored and the whole file sent.
     * </ul>
     */
    public static Optional<List<ByteRange>> parse(String header, long size) {
        if (size == 0 || header.length() <= UNIT.length() || !header.regionMatches(true, 0, UNIT, 0, UNIT.length())) {
            return Optional.empty();
        }
        String[] parts = header.substring(UNIT.length()).split(",", MAX_RANGES + 1);
        if (parts.length > MAX_RANGES) {
            return Optional.empty();
        }
        List<ByteRange> ranges = new ArrayList<>();
        for (String part : parts) {
            Matcher ends = RANGE.matcher(part.strip());
            if (!ends.matches() || (ends.group(1) + ends.group(2)).isEmpty()) {
                return Optional.of(List.of());
            }
            long second = ends.group(2).isEmpty() ? size : number(ends.group(2));
            ByteRange range = ends.group(1).isEmpty()
                    ? new ByteRange(Math.max(0, size - second), size - 1)
                    : new ByteRange(number(ends.group(1)), Math.min(second, size - 1));
            if (range.length() > 0) {
                ranges.add(range);
            }
        }
        // Ignore the ranges if they add up to more than the file size. An attacker could otherwise use overlapping
        // ranges to get a huge response (CVE-2011-3192).
        return ranges.stream().mapToLong(ByteRange::length).sum() > size ? Optional.empty() : Optional.of(ranges);
    }

    /**
     * Parses an offset, saturating on overflow, because some clients send a huge number to mean the end of the file.
     */
    private static long number(String digits) {
        try {
            return Long.parseLong(digits);
        } catch (NumberFormatException tooLarge) {
            return Long.MAX_VALUE;
        }
    }
}
