package io.scrimplb.proxy.spec;

/**
 * A filter that answers a request with a redirect, fixed text or an error. The request is not forwarded.
 *
 * <p>Only {@link RewriteSpec} runs later than this kind of filter. If several filters of this kind match a request, the
 * first one answers.
 *
 * <p>A request for an ACME challenge path gets a 404 instead of the configured response. Otherwise, anyone who can
 * configure this filter could answer a challenge and obtain a certificate for the host.
 *
 * @param status 200 to 599
 * @param location the {@code Location} header, or empty for none. It supports the same placeholders as other header
 *     values
 * @param type the media type of the body
 * @param body the body, sent as UTF-8 without placeholder expansion
 */
public record RespondSpec(int status, String location, String type, String body) implements FilterSpec {
    public static final String PLAIN_TEXT = "text/plain; charset=utf-8";

    /**
     * Classifies this filter as access control if its status is 400 or higher, since a fixed error response is a way to
     * block a path.
     */
    @Override
    public Protection protection() {
        return status >= 400 ? Protection.ACCESS : Protection.NONE;
    }
}
