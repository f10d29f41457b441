package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.container;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.Definitions.keys;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.routing.planner.ExportedUpstream;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the planner does for the cache: it keeps an application that is away, and tells its instances apart. */
final class RegistryCacheTest {
    private static final String CACHED = keys("'cache': '5s'");
    private static final String PROTECTED = keys("'cache': '5s'", "'allow': '192.0.2.0/24'");
    private static final Application BLOG = file("blog", "blog.test/", CACHED, 1);
    private static final Application WIKI = file("wiki", "wiki.test/", OPEN, 1);

    private final TestCluster cluster = new TestCluster();

    /** Lets the usual ten minutes pass, for which every application of an absent backend is kept. */
    private void passTenMinutes() {
        cluster.pass(Duration.ofMinutes(10));
    }

    private void tick() {
        cluster.pass(Duration.ofSeconds(2));
    }

    private UpstreamSpec blog() {
        return cluster.upstreamAt("blog.test");
    }

    @Test
    void aCrashedBackendKeepsOnlyItsCachedApplicationsForADay() {
        cluster.backend("home", file("blog", "blog.test/", PROTECTED, 1), WIKI);
        UpstreamSpec before = blog();
        cluster.die("home");

        cluster.pass(Duration.ofMinutes(10).minusSeconds(1));
        assertThat(cluster.applications()).containsExactly("blog", "wiki");
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.applications()).containsExactly("blog");

        cluster.pass(Duration.ofHours(24).minusMinutes(10).minusSeconds(1));
        assertThat(blog().filters()).isEqualTo(before.filters());
        assertThat(blog().connection()).isEqualTo(before.connection());
        assertThat(blog().endpoints()).isEmpty();
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.applications()).isEmpty();
    }

    @Test
    void aBackendThatShutsDownKeepsThemToo() {
        cluster.backend("home", BLOG, WIKI);
        UpstreamSpec before = blog();
        cluster.goodbye("home", BLOG, WIKI);
        cluster.die("home");

        passTenMinutes();
        cluster.pass(Duration.ofHours(23));

        assertThat(cluster.applications()).containsExactly("blog");
        assertThat(blog().filters()).isEqualTo(before.filters());
        cluster.pass(Duration.ofHours(1));
        assertThat(cluster.applications()).isEmpty();
    }

    @Test
    void theStatusSaysWhenTheApplicationWillBeDropped() {
        cluster.backend("home", BLOG).die("home");
        var expected = cluster.clock.instant().plus(Duration.ofDays(1));

        tick();
        assertThat(cluster.registry.status().applications().get(0).forgottenAt())
                .isEqualTo(expected);
        passTenMinutes();
        assertThat(cluster.registry.status().applications().get(0).forgottenAt())
                .isEqualTo(expected);
    }

    @Test
    void itCountsAgainstTheVirtualIpNoLongerThanWithoutTheCache() {
        cluster.backend("home", BLOG).die("home");
        tick();
        assertThat(cluster.registry.status().lostApplications()).isOne();

        passTenMinutes();

        assertThat(cluster.registry.status().lostApplications()).isZero();
    }

    @Test
    void itsAddressIsNotTriedAnyLongerThanWithoutTheCache() {
        cluster.backend("home", BLOG).die("home");

        passTenMinutes();
        cluster.registry.checked(cluster.endpoint("home"), true);

        assertThat(cluster.registry.takeEndpointsToCheck()).isEmpty();
        assertThat(blog().endpoints()).isEmpty();
        assertThat(cluster.registry.backendsToSave()).isEmpty();
    }

    @Test
    void theCacheMayComeFromTheConsoleAndTurningItOffEndsTheWait() {
        cluster.decide("applications", "wiki", "{'cache': true}");
        cluster.backend("home", WIKI).die("home");
        passTenMinutes();
        assertThat(cluster.applications()).containsExactly("wiki");

        cluster.decide("applications", "wiki", "{'cache': false}");
        tick();

        assertThat(cluster.applications()).isEmpty();
    }

    @Test
    void removingTheApplicationEndsTheWaitAtOnce() {
        cluster.announce("lb");
        cluster.backend("home", BLOG).die("home");
        passTenMinutes();

        cluster.remove("lb", "blog");

        assertThat(cluster.routes()).isEmpty();
    }

    @Test
    void revokingTheBackendEndsTheWaitAtOnce() {
        cluster.limited("home", TestCluster.token("blog.test"), BLOG).die("home");
        passTenMinutes();
        assertThat(cluster.routes()).isNotEmpty();

        cluster.registry.admitOnly(facts -> facts.claims().equals(Claims.UNLIMITED));

        assertThat(cluster.routes()).isEmpty();
    }

    @Test
    void aBackendThatReturnsWithoutTheApplicationHasRemovedIt() {
        cluster.backend("home", BLOG, WIKI).die("home");
        passTenMinutes();

        cluster.nextRun("home", WIKI);

        assertThat(cluster.applications()).containsExactly("wiki");
    }

    @Test
    void soHasOneThatReturnsFromAnotherAddress() {
        cluster.backend("home", BLOG).die("home");
        tick();

        cluster.backendAt("home", "10.0.7.7", WIKI);
        passTenMinutes();

        assertThat(cluster.applications()).containsExactly("wiki");
    }

    @Test
    void theSameProcessGetsAllItsApplicationsBackAfterAPartition() {
        cluster.backend("home", BLOG, WIKI).die("home");
        passTenMinutes();

        cluster.backend("home", BLOG, WIKI);
        assertThat(cluster.membersAt("blog.test")).containsExactly("home");
        assertThat(cluster.membersAt("wiki.test")).containsExactly("home");

        cluster.die("home");
        passTenMinutes();
        assertThat(cluster.applications()).containsExactly("blog");
    }

    @Test
    void anApplicationThatHasMovedDoesNotComeBackWhenItIsRemovedThere() {
        cluster.backend("home", BLOG).die("home");
        passTenMinutes();
        cluster.backend("cloud", BLOG);
        tick();

        cluster.announce("cloud");

        assertThat(cluster.routes()).isEmpty();
    }

    @Test
    void theLastReplicaToLeaveKeepsTheApplication() {
        cluster.backend("one", BLOG).backend("two", BLOG).die("one");
        tick();
        cluster.die("two");

        passTenMinutes();

        assertThat(cluster.applications()).containsExactly("blog");
    }

    @Test
    void evenALimitedBackendTakesTheRouteAtOnce() {
        cluster.backend("home", BLOG).die("home");
        passTenMinutes();

        cluster.limited("guest", TestCluster.token("blog.test"), file("news", "blog.test/", OPEN, 2));

        assertThat(blog().name()).isEqualTo("news");
    }

    @Test
    void aTcpApplicationTakesThePortAtOnce() {
        cluster.backend("home", BLOG.withListenPort(8100)).die("home");
        passTenMinutes();

        cluster.backend("cloud", TestCluster.tcp("db", 8100));

        assertThat(cluster.listeners()).contains("8100 Tcp").doesNotContain("8100 Http");
    }

    @Test
    void itsProtectedRouteStaysClosedToAnOpenApplicationAndAfterTheDay() {
        cluster.backend("home", file("blog", "blog.test/", PROTECTED, 1)).die("home");
        passTenMinutes();

        cluster.backend("cloud", file("news", "blog.test/", OPEN, 2));
        assertThat(Definitions.checks(cluster.registry.spec(), 8080, "blog.test/"))
                .isEqualTo("blog 192.0.2.0/24");

        cluster.pass(Duration.ofDays(1));
        assertThat(Definitions.checks(cluster.registry.spec(), 8080, "blog.test/"))
                .isEqualTo("503");
    }

    @Test
    void aRefusedDefinitionClosesTheRoute() {
        cluster.backend("home", BLOG).die("home");
        passTenMinutes();

        cluster.backend("cloud", file("news", "blog.test/", OPEN, 2).closed(0));
        tick();

        assertThat(Definitions.checks(cluster.registry.spec(), 8080, "blog.test/"))
                .isEqualTo("503");
    }

    @Test
    void aStoppedContainerKeepsItsFilters() {
        Application running = container("blog", "blog.test/", PROTECTED, 1);
        cluster.backend("home", running);
        UpstreamSpec before = blog();

        cluster.announce("home", Definitions.stopped(running));
        cluster.pass(Duration.ofHours(24));

        assertThat(blog().endpoints()).isEmpty();
        assertThat(blog().filters()).isEqualTo(before.filters());
        assertThat(blog().connection()).isEqualTo(before.connection());
    }

    @Test
    void theCacheForAllApplicationsLeavesTcpAlone() {
        cluster.decide("defaults", "applications", "{'cache': true, 'filters': [{'cache': '5s'}]}");
        cluster.backend("home", TestCluster.tcp("db", 8100));
        assertThat(cluster.registry.spec().upstreams().get(0).filters()).isEmpty();

        cluster.die("home");
        passTenMinutes();

        assertThat(cluster.applications()).isEmpty();
    }

    // ---- Instances

    @Test
    void aContainerThatIsCreatedAgainAtTheSameAddressIsAnotherEndpoint() {
        Application first = container("blog", "blog.test/", CACHED, 1);
        cluster.backend("home", first);
        UpstreamSpec before = blog();

        cluster.announce("home", first.withOrigin(new Origin(Origin.Kind.CONTAINER, "blog", 2)));

        assertThat(blog().endpoints().get(0).instance())
                .isNotEqualTo(before.endpoints().get(0).instance());
    }

    @Test
    void soIsOneThatItsBackendSaysHasBeenReplaced() {
        cluster.backend("home", BLOG);
        UpstreamSpec before = blog();

        cluster.announce("home", BLOG.asInstance("deploy-1"));

        assertThat(blog().endpoints().get(0).instance())
                .isNotEqualTo(before.endpoints().get(0).instance());
    }

    @Test
    void savingAFileWithoutChangesChangesNothing() {
        cluster.backend("home", BLOG);
        UpstreamSpec before = blog();

        cluster.announce("home", file("blog", "blog.test/", CACHED, 2));

        assertThat(blog()).isEqualTo(before);
    }

    @Test
    void aContainersHealthDoesNotMakeItAnotherInstance() {
        Application healthy = container("blog", "blog.test/", CACHED, 1);
        cluster.backend("home", healthy);
        UpstreamSpec before = blog();

        cluster.announce(
                "home", healthy.at(3001, NamedEndpoint.of("blog1", null).withUnhealthy(true)));

        assertThat(blog().filters()).isEqualTo(before.filters());
        assertThat(blog().endpoints())
                .usingRecursiveFieldByFieldElementComparatorIgnoringFields("unproven")
                .isEqualTo(before.endpoints());
    }

    @Test
    void withoutTheCacheInstancesAreNotToldApart() {
        cluster.backend("home", WIKI);
        long revision = cluster.registry.spec().revision();

        cluster.announce("home", WIKI.asInstance("deploy-1"));

        assertThat(cluster.registry.spec().revision()).isEqualTo(revision);
    }

    // ---- Trees

    private static Application ofChild(Application application, Branch.State state) {
        return application.withBranch(new Branch(List.of("child"), 1, 100, state, false, ""));
    }

    @Test
    void onlyTheLevelNextToTheApplicationCaches() {
        cluster.backend("home", BLOG);
        ExportedUpstream exported = cluster.registry.plan().served().get(0);
        TestCluster parent = new TestCluster();
        parent.decide("defaults", "applications", "{'cache': true, 'filters': [{'cache': '1h'}]}");

        Application announced = BLOG.withSettings(exported.versions().get(0).settings());
        parent.backend("child", ofChild(announced, Branch.State.FIT));

        assertThat(CacheSpec.isOn(blog().filters())).isTrue();
        assertThat(CacheSpec.isOn(parent.upstreamAt("blog.test").filters())).isFalse();
        parent.die("child");
        parent.pass(Duration.ofMinutes(10));
        assertThat(parent.applications()).isEmpty();
    }

    @Test
    void aChildStillOffersACachedApplicationThatIsAway() {
        cluster.backend("home", BLOG, WIKI).die("home");

        List<ExportedUpstream> served = cluster.registry.plan().served();

        assertThat(served).extracting(ExportedUpstream::hasOnlyLastCopies).containsExactly(true, false);
        assertThat(served.get(0).versions()).hasSize(1);
        assertThat(served.get(1).versions()).isEmpty();
    }

    @Test
    void aChildWithOnlyLastCopiesYieldsItsRouteAtTheParent() {
        Application down = file("blog", "blog.test/", OPEN, 1).at(3000, NamedEndpoint.of(Branch.DOWN, null));
        cluster.backend("child", ofChild(down, Branch.State.DOUBTED));
        assertThat(cluster.membersAt("blog.test")).containsExactly("child?");
        assertThat(cluster.registry.status().applications().get(0).endpoints()).isEmpty();
        assertThat(cluster.registry.plan().served().get(0).hasOnlyLastCopies()).isTrue();

        cluster.backend("other", ofChild(file("news", "blog.test/", OPEN, 1), Branch.State.FIT));

        assertThat(blog().name()).isEqualTo("news");
    }
}
