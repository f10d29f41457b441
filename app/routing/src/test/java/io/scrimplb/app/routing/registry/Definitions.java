package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.List;
import java.util.Optional;

/** Applications with origins, for the tests of the planner's rules. */
public final class Definitions {

    public static final String OPEN = "{}";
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
        String host = url.substring(0, url.indexOf('/'));
        for (String pattern : List.of(host, "*" + host.substring(host.indexOf('.')), "*")) {
            for (String path : List.of(url.substring(host.length()), "/")) {
                for (RouteSpec route : spec.routes()) {
                    if (route.listener().equals("" + TestCluster.DEFAULT_PORT)
                            && route.host().equals(pattern)
                            && route.pathPrefixes().contains(path)) {
                        return spec.upstreams().stream()
                                .filter(upstream -> upstream.name().equals(route.upstream()))
                                .findFirst();
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Returns what a client gets: "404", "503", or the application's name followed by "open" or "protected". */
    public static String answer(ProxySpec spec, String url) {
        return lookUp(spec, url)
                .map(upstream -> upstream.endpoints().isEmpty()
                        ? "503"
                        : upstream.name()
                                + (upstream.filters().stream().anyMatch(AllowSpec.class::isInstance)
                                                || AuthSpec.isAmong(upstream.filters())
                                        ? " protected"
                                        : " open"))
                .orElse("404");
    }
}
