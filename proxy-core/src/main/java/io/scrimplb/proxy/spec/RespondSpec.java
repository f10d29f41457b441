package io.scrimplb.proxy.spec;

/**
 * Sends a redirect, fixed text or error instead of forwarding the request.
 *
 * <p>Regardless of its position, this filter runs after all other filters except {@link RewriteSpec}. If several
 * responses apply, the first wins.
 *
 * <p>For ACME challenge paths, the filter always sends a 404. Otherwise, anyone who can configure a response could
 * answer a challenge and obtain a certificate for the host.
 *
 * @param status 200 to 599
 * @param location the {@code Location} header, which may use the same placeholders as header values; empty for none
 * @param type the media type of the body
 * @param body the body, sent as UTF-8 without placeholder expansion
 */
public record RespondSpec(int status, String location, String type, String body) implements FilterSpec {
    public static final String PLAIN_TEXT = "text/plain; charset=utf-8";

    /**
     * Counts this filter as access control if it sends an error status, because such a response is a way to block paths
     * of the application.
     */
    @Override
    public Protection protection() {
        return status >= 400 ? Protection.ACCESS : Protection.NONE;
    }
}
