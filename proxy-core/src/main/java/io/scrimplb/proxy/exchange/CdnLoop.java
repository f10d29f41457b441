package io.scrimplb.proxy.exchange;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;

/**
 * Detects forwarding loops, in which an application sends a request back to the load balancer. Each load balancer
 * appends its name to the {@code CDN-Loop} header (RFC 8586) and counts the existing occurrences. A client that forges
 * the header only gets its own request rejected.
 */
final class CdnLoop {
    /**
     * Maximum number of times that a request may pass through a load balancer before it is rejected as a loop. Several
     * passes can be legitimate, because an application may call another one through the load balancer and copy the
     * incoming headers. Hops from a parent to a child load balancer are counted separately.
     */
    static final int MAX_PASSES = 10;

    /**
     * Maximum number of parent-to-child hops for a request in a tree of load balancers. These hops do not count towards
     * {@code MAX_PASSES}.
     */
    static final int MAX_CHILD_PASSES = 64;

    private static final String CHILD_NAME = "scrimp-child";
    private static final byte[] OWN_AS_CHILD = (CHILD_NAME + "\r\n").getBytes(US_ASCII);
    private static final String NAME = "scrimp";
    private static final byte[] FIELD = "CDN-Loop: ".getBytes(US_ASCII);
    private static final byte[] SEPARATOR = {',', ' '};
    private static final byte[] OWN = (NAME + "\r\n").getBytes(US_ASCII);

    private CdnLoop() {}

    static boolean detected(RequestHead head, boolean fromParent) {
        if (!head.passedOthers) {
            return false;
        }
        HeaderLines lines = head.lines;
        int passes = 0;
        int childPasses = 0;
        for (int i = 0; i < lines.count; i++) {
            if (lines.kind[i] == HeaderField.CDN_LOOP) {
                passes += Ascii.countInList(head.bytes, lines.valueStart[i], lines.valueEnd[i], NAME);
                childPasses += Ascii.countInList(head.bytes, lines.valueStart[i], lines.valueEnd[i], CHILD_NAME);
            }
        }
        return fromParent ? childPasses >= MAX_CHILD_PASSES : passes >= MAX_PASSES;
    }

    /**
     * Returns a {@code CDN-Loop} header line for a request that must not pass through any further load balancer. The
     * line pretends that the loop limit has been reached, so any Scrimp LB rejects the request.
     */
    static String usedUp() {
        return "CDN-Loop: " + (NAME + ", ").repeat(MAX_PASSES - 1) + NAME + "\r\n";
    }

    /**
     * Writes the {@code CDN-Loop} header with this load balancer's name appended. All entries go on one line, because
     * many programs keep only one line of a repeated header.
     */
    static void write(RequestHead head, boolean fromParent, HeadBuffer out) {
        out.put(FIELD);
        if (head.passedOthers) {
            HeaderLines lines = head.lines;
            for (int i = 0; i < lines.count; i++) {
                if (lines.kind[i] == HeaderField.CDN_LOOP && lines.valueEnd[i] > lines.valueStart[i]) {
                    out.put(head.bytes, lines.valueStart[i], lines.valueEnd[i]);
                    out.put(SEPARATOR);
                }
            }
        }
        out.put(fromParent ? OWN_AS_CHILD : OWN);
    }
}
