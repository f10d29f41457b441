package io.scrimplb.proxy.behaviour;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.testing.Part;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the behaviour tests with HTTP/2 clients. Leaves out tests that have no meaning in HTTP/2 or an own version elsewhere. */
class Http2SuitesTest {
    @Nested
    class CleanConnections extends CleanConnectionTest {
        {
            proxy.overHttp2();
        }

        /** HTTP/2 has no header {@code Upgrade}. */
        @Override
        void anUpgradeDoesNotKeepTheConnectionOpenForAnIgnoredBody() {}
    }

    @Nested
    @Tag(Part.SLOW)
    class Bodies extends BodyTest {
        {
            proxy.overHttp2();
        }

        /** VersionPairsTest has the default transport. */
        static Stream<Arguments> sizes() {
            return Stream.of(Arguments.of(Transport.NIO, 3 << 20, false), Arguments.of(Transport.NIO, 3 << 20, true));
        }

        /** It counts the bytes of HTTP/1.1, and a reset stream drops what has not been sent yet. */
        @Override
        void aLargeDownloadIsCountedExactlyAndEndsWhereItsEndpointBreaksOff(Transport transport) {}

        @Override
        void aLargeDownloadIsCountedExactlyIfItsEndpointResets(Transport transport) {}
    }

    @Nested
    class HeaderForwarding extends HeaderForwardingTest {
        {
            proxy.overHttp2();
        }

        /** HTTP/2 names are in lower case, and the parts of a cookie move to the end. */
        @Override
        void theOtherLinesKeepTheirOrderTheirCaseAndTheirBytes() {}
    }

    @Nested
    class Filters extends FilterTest {
        {
            proxy.overHttp2();
        }

        /** Without the gateway, which does not notice that its client leaves. */
        @Override
        AutoCloseable sendWaiting() throws Exception {
            H2Client client = H2Client.connect(proxy.web());
            client.get("a.test", "/wait");
            return client;
        }
    }

    @Nested
    class RouteFilters extends RouteFilterTest {
        {
            proxy.overHttp2();
        }
    }

    @Nested
    class ClientAffinity extends ClientAffinityTest {
        {
            proxy.overHttp2();
        }

        /** Not for HTTP. */
        @Override
        void tcpSessionsOfAClientReachTheSameEndpoint() {}
    }

    @Nested
    class LocalReplies extends LocalReplyTest {
        {
            proxy.overHttp2();
        }

        @Override
        void anHttp10ClientGetsAReplyThatEndsWithTheConnection() {}

        /** HTTP/2 has no reason after the status. */
        @Override
        void anErrorOfTheApplicationPassesUntouched(int status) {}
    }

    @Nested
    class InterimResponses extends InterimResponseTest {
        {
            proxy.overHttp2();
        }
    }

    @Nested
    @Tag(Part.SLOW)
    class Retries extends RetryTest {
        {
            proxy.overHttp2();
        }
    }

    @Nested
    class Routing extends RoutingTest {
        {
            proxy.overHttp2();
        }

        /** HTTP/2 has no absolute form. */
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
            proxy.overHttp2();
        }
    }

    @Nested
    @Tag(Part.TIMING)
    class Timeouts extends TimeoutTest {
        {
            proxy.overHttp2();
        }

        /** See Http2AbuseTest for slow header blocks. */
        @Override
        void aHeadThatStallsIs408AndTheConnectionEnds() {}

        @Override
        void aHeadThatTricklesIsNoBetterThanOneThatStalls() {}

        @Override
        void theTimeForAHeadBeginsAnewWithEachRequest() {}
    }

    @Nested
    @Tag(Part.SCENARIOS)
    class BackPressure extends BackPressureTest {
        {
            proxy.overHttp2();
        }

        /** In HTTP/2, the number of streams is limited instead. */
        @Override
        void pipelinedRequestsBehindASlowOneAreNotReadWithoutBound(Transport transport) {}

        /** VersionPairsTest has the default transport. */
        @Override
        @ParameterizedTest(name = "{0}, chunked {1}")
        @CsvSource("NIO,true")
        void anEndpointThatStopsReadingStopsTheClient(Transport transport, boolean chunked) throws Exception {
            super.anEndpointThatStopsReadingStopsTheClient(transport, chunked);
        }

        /** See Http2FlowTest for windows. */
        @Override
        void aClientThatStopsReadingStopsTheEndpoint(Transport transport, boolean chunked) {}
    }

    @Nested
    class WebSockets extends WebSocketTest {
        {
            proxy.overHttp2();
        }

        /** The proxy uses its own key and checks the response; see Http2FlowTest. */
        @Override
        void theHandshakeReachesTheEndpointWithItsHopByHopLines() {}

        @Override
        void bytesThatTheEndpointSendsWithTheHandshakeAreNotLost() {}

        /** An extended CONNECT has no body before the tunnel. */
        @Override
        void anUpgradeByPostWithABodyOpensATunnelBehindTheBody() {}

        /** A 200 would open a tunnel. */
        @Override
        void anEndpointThatKnowsNoUpgradeAnswersAsUsual() {}

        @Override
        void whatFollowsARefusedUpgradeIsARequestOfItsOwn() {}
    }

    @Nested
    class Telemetry extends TelemetryTest {
        {
            proxy.overHttp2();
        }

        /** The number of bytes and the protocol's name differ; see Http2Test. */
        @Override
        void connectionsAndBytesOfAListenerAreExact() {}

        @Override
        void aRecordTellsTheWholeExchange() {}

        @Override
        void aRecordOfAMalformedRequestSaysSo() {}

        @Override
        void failuresAreCountedByCause() {}

        @Override
        void aRecordOfAClientThatLeftSaysSo() {}
    }
}
