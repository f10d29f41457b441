package io.scrimplb.app.main;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rules for all modules of {@code app}, and the order of the shared packages. Each feature module orders its packages in its own test. */
@Tag(Part.SLOW)
final class AppArchitectureTest {
    private static final PackageTable PACKAGES = new PackageTable(
            "io.scrimplb.app",
            "model.problem",
            "model.schema",
            "model.application",
            "platform.metrics",
            "platform.process",
            "platform.certificates",
            "platform.process.jvm",
            "platform.process.program",
            "platform.process.state",
            "platform.process.disk",
            "platform.config.file",
            "platform.config.settings",
            "platform.config.application",
            "platform.config",
            "platform.config.load",
            "platform.admin",
            "platform.cli",
            "platform.cluster",
            "platform.dnsprovider",
            "platform.feature",
            "platform.peers",
            "platform.process.handover",
            "platform.process.watchdog",
            "platform.store",
            "platform.store.credentials",
            "platform.api",
            "platform.store.embedded",
            "platform.upgrade",
            "routing.catalogue",
            "routing.local.server",
            "routing.local",
            "routing.rollout",
            "routing.planner",
            "routing.registry",
            "routing.condition",
            "routing.control",
            "routing",
            "routing.health",
            "routing.lease",
            "routing.rollout.service",
            "routing.status",
            "routing.loss",
            "routing.api",
            "routing.traffic",
            "routing.problems",
            "routing.tunnel",
            "roles.backend",
            "roles.balancer",
            "main",
            "main.backend",
            "main.balancer",
            "main.demo",
            "main.warmup",
            "main.runtime",
            "main.cli",
            "main.nativeimage");

    @Test
    void everyRequestGoesThroughTheBoundedClient() {
        PackageTable.checkHttpClients(PACKAGES.classes());
    }

    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        PACKAGES.checkExcept(BuiltModules.names());
    }

    @Test
    void noPackagesDependOnEachOtherInACycle() {
        slices().matching("io.scrimplb.app.(**)").should().beFreeOfCycles().check(PACKAGES.classes());
    }

    @Test
    void onlyMainUsesAFeatureModule() {
        for (String module : BuiltModules.names()) {
            String packages = "io.scrimplb.app." + module + "..";
            noClasses()
                    .that()
                    .resideOutsideOfPackages(packages, "io.scrimplb.app.main..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage(packages)
                    .check(PACKAGES.classes());
        }
    }

    /** Besides the workers: the control thread, the watchdog, the access log, the admin and disk pools and a shutdown hook. */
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
                        "ResourceWorkers",
                        "DiskQueue",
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
                "platform.admin",
                "routing.tunnel",
                "fleet.dns",
                "platform.process.disk",
                "platform.process.handover",
                "routing.local.server",
                "files.catalogue",
                "files.disk",
                "files.php",
                "files.server",
                "routing.local",
                "hosting.containers.engine",
                "main.nativeimage");
        PACKAGES.checkUsers("org.xbill..", "fleet.dns", "platform.dnsprovider");
        PACKAGES.checkUsers("org.jgroups..");
    }

    /** CONTRIBUTING.md gives the reason for each. */
    @Test
    void onlyTheListedClassesUseInternalInterfaces() {
        assertThat(PACKAGES.usersOfInternals()).containsExactlyInAnyOrder("Main", "SignalLoop", "RunningRole");
    }
}
