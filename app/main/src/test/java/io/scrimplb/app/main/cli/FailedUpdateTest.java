package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.OperatedSites.ANNA;
import static io.scrimplb.app.main.cli.OperatedSites.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The commands of a load balancer that cannot update its routes for as long as an application named "heavy" exists. */
@Tag(Part.SLOW)
class FailedUpdateTest {
    private static final String NOT_APPLIED = "change-not-applied";
    private static final String PORT = "port: ORIGIN";

    enum Step {
        PLANNING,
        APPLYING
    }

    @TempDir
    Path directory;

    private OperatedSites sites;
    private CommandedBalancer balancer;

    @BeforeEach
    void start() throws Exception {
        sites = new OperatedSites(directory);
        balancer = sites.balancer;
        sites.save("shop", PORT, "domains: shop.test");
    }

    @AfterEach
    void stop() throws IOException {
        sites.close();
    }

    private static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private void lackMemoryFor(Step step) throws ReflectiveOperationException {
        var core = (BalancerCore) field(LoadBalancer.class, "core").get(balancer.running());
        if (step == Step.PLANNING) {
            field(Registry.class, "clock").set(core.registry(), new FailingClock(core.registry()));
            return;
        }
        core.extend(new BalancerExtension() {
            @Override
            public ProxySpec bind(ProxySpec spec) {
                if (spec.upstreams().stream()
                        .anyMatch(upstream -> upstream.name().equals("heavy"))) {
                    throw new OutOfMemoryError("this stack trace is part of a test");
                }
                return spec;
            }
        });
    }

    /** The planner is a pure function, but the registry reads the clock just before it calls it. */
    private static final class FailingClock extends Clock {
        private final Registry registry;

        FailingClock(Registry registry) {
            this.registry = registry;
        }

        @Override
        public Instant instant() {
            if (StackWalker.getInstance()
                            .walk(frames -> frames.anyMatch(
                                    frame -> frame.getMethodName().equals("planFor")))
                    && registry.definitions().stream()
                            .anyMatch(definition ->
                                    definition.application().name().equals("heavy"))) {
                throw new OutOfMemoryError("this stack trace is part of a test");
            }
            return Instant.now();
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            throw new UnsupportedOperationException();
        }
    }

    /** Returns the error of the reload. */
    private String saveHeavyFile() throws IOException {
        Path fresh = Files.writeString(
                directory.resolve("fresh"), "port: " + balancer.originPort() + "\ndomains: heavy.test\n");
        Files.move(fresh, sites.file("heavy"));
        String error = balancer.refusal("reload");
        sites.awaitProblem(NOT_APPLIED);
        return error;
    }

    private String put(String document, String json) throws IOException {
        var reply = balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", "config/" + document, json.replace('\'', '"'));
        return reply.ok() ? "ok" : reply.body();
    }

    private String putStaticBackend(String name) throws IOException {
        return put(
                "static-backends/" + name,
                "{'address': '127.0.0.1:" + balancer.originPort() + "', 'domains': ['" + name + ".test']}");
    }

    @Test
    void aReloadAndAnEditThatCannotBeAppliedFail() throws Exception {
        lackMemoryFor(Step.PLANNING);

        assertThat(saveHeavyFile()).contains("out of memory");
        assertThat(balancer.refusal("add", "blog=" + balancer.originPort() + ",blog.test"))
                .contains("nothing was changed");
        assertThat(sites.file("blog")).doesNotExist();
    }

    @ParameterizedTest
    @EnumSource
    void removingAFileEndsTheFailureAndOpensNothing(Step step) throws Exception {
        sites.save("admin", PORT, "domains: shop.test", "paths: /admin", PASSWORD);
        lackMemoryFor(step);
        saveHeavyFile();

        assertThat(balancer.command("remove", "admin")).contains("out of memory");
        assertThat(sites.file("admin")).doesNotExist();
        assertThat(sites.stranger("shop.test/admin")).isEqualTo(503);

        assertThat(balancer.command("remove", "heavy")).doesNotContain("out of memory");

        sites.awaitNoProblem(NOT_APPLIED);
        assertThat(sites.stranger("shop.test/")).isEqualTo(200);
        assertThat(sites.stranger("shop.test/admin")).isEqualTo(503);
    }

    @ParameterizedTest
    @EnumSource
    void removingADocumentEndsTheFailure(Step step) throws Exception {
        assertThat(putStaticBackend("other")).isEqualTo("ok");
        lackMemoryFor(step);
        assertThat(putStaticBackend("heavy")).contains("saved, but is not in effect");
        sites.awaitProblem(NOT_APPLIED);

        assertThat(balancer.command("remove", "other")).contains("out of memory");
        assertThat(balancer.command("remove", "heavy")).doesNotContain("out of memory");

        sites.awaitNoProblem(NOT_APPLIED);
        assertThat(sites.stranger("other.test/")).isEqualTo(404);
        assertThat(sites.stranger("shop.test/")).isEqualTo(200);
    }

    @ParameterizedTest
    @EnumSource
    void aPasswordFromTheConsoleIsSavedAndClosesItsSite(Step step) throws Exception {
        lackMemoryFor(step);
        saveHeavyFile();

        assertThat(put("applications/shop", "{'password': '" + ANNA + "'}")).contains("saved, but is not in effect");
        assertThat(sites.stranger("shop.test/")).isEqualTo(503);

        balancer.command("remove", "heavy");
        sites.awaitRefusal("shop.test/", 401);
    }

    @Test
    void aPasswordFromACommandIsNotTakenBack() throws Exception {
        lackMemoryFor(Step.APPLYING);
        saveHeavyFile();

        assertThat(balancer.refusal("add", "shop", "--settings", "{\"password\": \"" + ANNA + "\"}"))
                .contains("out of memory", "stays saved");
        assertThat(sites.stranger("shop.test/")).isEqualTo(503);

        balancer.command("remove", "heavy");
        sites.awaitRefusal("shop.test/", 401);
    }
}
