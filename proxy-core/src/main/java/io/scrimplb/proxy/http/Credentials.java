package io.scrimplb.proxy.http;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds the headers by which an application might recognize a client. Applications choose the names of such headers
 * freely, so every header counts unless it is known to be impersonal.
 */
public final class Credentials {
    /** The fingerprint of a request without credentials. */
    public static final long NONE = 0;

    /** Lower-case names. One that ends in a hyphen is a prefix. */
    private static final String IMPERSONAL_NAMES = """
            accept- content- if- sec-ch- sec-fetch- sec-gpc sec-purpose cache-control dnt from idempotency-key origin
            pragma priority purpose range referer save-data upgrade-insecure-requests x-requested-with
            baggage sentry-trace traceparent tracestate x-amzn-trace-id x-cloud-trace-context
            b3 x-b3- x-correlation-id x-datadog- x-request-start request-id newrelic
            cdn-loop cloudfront- x-amz-cf-id x-azure-ref x-varnish x-timer fastly-ff
            cf-ipcountry cf-ray cf-visitor forwarded via x-forwarded-scheme x-forwarded-server x-forwarded-ssl
            x-forwarded-method x-forwarded-uri x-original-method x-original-url
            """;

    /** The parameters with which pages version their files, count their pages and track their campaigns. */
    private static final List<String> IMPERSONAL_PARAMETERS = List.of("v=", "ver=", "version=", "page=", "utm_");

    /** Selects the bits in which letters differ, whatever their case. */
    private static final int LETTER = 0x1f;

    /** The impersonal names by their first letter. */
    private static final String[][] IMPERSONAL = IntStream.rangeClosed(0, LETTER)
            .mapToObj(letter -> Stream.of(IMPERSONAL_NAMES.strip().split("\\s+"))
                    .filter(name -> (name.charAt(0) & LETTER) == letter)
                    .toArray(String[]::new))
            .toArray(String[][]::new);

    private static final VarHandle EIGHT_BYTES =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** Random, so that nobody can work out values with the same fingerprint. */
    private static final long MULTIPLIER = ThreadLocalRandom.current().nextLong() | 1;

    private Credentials() {}

    /** Returns a hash of a request's credentials, or {@link #NONE}. */
    public static long fingerprint(RequestHead head) {
        HeaderLines lines = head.lines;
        long hash = NONE;
        for (int i = 0; i < lines.count; i++) {
            int kind = lines.kind[i];
            boolean isOther = kind == HeaderField.OTHER || kind == HeaderField.OTHER_FORWARDING;
            if (kind == HeaderField.AUTHORIZATION || (isOther && !isImpersonal(lines, i))) {
                hash = addLine(hash, lines, i);
            }
        }
        return hash;
    }

    /** Returns whether the query may hold a token, as every parameter does that is not known to be impersonal. */
    public static boolean mayBeInQuery(RequestHead head) {
        for (int at = head.pathEnd; at < head.targetEnd; at++) {
            boolean beginsParameter = at == head.pathEnd || head.bytes[at] == '&' || head.bytes[at] == ';';
            if (beginsParameter && !isImpersonalParameter(head, at + 1)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isImpersonalParameter(RequestHead head, int start) {
        for (int i = 0; i < IMPERSONAL_PARAMETERS.size(); i++) {
            String name = IMPERSONAL_PARAMETERS.get(i);
            int matched = 0;
            while (matched < name.length()
                    && start + matched < head.targetEnd
                    && head.bytes[start + matched] == name.charAt(matched)) {
                matched++;
            }
            if (matched == name.length()) {
                return true;
            }
        }
        return false;
    }

    /** Returns a hash of the headers in which proxies, trusted or not, have named the client, or {@link #NONE}. */
    public static long fingerprintOfAddresses(RequestHead head) {
        HeaderLines lines = head.lines;
        long hash = NONE;
        for (int i = 0; head.namesClient && i < lines.count; i++) {
            if (HeaderField.namesClient(lines.kind[i]) || lines.isForwardingList(i)) {
                hash = addLine(hash, lines, i);
            }
        }
        return hash;
    }

    private static boolean isImpersonal(HeaderLines lines, int line) {
        int start = lines.nameStart[line];
        int length = lines.nameEnd[line] - start;
        for (String name : IMPERSONAL[lines.bytes[start] & LETTER]) {
            boolean fits = length == name.length() || (length > name.length() && name.charAt(name.length() - 1) == '-');
            if (fits && HeaderField.is(lines.bytes, start, name)) {
                return true;
            }
        }
        return false;
    }

    private static long addLine(long before, HeaderLines lines, int line) {
        int at = lines.nameStart[line];
        int end = lines.valueEnd[line];
        long hash = mix(before, end - at);
        for (; at + Long.BYTES <= end; at += Long.BYTES) {
            hash = mix(hash, (long) EIGHT_BYTES.get(lines.bytes, at));
        }
        for (; at < end; at++) {
            hash = mix(hash, lines.bytes[at]);
        }
        return hash | 1;
    }

    private static long mix(long hash, long value) {
        long product = (hash ^ value) * MULTIPLIER;
        return product ^ (product >>> Integer.SIZE);
    }
}
