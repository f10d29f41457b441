package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.QuicPeer;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.testing.Part;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.provider.Arguments;

/** Runs the behaviour tests with HTTP/3 clients. Leaves out tests that have no meaning in HTTP/3 or an own version elsewhere. WebSocketTest does not run, because WebSockets stay on TCP. */
class Http3SuitesTest {
    @Nested
    @Tag(Part.SLOW)
    class CleanConnections extends CleanConnectionTest {
        {
            proxy.overHttp3();
        }

        /** HTTP/3 has no header {@code Upgrade}. */
        @Override
        void anUpgradeDoesNotKeepTheConnectionOpenForAnIgnoredBody() {}
    }

    @Nested
    @Tag(Part.SLOW)
    class Bodies extends BodyTest {
        {
            // The search for leaks makes each packet slow, so bodies are smaller.
            echoedBytes = 512 << 10;
            proxy.overHttp3();
        }

        static Stream<Arguments> sizes() {
            return Stream.of(Transport.AUTO)
                    .flatMap(transport -> Stream.of(0, 64 << 10, 1 << 20)
                            .flatMap(size -> Stream.of(
                                    Arguments.of(transport, size, false), Arguments.of(transport, size, true))));
        }

        /** It counts the bytes of HTTP/1.1, and a reset stream drops what has not been sent yet. */
        @Override
        void aLargeDownloadIsCountedExactlyAndEndsWhereItsEndpointBreaksOff(Transport transport) {}

        @Override
        void aLargeDownloadIsCountedExactlyIfItsEndpointResets(Transport transport) {}

        /** It moves 18 MB to test the connection to the endpoint, which is the same as with HTTP/2. */
        @Override
        void bytesBeyondTheLengthOfALargeDownloadAreNotTheNextResponse(Transport transport) {}
    }

    @Nested
    class HeaderForwarding extends HeaderForwardingTest {
        {
            proxy.overHttp3();
        }

        /** HTTP/3 names are in lower case, and the parts of a cookie move to the end. */
        @Override
        void theOtherLinesKeepTheirOrderTheirCaseAndTheirBytes() {}
    }

    @Nested
    class Filters extends FilterTest {
        {
            proxy.overHttp3();
        }

        /** Without the gateway, which does not notice that its client leaves. */
        @Override
        AutoCloseable sendWaiting() throws Exception {
            QuicPeer client = new QuicPeer(proxy.address(SpecBuilder.WEB + "/http3"), "localhost");
            client.get("a.test", "/wait");
            return client;
        }
    }

    @Nested
    @Tag(Part.SCENARIOS)
    class RouteFilters extends RouteFilterTest {
        {
            proxy.overHttp3();
        }
    }

    @Nested
    @Tag(Part.SCENARIOS)
    class ClientAffinity extends ClientAffinityTest {
        {
            proxy.overHttp3();
        }

        /** Not for HTTP. */
        @Override
        void tcpSessionsOfAClientReachTheSameEndpoint() {}
    }

    @Nested
    class LocalReplies extends LocalReplyTest {
        {
            proxy.overHttp3();
        }

        @Override
        void anHttp10ClientGetsAReplyThatEndsWithTheConnection() {}

        /** HTTP/3 has no reason after the status. */
        @Override
        void anErrorOfTheApplicationPassesUntouched(int status) {}
    }

    @Nested
    @Tag(Part.SLOW)
    class InterimResponses extends InterimResponseTest {
        {
            proxy.overHttp3();
        }
    }

    @Nested
    @Tag(Part.TIMING)
    class Retries extends RetryTest {
        {
            proxy.overHttp3();
        }
    }

    @Nested
    @Tag(Part.SCENARIOS)
    class Routing extends RoutingTest {
        {
            proxy.overHttp3();
        }

        /** HTTP/3 has no absolute form. */
        @Override
        void anAbsoluteFormTargetIsRoutedByItsHostAndGoesOutInOriginForm() {}

        @Override
        void anAbsoluteFormTargetGivesAnHttp10RequestWithoutHostItsHost() {}

        @Override
        void anHttp10RequestWithoutHostGoesToTheDefault() {}
    }

    @Nested
    class Loops extends RequestLoopTest {
        {
            proxy.overHttp3();
        }

        /** These come back in clear text, which a listener with HTTP/3 does not take. */
        @Override
        void aRequestThatComesBackIsRefusedAfterAFewRounds() {}

        @Override
        void soIsOneThatComesBackByHttp2() {}

        @Override
        void soIsAnUpgradeThatComesBack() {}
    }

    @Nested
    @Tag(Part.TIMING)
    class Timeouts extends TimeoutTest {
        {
            // It also limits the handshake, which a busy machine does not finish in half a second.
            forHead = NEVER;
            proxy.overHttp3();
        }

        /** See QuicTest for incomplete heads. */
        @Override
        void aHeadThatStallsIs408AndTheConnectionEnds() {}

        @Override
        void aHeadThatTricklesIsNoBetterThanOneThatStalls() {}

        @Override
        void theTimeForAHeadBeginsAnewWithEachRequest() {}

        /** Its client speaks HTTP/2. */
        @Override
        void aClientWithAClosedWindowTimesOutWhateverItSends() {}
    }

    /** In place of BackPressureTest, whose bodies are too large. QuicTest has the other direction. */
    @Nested
    @Tag(Part.SLOW)
    class BackPressure {
        @RegisterExtension
        final ProxyFixture proxy = new ProxyFixture();

        {
            proxy.overHttp3();
        }

        @Test
        void aClientThatStopsReadingStopsTheEndpoint() throws Exception {
            long size = 64L << 20;
            AtomicLong written = new AtomicLong();
            HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n");
                BodyBytes.write(exchange.out(), 7, size, written::set);
            }));
            proxy.start(SpecBuilder.webTo(endpoint.address()));
            RawClient client = proxy.with(RawClient.connect(proxy.entry(), BodyBytes.SMALL_SOCKET_BUFFER));

            client.head("GET / HTTP/1.1", "Host: a.test").responseHead();

            assertThat(Plateau.of(written)).isLessThan(size / 2);
        }
    }

    @Nested
    class Telemetry extends TelemetryTest {
        {
            proxy.overHttp3();
        }

        /** The number of bytes and the protocol's name differ. */
        @Override
        void connectionsAndBytesOfAListenerAreExact() {}

        @Override
        void aRecordTellsTheWholeExchange() {}

        @Override
        void aRecordOfAMalformedRequestSaysSo() {}

        /** It sends a request that only HTTP/1.1 can express. */
        @Override
        void failuresAreCountedByCause() {}

        /** The gateway does not notice that its client leaves; see QuicTest for cancelled requests. */
        @Override
        void aRecordOfAClientThatLeftSaysSo() {}

        /** Not for HTTP/3. */
        @Override
        void bytesOfAConnectionThatTurnsToHttp2AreCountedOnce() {}
    }
}
