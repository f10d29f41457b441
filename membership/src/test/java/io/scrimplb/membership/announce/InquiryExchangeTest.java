package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What a load balancer says about its own applications, and who may ask it about one. */
class InquiryExchangeTest {
    private static final Member LB = member("lb", Role.LOAD_BALANCER);
    private static final Member OTHER = member("other", Role.LOAD_BALANCER);
    private static final Member WEB = member("web", Role.BACKEND);
    private static final Grant TOKEN =
            new Grant(Optional.of(Role.BACKEND), Claims.UNLIMITED, Optional.of(Instant.EPOCH));
    private static final String BLOG = "the definition of blog";

    private final WireCodec codec = new WireCodec();
    private final List<WireMessage> sent = new ArrayList<>();
    private final List<Object> events = new ArrayList<>();

    @Test
    void aLoadBalancerThatHasNotReadItsApplicationsDoesNotSayThatItHasNone() {
        AnnouncementExchange balancer = exchange(LB);
        byte[] query = codec.encode(new WireMessage.Query(WireMessage.NOTHING_KNOWN));

        balancer.received(from(OTHER, Grant.FULL), query, 0);
        assertThat(sent).isEmpty();

        MemberDocument own = new MemberDocument(1, BLOG);
        balancer.announce(own);
        balancer.received(from(OTHER, Grant.FULL), query, 0);
        assertThat(sent).hasSize(2).containsOnly(new WireMessage.Announce(own));
    }

    @Test
    void onlyALoadBalancerMayAnswer() {
        AnnouncementExchange balancer = exchange(LB);
        Placement served = new Placement(
                1, Placement.State.SERVED, List.of("http://blog.test/"), List.of(), true, Optional.empty(), List.of());

        balancer.received(from(WEB, TOKEN), codec.encode(new WireMessage.Answer(served)), 0);
        assertThat(events).isEmpty();

        exchange(WEB).received(from(LB, Grant.FULL), codec.encode(new WireMessage.Answer(served)), 0);
        assertThat(events).last().isEqualTo(served);
    }

    private AnnouncementExchange exchange(Member self) {
        MembershipEvents listener = new MembershipEvents() {
            @Override
            public void inquired(Member member, Inquiry inquiry) {
                events.add(inquiry.definition());
            }

            @Override
            public void placed(Placement placement) {
                events.add(placement);
            }
        };
        AnnouncementExchange exchange = new AnnouncementExchange(
                self,
                listener,
                (to, bytes) -> sent.add(((DecodedMessage.Understood) codec.decode(bytes, 0, bytes.length)).message()),
                new Random(1));
        exchange.viewChanged(new ClusterView(self, List.of(LB, OTHER, WEB), Set.of()), false, 0);
        return exchange;
    }

    private static AnnouncementExchange.Sender from(Member member, Grant grant) {
        return new AnnouncementExchange.Sender(member.id(), grant, Optional.empty(), CredentialRef.NONE);
    }

    private static Member member(String name, Role role) {
        return new Member(name, name, role, new InetSocketAddress("10.0.0.1", 9999));
    }
}
