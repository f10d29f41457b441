package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.HomePages;
import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.health.Responsiveness.Slowness;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.QuicPeer;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** An application that keeps its visitors waiting is reported, and one with long polls is not. */
final class SlowApplicationTest {
    private enum Way {
        HTTP1_CLOSING,
        HTTP1_RESETTING,
        HTTP2,
        HTTP3,
        TUNNEL
    }

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final RecordingAccessLog log = proxy.logged();
    private final HttpEndpoint site = proxy.with(HttpEndpoint.start(this::serve));
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final CompletableFuture<Void> polled = new CompletableFuture<>();
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicInteger homePages = new AtomicInteger();
    private volatile boolean homePageHangs;
    private boolean hasHung;

    private void serve(EndpointExchange exchange) throws IOException {
        String target = exchange.target();
        if (target.equals("/") && homePageHangs) {
            exchange.discardUntilClosed();
        } else if (target.equals("/")) {
            exchange.send(200, "home");
            homePages.incrementAndGet();
        } else if (target.equals("/wait")) {
            waiting.incrementAndGet();
            released.join();
            exchange.send(200, "late");
        } else if (target.equals("/poll")) {
            waiting.incrementAndGet();
            polled.join();
            exchange.send(200, "news");
        } else if (target.equals("/events")) {
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n");
            exchange.discardUntilClosed();
        } else if (target.equals("/upload")) {
            waiting.incrementAndGet();
            exchange.discardUntilClosed();
        } else if (target.endsWith(".css")) {
            exchange.send(200, "static", "Last-Modified: Fri, 01 May 2026 12:00:00 GMT");
        } else {
            exchange.send(200, "quick");
        }
    }

    @AfterEach
    void release() {
        polled.complete(null);
        released.complete(null);
    }

    private void startHanging() {
        hasHung = true;
        homePageHangs = true;
        proxy.start(SpecBuilder.webTo(site.address()));
    }

    private RawClient visit() throws IOException {
        int before = waiting.get();
        RawClient visitor = proxy.client().head("GET /wait HTTP/1.1", "Host: a.test");
        await().until(() -> waiting.get() > before);
        return visitor;
    }

    /** Returns the action by which the visitor leaves. */
    private AutoCloseable visit(Way way) throws Exception {
        if (way == Way.HTTP2) {
            H2Client client = proxy.with(H2Client.connect(proxy.web()));
            int stream = client.get("a.test", "/wait");
            await().until(() -> waiting.get() == 1);
            return () -> client.send(H2Frame.reset(stream, H2Frame.CANCEL));
        }
        if (way == Way.HTTP3) {
            QuicPeer client = proxy.with(new QuicPeer(proxy.address(SpecBuilder.WEB + "/http3"), "localhost"));
            client.get("a.test", "/wait");
            await().until(() -> waiting.get() == 1);
            return client;
        }
        RawClient client = visit();
        return way == Way.HTTP1_RESETTING ? client::reset : client;
    }

    /** Lets the time of some rounds pass. The first call only begins a round. A home page that comes is in time. */
    private void pass(int rounds) {
        for (int i = 0; i < rounds; i++) {
            proxy.step(Responsiveness.ROUND);
            proxy.server().probeHomePages();
            proxy.step(Duration.ZERO);
            if (!hasHung) {
                await().until(() -> !HomePages.areAwaitedBy(proxy.server()));
            }
        }
    }

    /** Begins a round, and waits until the application has sent its home page. */
    private void passUntilHomePage() {
        int before = homePages.get();
        pass(1);
        await().until(() -> homePages.get() > before);
    }

    private Collection<Slowness> slow() {
        return proxy.server().slowApplications().values();
    }

    private long failedRequests() {
        return proxy.server().traffic().applications().stream()
                .mapToLong(ApplicationCounters::failedRequests)
                .sum();
    }

    @ParameterizedTest
    @EnumSource
    void aHangingApplicationIsSlowAndFailsTheVisitorWhoGivesUp(Way way) throws Exception {
        if (way == Way.HTTP3) {
            proxy.overHttp3();
        } else if (way == Way.TUNNEL) {
            proxy.throughTunnel();
        }
        startHanging();
        AutoCloseable visitor = visit(way);

        pass(8);
        assertThat(slow()).isEmpty();
        pass(1);
        assertThat(slow()).containsExactly(Slowness.NO_ANSWER);
        assertThat(log.isEmpty()).as("the request is not cut").isTrue();
        visitor.close();

        AccessRecord logged = log.next();
        assertThat(logged.error()).isEqualTo(ErrorCause.NO_ANSWER);
        assertThat(RequestSeverity.of(logged.status(), logged.error(), false)).isEqualTo(RequestSeverity.FAILED);
        assertThat(failedRequests()).isEqualTo(1);
    }

    @Test
    void aQuietSiteStaysSlowWithoutVisitorsAndRecoversWithoutThem() throws Exception {
        startHanging();
        RawClient visitor = visit();
        proxy.step(Responsiveness.LONG_WAIT);
        visitor.reset();
        log.next();

        pass(20);
        assertThat(slow()).containsExactly(Slowness.NO_ANSWER);

        await().until(() -> site.requests() > 1);
        homePageHangs = false;
        await().until(() -> {
            pass(1);
            return slow().isEmpty();
        });
    }

    @Test
    void aClientThatHasOnlyStoppedSendingStillGetsItsResponseAndIsLoggedOnce() throws Exception {
        startHanging();
        RawClient visitor = visit();
        pass(2);
        visitor.halfClose();
        assertThat(log.next().error()).isEqualTo(ErrorCause.NO_ANSWER);

        release();

        assertThat(visitor.response().status()).isEqualTo(200);
        proxy.awaitNothingInFlight();
        assertThat(log.isEmpty()).isTrue();
        assertThat(failedRequests()).isEqualTo(1);
    }

    @Test
    void aLateResponseToAPatientVisitorIsNoFailure() throws Exception {
        startHanging();
        RawClient visitor = visit().halfClose();
        proxy.step(Duration.ZERO);
        pass(4);

        release();

        assertThat(visitor.response().status()).isEqualTo(200);
        assertThat(log.next().error()).isNull();
        assertThat(failedRequests()).isZero();
    }

    @Test
    void longPollsCauseNoAlarmInTenMinutesNorWhenTheirTabsClose() throws Exception {
        proxy.start(SpecBuilder.webTo(site.address()));
        List<RawClient> tabs = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            tabs.add(visit());
        }

        for (int i = 0; i < 60; i++) {
            passUntilHomePage();
            if (i % 2 == 1) {
                tabs.remove(0).reset();
                assertThat(log.next().error()).isEqualTo(ErrorCause.CLIENT_ABORTED);
            }
            pass(1);
            assertThat(slow()).isEmpty();
        }

        assertThat(failedRequests()).isZero();
        assertThat(homePages).as("one request in ten seconds").hasValue(60);
    }

    @Test
    void eventStreamsSlowUploadsAndAnImpatientClientDoNotCountAsWaiting() throws Exception {
        startHanging();
        proxy.client().head("GET /events HTTP/1.1", "Host: a.test").responseHead();
        RawClient uploader = proxy.client()
                .head("POST /upload HTTP/1.1", "Host: a.test", "Content-Length: 10000000")
                .send("x".repeat(1000));
        await().until(() -> waiting.get() == 1);
        RawClient impatient = visit();
        proxy.step(Duration.ofSeconds(1));
        impatient.reset();
        assertThat(log.next().error()).isEqualTo(ErrorCause.CLIENT_ABORTED);

        for (int i = 0; i < 6; i++) {
            uploader.send("x".repeat(10_000));
            pass(1);
        }

        assertThat(slow()).isEmpty();
        assertThat(site.requests()).isEqualTo(3);
        assertThat(log.isEmpty()).isTrue();
    }

    private RawClient visitFrom(int client, String accept) throws IOException {
        int before = waiting.get();
        RawClient visitor = proxy.client()
                .head("GET /wait HTTP/1.1", "Host: a.test", "Accept: " + accept, "X-Forwarded-For: 192.0.2." + client);
        await().until(() -> waiting.get() > before);
        return visitor;
    }

    private List<RawClient> visitBehindAQuickHomePage(int clients, String accept) throws IOException {
        proxy.start(SpecBuilder.webTo(site.address()).trusted("127.0.0.0/8"));
        List<RawClient> visitors = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            visitors.add(visitFrom(i % clients, accept));
        }
        return visitors;
    }

    private void passWithQuickHomePage(int rounds) {
        for (int i = 0; i < rounds; i += 2) {
            passUntilHomePage();
            pass(1);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, true", "1, false"})
    void visitorsWhoGiveUpBehindAQuickHomePageMakeItSlowIfTheyAreSeveral(int clients, boolean isSlow) throws Exception {
        List<RawClient> visitors = visitBehindAQuickHomePage(clients, "*/*");
        passWithQuickHomePage(6);
        assertThat(slow()).isEmpty();

        for (RawClient visitor : visitors) {
            visitor.reset();
            log.next();
        }
        pass(3);

        assertThat(slow()).hasSize(isSlow ? 1 : 0);
        assertThat(failedRequests()).isEqualTo(isSlow ? 4 : 0);
        pass(8);
        assertThat(slow()).isEmpty();
    }

    @Test
    void severalUsersMayCloseTheTabsOfAnApplicationThatHasAnsweredALongPoll() throws Exception {
        List<RawClient> tabs = visitBehindAQuickHomePage(3, "*/*");
        RawClient poll = proxy.client().head("GET /poll HTTP/1.1", "Host: a.test");
        await().until(() -> waiting.get() > tabs.size());
        passWithQuickHomePage(6);
        polled.complete(null);
        assertThat(poll.response().status()).isEqualTo(200);
        log.next();

        for (RawClient tab : tabs) {
            tab.reset();
            assertThat(log.next().error()).isEqualTo(ErrorCause.CLIENT_ABORTED);
        }
        pass(3);

        assertThat(slow()).isEmpty();
    }

    @Test
    void theFirstAnsweredLongPollExcusesTheTabsThatWereClosedBeforeIt() throws Exception {
        List<RawClient> tabs = visitBehindAQuickHomePage(3, "*/*");
        RawClient poll = proxy.client().head("GET /poll HTTP/1.1", "Host: a.test");
        await().until(() -> waiting.get() > tabs.size());
        passWithQuickHomePage(6);
        for (RawClient tab : tabs) {
            tab.reset();
            log.next();
        }

        polled.complete(null);
        assertThat(poll.response().status()).isEqualTo(200);
        pass(3);

        assertThat(slow()).isEmpty();
    }

    @Test
    void severalBrowsersMayWaitForAReportWhileOneOtherPageIsQuick() throws Exception {
        visitBehindAQuickHomePage(3, "text/html");

        passWithRequestsFor("/a", "/a", "/a", "/a", "/a");

        assertThat(slow()).isEmpty();
    }

    @Test
    void browsersThatWaitForPagesBehindAQuickHomePageMakeItSlow() throws Exception {
        visitBehindAQuickHomePage(3, "text/html,*/*");

        passWithQuickHomePage(6);

        assertThat(slow()).containsExactly(Slowness.NO_ANSWER);
    }

    @Test
    void anApplicationThatHoldsEveryRequestIsNotSlowWhileItAnswersThem() throws Exception {
        startHanging();
        RawClient poll = visit();
        pass(6);
        release();
        assertThat(poll.response().status()).isEqualTo(200);

        for (int i = 0; i < 30; i++) {
            pass(1);
            assertThat(slow()).isEmpty();
        }
        assertThat(site.requests()).as("the poll, and one request of our own").isEqualTo(2);
    }

    @Test
    void anEventStreamThatBeginsLateDoesNotCountAsWaiting() throws Exception {
        startHanging();
        visitFrom(1, "text/event-stream");

        pass(12);

        assertThat(slow()).isEmpty();
        assertThat(site.requests()).isEqualTo(1);
    }

    @Test
    void aHangingApplicationGetsOnlyOneRequestOfOurOwnAtATime() throws Exception {
        startHanging();
        visit();

        pass(Responsiveness.HOME_PAGE_ROUNDS);
        await().until(() -> site.requests() == 2);
        pass(1);

        await().until(() -> site.requests() == 3);
    }

    private void passWithRequestsFor(String... targets) throws IOException {
        RawClient browser = proxy.client();
        for (int i = 0; i < 12; i++) {
            pass(1);
            for (String target : targets) {
                assertThat(browser.get("a.test", target).status()).isEqualTo(200);
            }
        }
    }

    @Test
    void aSlowReportBesideQuickPagesCausesNoAlarmEvenIfItIsTheHomePage() throws Exception {
        startHanging();
        visit();

        passWithRequestsFor("/a", "/b", "/c");

        assertThat(slow()).isEmpty();
    }

    @Test
    void staticFilesAndOneStatusPageDoNotHideThatAllPagesHang() throws Exception {
        startHanging();
        visit();

        passWithRequestsFor("/health", "/a.css", "/b.css", "/c.css", "/health", "/health");

        assertThat(slow()).containsExactly(Slowness.NO_ANSWER);
    }

    @Test
    void anApplicationIsNotSlowWhileAnotherEndpointAnswers() throws Exception {
        homePageHangs = true;
        HttpEndpoint healthy = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.send(200, "home");
            homePages.incrementAndGet();
        }));
        proxy.start(SpecBuilder.webTo(site.address()));
        proxy.client().head("POST /wait HTTP/1.1", "Host: a.test", "Content-Length: 0");
        await().until(() -> waiting.get() == 1);
        proxy.swap(SpecBuilder.webTo(site.address(), healthy.address()));

        for (int i = 0; i < 3; i++) {
            passUntilHomePage();
            pass(1);
            assertThat(slow()).isEmpty();
        }
    }

    @Test
    void visitorsWhoAreStuckInOurQueueMakeAnApplicationSlowAlthoughItAnswers() throws Exception {
        proxy.start(SpecBuilder.webTo(site.address()).queue(new QueueSpec(1, 10, NEVER)));
        visit();
        RawClient queued = proxy.client().head("GET /a HTTP/1.1", "Host: a.test");
        proxy.awaitQueued();

        for (int i = 0; i < 3; i++) {
            passUntilHomePage();
            pass(1);
        }
        assertThat(slow()).containsExactly(Slowness.QUEUE);
        queued.close();
        assertThat(log.next().error()).isEqualTo(ErrorCause.NO_ANSWER);

        release();
        await().until(() -> {
            pass(1);
            return slow().isEmpty();
        });
    }

    @Test
    void requestsThatWaitForAnEndpointToStartDoNotMakeItSlow() throws Exception {
        proxy.start(SpecBuilder.webTo().queue(new QueueSpec(1, 10, NEVER)));
        RawClient queued = proxy.client().head("GET /a HTTP/1.1", "Host: a.test");
        proxy.awaitQueued();

        pass(6);

        assertThat(slow()).isEmpty();
        queued.reset();
        assertThat(log.next().error()).isEqualTo(ErrorCause.CLIENT_ABORTED);
    }
}
