package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.Set;

/**
 * Lists the headers and credentials to remove from every request to an application. This keeps clients from forging
 * identity headers, and keeps an application from seeing passwords or session cookies that are meant for another one.
 *
 * <p>The registry makes this the first filter of each application that uses {@code auth} or could receive such
 * credentials. It is only a description, which the load balancer must replace with an executable filter before passing
 * it to the proxy.
 *
 * @param headers the headers that only {@code auth} may set, in addition to the identity headers that the proxy always
 *     removes
 * @param cookies the name prefixes of session cookies
 * @param users the users whose passwords are removed, because they are for an application run by someone else; may
 *     contain {@link #ANY_USER}
 * @param logins the application's authentication services, which may serve their own paths on its hosts
 * @param ofTenant whether a tenant may receive the application's requests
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
