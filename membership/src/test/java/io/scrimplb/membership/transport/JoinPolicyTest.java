package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.trust.VerifiedMember;
import java.net.InetSocketAddress;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JoinPolicyTest {
    private static final Instant NOW = Instant.parse("2026-11-26T12:00:00Z");
    private static final UUID OWN = MemberAddress.id(new UUID(1, 1), Role.LOAD_BALANCER);
    private static final UUID KEY = new UUID(77, 78);
    private static final ProtocolVersions VERSIONS = new ProtocolVersions(2, 4);

    private final JoinPolicy policy =
            new JoinPolicy("test", VERSIONS, () -> self(OWN, Role.LOAD_BALANCER), Clock.fixed(NOW, ZoneOffset.UTC));

    private static ControlMessage.Self self(UUID id, Role role) {
        return new ControlMessage.Self(id, role, "web-1", new InetSocketAddress("10.1.2.3", 9_999));
    }

    private static ControlMessage.Hello hello(ProtocolVersions versions, String cluster, ControlMessage.Self self) {
        return new ControlMessage.Hello(versions, cluster, self);
    }

    private JoinPolicy.Decision decide(ControlMessage.Self self, @Nullable Grant grant) throws Exception {
        return policy.decide(hello(VERSIONS, "test", self), grant == null ? null : proof(grant));
    }

    private static VerifiedMember proof(Grant grant) throws Exception {
        PublicKey key = KeyPairGenerator.getInstance("EC").generateKeyPair().getPublic();
        return new VerifiedMember(KEY, key, grant, new CredentialRef("", "f00d"));
    }

    private static Grant token(Role role, Instant until) {
        return new Grant(Optional.of(role), Claims.UNLIMITED, Optional.ofNullable(until));
    }

    @Test
    void memberIsAcceptedWithItsGrant() throws Exception {
        ControlMessage.Self backend = self(MemberAddress.id(KEY, Role.BACKEND), Role.BACKEND);
        assertThat(decide(backend, null)).isEqualTo(new JoinPolicy.Decision(null, "", Grant.FULL));
        assertThat(decide(backend, Grant.FULL).refusal()).isNull();
        assertThat(decide(self(MemberAddress.id(KEY, Role.LOAD_BALANCER), Role.LOAD_BALANCER), Grant.FULL)
                        .refusal())
                .isNull();
        Grant token = token(Role.BACKEND, NOW.plusSeconds(1));
        assertThat(decide(backend, token)).isEqualTo(new JoinPolicy.Decision(null, "", token));
        assertThat(decide(backend, token(Role.BACKEND, null)).refusal()).isNull();
    }

    @Test
    void incompatibleVersionsAreRefusedWithOurs() throws Exception {
        ControlMessage.Self backend = self(MemberAddress.id(KEY, Role.BACKEND), Role.BACKEND);
        for (ProtocolVersions other : new ProtocolVersions[] {new ProtocolVersions(5, 9), new ProtocolVersions(0, 1)}) {
            JoinPolicy.Decision decision = policy.decide(hello(other, "test", backend), null);
            assertThat(decision.refusal()).as(other.toString()).isEqualTo(RefusalReason.OTHER_VERSION);
            assertThat(decision.detail()).contains("2 to 4");
        }
        for (ProtocolVersions other : new ProtocolVersions[] {new ProtocolVersions(4, 9), new ProtocolVersions(1, 2)}) {
            assertThat(policy.decide(hello(other, "test", backend), null).refusal())
                    .isNull();
        }
        assertThat(policy.decide(new ControlMessage.Welcome(5, backend, null), null)
                        .refusal())
                .isEqualTo(RefusalReason.OTHER_VERSION);
        assertThat(policy.decide(new ControlMessage.Welcome(1, backend, null), null)
                        .refusal())
                .isEqualTo(RefusalReason.OTHER_VERSION);
        assertThat(policy.decide(new ControlMessage.Welcome(3, backend, null), null)
                        .refusal())
                .isNull();
    }

    @Test
    void memberOfAnotherClusterIsRefusedWithOurName() {
        JoinPolicy.Decision decision =
                policy.decide(hello(VERSIONS, "other", self(MemberAddress.id(KEY, Role.BACKEND), Role.BACKEND)), null);
        assertThat(decision.refusal()).isEqualTo(RefusalReason.OTHER_CLUSTER);
        assertThat(decision.detail()).isEqualTo("test");
    }

    @Test
    void connectionToItselfIsRefused() throws Exception {
        assertThat(decide(self(OWN, Role.LOAD_BALANCER), null).refusal()).isEqualTo(RefusalReason.ITSELF);
    }

    @Test
    void idOfTheOtherRoleIsRefused() throws Exception {
        assertThat(decide(self(MemberAddress.id(KEY, Role.BACKEND), Role.LOAD_BALANCER), null)
                        .refusal())
                .isEqualTo(RefusalReason.NOT_GRANTED);
        assertThat(decide(self(MemberAddress.id(KEY, Role.LOAD_BALANCER), Role.BACKEND), Grant.FULL)
                        .refusal())
                .isEqualTo(RefusalReason.NOT_GRANTED);
    }

    @Test
    void idOfAnotherKeyIsRefused() throws Exception {
        assertThat(decide(self(MemberAddress.id(new UUID(77, 79), Role.BACKEND), Role.BACKEND), Grant.FULL)
                        .refusal())
                .isEqualTo(RefusalReason.NOT_GRANTED);
    }

    @Test
    void roleThatTheTokenDoesNotAllowIsRefused() throws Exception {
        assertThat(decide(
                                self(MemberAddress.id(KEY, Role.LOAD_BALANCER), Role.LOAD_BALANCER),
                                token(Role.BACKEND, null))
                        .refusal())
                .isEqualTo(RefusalReason.NOT_GRANTED);
    }

    @Test
    void tokenExpiresWithAToleranceForClocks() throws Exception {
        ControlMessage.Self backend = self(MemberAddress.id(KEY, Role.BACKEND), Role.BACKEND);
        assertThat(decide(backend, token(Role.BACKEND, NOW.minusSeconds(30))).refusal())
                .isNull();
        JoinPolicy.Decision late = decide(backend, token(Role.BACKEND, NOW.minusSeconds(31)));
        assertThat(late.refusal()).isEqualTo(RefusalReason.TOKEN_EXPIRED);
        assertThat(late.detail()).isEqualTo("since 2026-11-26T11:59:29Z, according to the other member's clock");
    }
}
