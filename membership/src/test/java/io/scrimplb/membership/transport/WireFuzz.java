package io.scrimplb.membership.transport;

import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.announce.AnnouncementExchange;
import io.scrimplb.membership.announce.AnnouncementExchange.Sender;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * Fuzz target: the JSON messages between members. A valid message must be the same after encoding and decoding it
 * again. It must not disturb a load balancer or a backend, whoever sends it.
 */
public final class WireFuzz {
    /** For our own views, tables and messages. */
    private static final long FIXED_BYTES = 4 * 1024 * 1024;
    /** Four bytes of a list of short strings become five objects, in each of the readers. */
    private static final long FACTOR = 1_000;

    private static final Member LB = member("00000000-0000-0000-0000-000000000001", Role.LOAD_BALANCER);
    private static final Member OTHER = member("00000000-0000-0000-0000-000000000002", Role.LOAD_BALANCER);
    private static final Member WEB = member("00000000-0000-0000-0000-000000000003", Role.BACKEND);
    private static final Member WEB2 = member("00000000-0000-0000-0000-000000000004", Role.BACKEND);
    private static final Claims CLAIMS = new Claims(
            List.of("*.example.com"),
            List.of(PortRange.of(443)),
            List.of(
                    AddressRange.decode("10.0.0.0/24").orElseThrow(),
                    AddressRange.decode("fd00:0:0:0:0:0:0:7").orElseThrow()));
    private static final Grant TOKEN = new Grant(Optional.of(Role.BACKEND), CLAIMS, Optional.of(Instant.EPOCH));
    private static final Optional<InetAddress> SEEN = Optional.of(InetAddress.getLoopbackAddress());
    private static final WireCodec CODEC = new WireCodec();

    private WireFuzz() {}

    /** Called by the fuzzer. */
    public static void fuzzerTestOneInput(byte[] input) {
        check(input);
    }

    static void check(byte[] input) {
        Allocation.bounded(FIXED_BYTES, FACTOR, input.length, () -> read(input));
    }

    static List<byte[]> seeds() {
        MemberDocument announcement = new MemberDocument(7, "blog");
        List<byte[]> seeds = new ArrayList<>();
        for (WireMessage message : List.of(
                new WireMessage.Query(7),
                new WireMessage.Unchanged(7),
                new WireMessage.Announce(announcement),
                new WireMessage.RelayedAnnouncement(WEB.id(), announcement, new MemberFacts(CLAIMS, SEEN)),
                new WireMessage.Report(List.of("application blog: its domain is another's")),
                new WireMessage.Condition(
                        3,
                        new BackendCondition(
                                Optional.of(new DrainRequest(7, true, Set.of("blog"), Map.of())),
                                Set.of("shop"),
                                Optional.of(new HostLoad(
                                        0.25,
                                        4,
                                        1L << 31,
                                        1L << 33,
                                        Optional.of(new HostLoad.Traffic(7, Long.MAX_VALUE)))))),
                new WireMessage.Progress(new DrainProgress(3, Map.of("blog", 2), Set.of("blog"), List.of(), Map.of())),
                new WireMessage.PeerMessage("acme", "{}"))) {
            seeds.add(CODEC.encode(message));
        }
        return seeds;
    }

    private static void read(byte[] input) {
        DecodedMessage decoded = CODEC.decode(input, 0, input.length);
        if (decoded instanceof DecodedMessage.Understood understood) {
            byte[] written = CODEC.encode(understood.message());
            if (!(CODEC.decode(written, 0, written.length) instanceof DecodedMessage.Understood again)
                    || !again.message().equals(understood.message())) {
                throw new AssertionError(
                        "written and read again it is another: " + new String(written, StandardCharsets.UTF_8));
            }
        }
        for (Member self : List.of(LB, WEB)) {
            AnnouncementExchange exchange =
                    new AnnouncementExchange(self, new Checks(), (to, message) -> {}, new Random(7));
            exchange.viewChanged(new ClusterView(self, List.of(LB, OTHER, WEB, WEB2), Set.of()), false, 0);
            if (self.role() == Role.BACKEND) {
                exchange.reportCondition(new BackendCondition(Optional.empty(), Set.of(), Optional.empty()), 0);
                exchange.runDue(0);
            }
            exchange.received(new Sender(OTHER.id(), Grant.FULL, SEEN, CredentialRef.NONE), input, 1);
            exchange.received(new Sender(WEB2.id(), TOKEN, SEEN, CredentialRef.NONE), input, 2);
            exchange.runDue(10_000);
        }
    }

    private static Member member(String id, Role role) {
        return new Member(id, "m", role, new InetSocketAddress(InetAddress.getLoopbackAddress(), 9_999));
    }

    private static final class Checks implements MembershipEvents {
        @Override
        public void viewChanged(ClusterView view) {}

        @Override
        public void conditionChanged(Member backend, BackendCondition condition) {
            int names = Math.max(
                    condition.drain().map(drain -> drain.applications().size()).orElse(0),
                    condition.notReady().size());
            if (backend.role() != Role.BACKEND || names > WireLimits.APPLICATIONS) {
                throw new AssertionError(names + " applications of a " + backend.role());
            }
        }

        @Override
        public void reported(Member loadBalancer, List<String> problems) {
            if (loadBalancer.role() != Role.LOAD_BALANCER || problems.size() > WireLimits.REPORT_LINES) {
                throw new AssertionError(problems.size() + " problems by a " + loadBalancer.role());
            }
            for (String problem : problems) {
                if (problem.length() > WireLimits.REPORT_CHARS
                        || problem.chars().anyMatch(Character::isISOControl)) {
                    throw new AssertionError("not one line: " + problem);
                }
            }
        }
    }
}
