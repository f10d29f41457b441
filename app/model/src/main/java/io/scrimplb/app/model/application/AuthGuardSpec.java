package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.Set;

/**
 * What an application must not get from its clients, whatever conditions its filters have. The registry makes it the first filter of each
 * application that has {@code auth}, or that could get something meant for one. The load balancer replaces it by a filter; the proxy
 * refuses it as it is.
 *
 * @param headers headers that only {@code auth} may set here, beyond the identity headers that the proxy removes from all requests
 * @param cookies beginnings of the names of session cookies
 * @param users those whose passwords are for another owner; may have {@link #ANY_USER}
 * @param logins those that the application uses, and that may answer paths of their own on its hosts
 * @param ofTenant whether a tenant may get the application's requests
 */
public record AuthGuardSpec(
        List<String> headers, List<String> cookies, Set<String> users, List<LoginConfig> logins, boolean ofTenant)
        implements FilterSpec {

    /** Stands for all users. No name has a colon. */
    public static final String ANY_USER = ":";

    public AuthGuardSpec {
        headers = List.copyOf(headers);
        cookies = List.copyOf(cookies);
        users = Set.copyOf(users);
        logins = List.copyOf(logins);
    }

    /** Whether the application must not get the password of a user. */
    public boolean hidesPasswordOf(String user) {
        return users.contains(user) || users.contains(ANY_USER);
    }

    @Override
    public String toString() {
        return "auth";
    }
}
