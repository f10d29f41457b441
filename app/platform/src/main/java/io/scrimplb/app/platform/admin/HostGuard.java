package io.scrimplb.app.platform.admin;

import io.scrimplb.io.Authority;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Protects a loopback admin address against DNS rebinding. An attacker's web page can make its own host name resolve to
 * 127.0.0.1, and then read the admin API through the browser.
 *
 * <p>Such requests still carry the attacker's name in {@code Host}, so this guard allows only loopback names and the
 * configured name. Requests without {@code Host} are allowed too, because they do not come from browsers.
 */
final class HostGuard {
    private static final Pattern LOOPBACK_V4 = Pattern.compile("127(\\.\\d{1,3}){3}");

    private final Set<String> names;

    HostGuard(String configuredHost) {
        Set<String> all = new HashSet<>(Set.of("localhost", "::1", "0:0:0:0:0:0:0:1"));
        all.add(configuredHost.toLowerCase(Locale.ROOT));
        this.names = Set.copyOf(all);
    }

    boolean admits(List<String> hostHeaders) {
        if (hostHeaders.isEmpty()) {
            return true;
        }
        if (hostHeaders.size() > 1) {
            return false;
        }
        String host = Authority.split(hostHeaders.get(0).strip()).bareHost().toLowerCase(Locale.ROOT);
        return names.contains(host) || LOOPBACK_V4.matcher(host).matches();
    }
}
