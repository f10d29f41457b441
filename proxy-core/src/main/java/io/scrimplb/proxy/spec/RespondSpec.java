package io.scrimplb.proxy.spec;

/**
 * A filter that answers with a redirect, fixed text or an error instead of forwarding the request. It runs after all
 * other filters except {@link RewriteSpec}. If several match, the first one answers.
 *
 * <p>ACME challenge paths always get a 404, so that this filter cannot be abused to obtain a certificate.
 *
 * @param status 200 to 599
 * @param location the {@code Location} header, or empty for none; supports the usual header placeholders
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
