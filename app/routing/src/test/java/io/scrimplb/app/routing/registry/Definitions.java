package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.List;
import java.util.Optional;

/** Applications with origins, for the tests of the planner's rules. */
public final class Definitions {

    public static final String OPEN = "{}";
    public static final String PUBLIC = "{\"public\": true}";
    public static final String ALLOW = "{\"filters\": [{\"allow\": \"192.0.2.0/24\"}]}";
    public static final String OTHER_ALLOW = ALLOW.replace("192.0.2", "198.51.100");

    private Definitions() {}

    /** @param url a host and a path, such as {@code a.test/admin} */
    public static Application file(String name, String url, String settings, long time) {
        int slash = url.indexOf('/');
        return Application.named(name)
                .withDomains(List.of(url.substring(0, slash)))
                .withPaths(List.of(url.substring(slash)))
                .withPort(3000)
                .withOptions(
                        ApplicationOptions.NONE.withSettings(TestSettings.of(settings.equals(OPEN) ? null : settings)))
                .withOrigin(new Origin(Origin.Kind.FILE, name + ".yaml", time));
    }

    /** A container of the Compose service {@code name}, which listens on port 3000 plus its time. */
    public static Application container(String name, String url, String settings, int time) {
        return file(name, url, settings, time)
                .at(3000 + time, NamedEndpoint.of(name + time, null))
                .withOrigin(new Origin(Origin.Kind.CONTAINER, name, time));
    }

    public static Application stopped(Application container) {
        return container.withPort(Application.NO_PORT);
    }

    /** Looks up a URL on the default port as the proxy does: by the most specific host, and then by the longest path. */
    public static Optional<UpstreamSpec> lookUp(ProxySpec spec, String url) {
        return lookUp(spec, TestCluster.DEFAULT_PORT, url);
    }

    private static Optional<UpstreamSpec> lookUp(ProxySpec spec, int port, String url) {
        String host = url.substring(0, url.indexOf('/'));
        for (String pattern : List.of(host, "*" + host.substring(host.indexOf('.')), "*")) {
            for (String path = url.substring(host.length());
                    ;
                    path = path.substring(0, Math.max(1, path.lastIndexOf('/')))) {
                for (RouteSpec route : spec.routes()) {
                    if (route.listener().equals("" + port)
                            && route.host().equals(pattern)
                            && route.pathPrefixes().contains(path)) {
                        return spec.upstreams().stream()
                                .filter(upstream -> upstream.name().equals(route.upstream()))
                                .findFirst();
                    }
                }
                if (path.equals("/")) {
                    break;
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns "404", "503", or the application's name followed by each access filter that applies to the URL: the users
     * of a password, the networks of a list, or the status of a fixed answer.
     */
    public static String checks(ProxySpec spec, int port, String url) {
        UpstreamSpec upstream = lookUp(spec, port, url).orElse(null);
        if (upstream == null) {
            return "404";
        }
        StringBuilder text = new StringBuilder(upstream.name());
        for (FilterSpec filter : applying(upstream, url)) {
            if (filter instanceof ClosedFilter) {
                return "503";
            } else if (filter instanceof AllowSpec list) {
                text.append(' ').append(String.join(",", list.networks()));
            } else if (filter instanceof AuthSpec auth) {
                text.append(' ')
                        .append(auth.login())
                        .append(String.join(",", auth.users().keySet()));
            } else if (filter instanceof RespondSpec answer) {
                text.append(' ').append(answer.status());
            }
        }
        return text.toString();
    }

    private static List<FilterSpec> applying(UpstreamSpec upstream, String url) {
        return upstream.filters().stream()
                .filter(filter -> !(filter instanceof ConditionalSpec conditional)
                        || (matches(conditional.when(), url)
                                && conditional.unless().stream().noneMatch(unless -> matches(unless, url))))
                .map(FilterSpec::unconditional)
                .toList();
    }

    private static boolean matches(Condition condition, String url) {
        String host = url.substring(0, url.indexOf('/'));
        String path = url.substring(host.length()) + "/";
        return (condition.domains().isEmpty()
                        || condition.domains().stream().anyMatch(domain -> Claims.covers(domain, host)))
                && (condition.paths().isEmpty()
                        || condition.paths().stream()
                                .anyMatch(prefix -> path.startsWith(prefix.replaceFirst("/?$", "/"))));
    }

    /** Returns the key {@code password} for one user, with single quotes. */
    public static String password(String user) {
        return "'password': '" + user + ":$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS'";
    }

    /** Returns the settings with these keys, in which single quotes stand for double ones. */
    public static String keys(String... keys) {
        return ("{" + String.join(", ", keys) + "}").replace('\'', '"');
    }

    /** Returns what a client gets: "404", "503", or the application's name followed by "open" or "protected". */
    public static String answer(ProxySpec spec, String url) {
        return lookUp(spec, url)
                .map(upstream -> upstream.endpoints().isEmpty()
                                || applying(upstream, url).stream().anyMatch(ClosedFilter.class::isInstance)
                        ? "503"
                        : upstream.name()
                                + (upstream.filters().stream().anyMatch(AllowSpec.class::isInstance)
                                                || AuthSpec.isAmong(upstream.filters())
                                        ? " protected"
                                        : " open"))
                .orElse("404");
    }
}
