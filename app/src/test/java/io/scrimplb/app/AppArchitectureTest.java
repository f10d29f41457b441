package io.scrimplb.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.testing.PackageTable;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The packages of the application, the only module that knows both the proxy and the cluster. */
final class AppArchitectureTest {
    private static final PackageTable PACKAGES = new PackageTable(
            "io.scrimplb.app",
            "process",
            "process.state",
            "process.program",
            "process.watchdog",
            "process.jvm",
            "process.handover",
            "certificates",
            "config.schema",
            "config",
            "feature.metrics",
            "feature.admin",
            "feature.peers",
            "feature.cluster",
            "feature",
            "local.server",
            "local.files",
            "local",
            "store.database",
            "store",
            "store.embedded",
            "store.postgresql",
            "store.credentials",
            "routing.rollout",
            "routing.registry",
            "routing.control",
            "routing.lease",
            "routing.rollout.service",
            "routing.condition",
            "routing.health",
            "routing.tunnel",
            "routing.tree",
            "routing",
            "containers.engine",
            "containers",
            "deploy",
            "announce",
            "monitoring.metrics",
            "monitoring.accesslog",
            "monitoring.fleet",
            "monitoring.problems",
            "monitoring.doctor",
            "monitoring.alert",
            "monitoring",
            "edge.dns.update",
            "edge.dns",
            "edge.vip",
            "edge.acme",
            "edge.abuse",
            "edge.auth.oidc",
            "edge.auth",
            "edge",
            "orchestrator.actuator",
            "orchestrator.context",
            "orchestrator.scaling",
            "orchestrator",
            "api",
            "api.console",
            "runtime.backend",
            "runtime.balancer",
            "runtime.warmup",
            "runtime",
            "cli.demo",
            "cli");

    @Test
    void everyRequestGoesThroughTheBoundedClient() {
        PackageTable.checkHttpClients(PACKAGES.classes());
    }

    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        PACKAGES.check();
    }

    /** Besides the workers: the control thread, the watchdog, the access log, the admin pools and a shutdown hook. */
    @Test
    void backgroundWorkRunsOnWorkers() {
        assertThat(
                        usersOf(
                                "java.lang.Thread.<init>.*|java.util.Timer\\..*|java.util.concurrent.(Executors\\.|ForkJoinPool\\.|\\w*ThreadPoolExecutor.<init>|ThreadFactory\\.).*"
                                        + "|java.util.concurrent.CompletableFuture.(delayedExecutor|\\w+Async(?!.*Executor)).*"))
                .containsExactlyInAnyOrder(
                        "ThreadWorker",
                        "ControlLoop",
                        "Watchdog",
                        "ProcessControl",
                        "QueuedAccessLog",
                        "AdminServer",
                        "ResourceWorkers",
                        "Terminal");
    }

    /** MovingMembership is itself a membership, which passes each call on. */
    @Test
    void onlyPeersExchangesMessagesWithOtherLoadBalancers() {
        assertThat(usersOf(".*(Membership|MessageSender)\\.send\\(.*"))
                .containsExactlyInAnyOrder("Peers", "MovingMembership");
        assertThat(PACKAGES.classes().stream()
                        .filter(type -> type.isAssignableTo(MembershipEvents.class))
                        .filter(type -> type.tryGetMethod("received", Member.class, String.class, String.class)
                                .isPresent())
                        .map(JavaClass::getSimpleName))
                .containsExactly("Peers");
    }

    /** The classes that call or refer to a method or constructor whose full name matches. */
    private static Set<String> usersOf(String regex) {
        Predicate<String> matches = Pattern.compile(regex).asMatchPredicate();
        return PACKAGES.classes().stream()
                .filter(type -> type.getCodeUnitAccessesFromSelf().stream()
                        .anyMatch(access -> matches.test(access.getTarget().getFullName())))
                .map(type -> type.getName().replaceAll(".*\\.|\\$.*", ""))
                .collect(Collectors.toSet());
    }

    @Test
    void onlyServersAndTheHandoverUseNettyAndNobodyUsesJGroups() {
        PACKAGES.checkUsers(
                "io.netty..",
                "feature.admin",
                "routing.tunnel",
                "edge.dns",
                "process.handover",
                "local.server",
                "local.files",
                "local",
                "containers.engine");
        PACKAGES.checkUsers("org.xbill..", "edge.dns", "edge.dns.update");
        PACKAGES.checkUsers("org.jgroups..");
    }
}
