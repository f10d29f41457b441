package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.Set;

/**
 * Lists what to strip from an application's requests. Headers that identify the user are stripped so that clients
 * cannot forge them. Passwords and session cookies are stripped so that they do not leak between applications.
 *
 * <p>Where needed, the registry puts this record first in an application's list of filters. The record is only a
 * description that the proxy cannot run, so it must be replaced with a real filter before the proxy gets the list.
 *
 * @param headers additional identity headers to strip
 * @param cookies the name prefixes of the cookies to strip
 * @param users the users whose passwords are stripped; may contain {@link #ANY_USER}
 * @param logins the application's login services, which may need to handle some paths on the application's hosts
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
