package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.Set;

/**
 * Lists the headers, cookies and passwords to remove before forwarding a request to an application. This keeps clients
 * from forging headers like {@code Remote-User}, and keeps one application from seeing another's credentials.
 *
 * <p>This record comes first in the filter list, but the proxy cannot run it. The caller must replace it with an
 * executable filter.
 *
 * @param headers additional identity headers to remove
 * @param cookies the name prefixes of the cookies to remove
 * @param users the users whose passwords are removed; may contain {@link #ANY_USER}
 * @param logins the application's login services, which may handle some paths themselves
 * @param ofTenant whether the requests may go to a tenant
 */
public record AuthGuardSpec(
        List<String> headers, List<String> cookies, Set<String> users, List<LoginConfig> logins, boolean ofTenant)
        implements FilterSpec {

    /** Matches all users. It cannot collide with a user name, because names never contain a colon. */
    public static final String ANY_USER = ":";

    public AuthGuardSpec {
        headers = List.copyOf(headers);
        cookies = List.copyOf(cookies);
        users = Set.copyOf(users);
        logins = List.copyOf(logins);
    }

    /** Returns whether the user's password must be withheld from the application. */
    public boolean hidesPasswordOf(String user) {
        return users.contains(user) || users.contains(ANY_USER);
    }

    @Override
    public String toString() {
        return "auth";
    }
}
