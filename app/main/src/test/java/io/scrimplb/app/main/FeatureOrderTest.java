package io.scrimplb.app.main;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;

import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.feature.Features;
import io.scrimplb.app.platform.process.Recording;
import io.scrimplb.app.roles.backend.BackendCore;
import io.scrimplb.app.roles.balancer.AccessLogSlot;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.testing.Part;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the order in which the features of all modules open, start, leave and stop with {@code recordings/features}.
 * Each step lists the features that do something in it. After an intended change, run this test with {@code
 * -Dscrimp.write-recordings}.
 */
@Tag(Part.SLOW)
final class FeatureOrderTest {
    @TempDir
    Path directory;

    @Test
    void aLoadBalancerKeepsTheRecordedOrder() throws Exception {
        assumeModules(FLEET);
        LoadedConfig loaded = load(Role.LOAD_BALANCER, """
                load-balancer-config:
                  state-dir: %s
                  virtual-ip: {address: 192.0.2.10/24, interface: eth0}
                  parents: {provider: manual, provider-config: {addresses: '127.0.0.1:1'}, cluster-secret: %s}
                """.formatted(
                        directory.resolve("state"), ClusterSecret.generate().reveal()));
        var core = new BalancerCore(
                loaded,
                ClusterIdentity.ofLoadBalancer(loaded.config()),
                new ListenDefaults(InetAddress.getLoopbackAddress(), 0, 0),
                ProxyEngine.create(ProxyOptions.defaults()),
                new AccessLogSlot(),
                ScrimpModules.directoryServers(),
                false);
        ScrimpModules.ALL.forEach(module -> module.addTo(core));

        try (Features features = core.assemble()) {
            Recording.assertUnchanged("features/load-balancer.txt", describe(features, FeatureGroup.BALANCER_ORDER));
        }
    }

    @Test
    void aBackendKeepsTheRecordedOrder() throws Exception {
        LoadedConfig loaded = load(Role.BACKEND, "provider: manual\nprovider-config: {addresses: '127.0.0.1:1'}");
        var core = new BackendCore(
                loaded,
                ClusterIdentity.of(loaded.config().cluster(), Role.BACKEND, Optional.empty()),
                Optional.empty(),
                ScrimpModules.directoryServers());
        ScrimpModules.ALL.forEach(module -> module.addTo(core));

        try (Features features = core.assemble()) {
            Recording.assertUnchanged("features/backend.txt", describe(features, FeatureGroup.BACKEND_ORDER));
        }
    }

    private LoadedConfig load(Role role, String keys) throws Exception {
        Path file = Files.writeString(
                directory.resolve("scrimp.yaml"),
                "bind-address: 127.0.0.1\ncluster-secret: "
                        + ClusterSecret.generate().reveal() + "\n" + keys);
        return new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(role), Overrides.NONE));
    }

    private static String describe(Features features, FeatureGroup.Order order) throws ReflectiveOperationException {
        return describe("open", features.all())
                + describe("start", features.inOrder(order.starting()))
                + describe("leave", features.inOrder(order.leaving()))
                + describe("close", features.inOrder(order.stopping()));
    }

    private static String describe(String step, List<Feature> order) throws ReflectiveOperationException {
        StringBuilder text = new StringBuilder(Recording.HEADING + step + "\n");
        for (Feature feature : order) {
            if (Stream.of(feature.getClass().getMethods())
                    .anyMatch(method -> method.getName().equals(step) && method.getDeclaringClass() != Feature.class)) {
                text.append(name(feature)).append('\n');
            }
        }
        return text.toString();
    }

    /** A feature such as {@link Feature#onOpen} is named after the class of the lambda or object that it wraps. */
    private static String name(Feature feature) throws ReflectiveOperationException {
        if (!feature.getClass().isAnonymousClass()) {
            return feature.getClass().getSimpleName();
        }
        Field wrapped = feature.getClass().getDeclaredFields()[0];
        wrapped.setAccessible(true);
        return "a step of " + wrapped.get(feature).getClass().getNestHost().getSimpleName();
    }
}
