package io.scrimplb.proxy.spec;

/**
 * A filter that answers a request with a redirect, fixed text or an error. The request is not forwarded.
 *
 * <p>This filter always runs after the other filters, except {@link RewriteSpec}. If several responses match a request,
 * the first response is sent.
 *
 * <p>For ACME challenge paths, the filter always sends a 404. Otherwise, anyone who can configure a response could
 * answer a challenge and obtain a certificate for the host.
 *
 * @param status 200 to 599
 * @param location the {@code Location} header, or empty for none. It supports the same placeholders as other header
 *     values
 * @param type the media type of the body
 * @param body the body, sent as UTF-8 without placeholder expansion
 */
public record RespondSpec(int status, String location, String type, String body) implements FilterSpec {
    public static final String PLAIN_TEXT = "text/plain; charset=utf-8";

    /** A filter that responds with an error status counts as access control, because it can be used to block a path. */
    @Override
    public Protection protection() {
        return status >= 400 ? Protection.ACCESS : Protection.NONE;
    }
}
