package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;

/**
 * Lists the headers, cookies and passwords to remove before forwarding a request to an application. This keeps clients
 * from forging headers like {@code Remote-User}, and keeps a backend from using its visitors' sessions.
 *
 * <p>This record comes first in the filter list, but the proxy cannot run it. The caller must replace it with an
 * executable filter.
 *
 * @param headers additional identity headers to remove
 * @param cookies the name prefixes of the cookies to remove
 * @param hidesPassword whether to remove HTTP Basic credentials
 * @param logins the application's login services, which may handle some paths themselves
 */
public record AuthGuardSpec(List<String> headers, List<String> cookies, boolean hidesPassword, List<LoginConfig> logins)
        implements FilterSpec {

    public AuthGuardSpec {
        headers = List.copyOf(headers);
        cookies = List.copyOf(cookies);
        logins = List.copyOf(logins);
    }

    @Override
    public String toString() {
        return "auth";
    }
}
