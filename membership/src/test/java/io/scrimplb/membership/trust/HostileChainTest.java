package io.scrimplb.membership.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.GrantExtension.Kind;
import io.scrimplb.membership.trust.TrustException.Reason;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Certificate chains that differ from valid ones in one detail. */
class HostileChainTest {
    private static final ClusterSecret SECRET = ClusterSecret.generate();
    private static final KeyPair AUTHORITY_KEY = CertificateSigner.authorityKey(SECRET);
    private static final ClusterAuthority AUTHORITY = ClusterAuthority.of(AUTHORITY_KEY.getPublic());
    private static final CertificateSigner ISSUER = new CertificateSigner(AUTHORITY.name(), AUTHORITY_KEY.getPrivate());
    private static final ChainVerifier VERIFIER = new ChainVerifier(List.of(AUTHORITY));
    private static final Claims CLAIMS = new Claims(List.of("*.example.com"), List.of(new PortRange(443, 443)));
    private static final JoinToken TOKEN =
            JoinToken.create(SECRET, Role.BACKEND, CLAIMS, Instant.parse("2100-01-01T00:00:00Z"));
    private static final Credentials MEMBER = TestCredentials.of(SECRET);

    private final KeyPair key = P256.generate();

    @Test
    void validChainIsAccepted() throws Exception {
        X509Certificate member =
                ForgedCertificates.by(ISSUER).granting(Kind.MEMBER, Grant.FULL).forKey(key.getPublic());
        X509Certificate byToken = ForgedCertificates.by(TOKEN.signer()).forKey(key.getPublic());

        assertBelieved(Grant.FULL, member);
        assertBelieved(TOKEN.grant(), byToken, TOKEN.certificate());
    }

    @Test
    void datesDoNotMatter() throws Exception {
        assertBelieved(
                Grant.FULL,
                ForgedCertificates.by(ISSUER)
                        .granting(Kind.MEMBER, Grant.FULL)
                        .valid("19600101000000Z", "19700101000000Z")
                        .forKey(key.getPublic()));
        assertBelieved(
                Grant.FULL,
                ForgedCertificates.by(ISSUER)
                        .granting(Kind.MEMBER, Grant.FULL)
                        .valid("22000101000000Z", "22010101000000Z")
                        .forKey(key.getPublic()));
    }

    @Test
    void ownerOfATokenCannotExtendItsGrant() throws Exception {
        Grant loadBalancer = new Grant(Optional.of(Role.LOAD_BALANCER), Claims.UNLIMITED, Optional.empty());

        assertBelieved(
                TOKEN.grant(),
                ForgedCertificates.by(TOKEN.signer())
                        .granting(Kind.MEMBER, Grant.FULL)
                        .forKey(key.getPublic()),
                TOKEN.certificate());
        assertBelieved(
                TOKEN.grant(),
                ForgedCertificates.by(TOKEN.signer())
                        .granting(Kind.MEMBER, loadBalancer)
                        .forKey(key.getPublic()),
                TOKEN.certificate());
    }

    @Test
    void anAlteredTokenIsRefused() throws Exception {
        X509Certificate member = ForgedCertificates.by(TOKEN.signer()).forKey(key.getPublic());
        X509Certificate altered = ForgedCertificates.altered(TOKEN.certificate(), "*.example.com", "*.another.com");

        assertThat(altered).isNotEqualTo(TOKEN.certificate());
        assertRefused(Reason.MALFORMED, key.getPrivate(), member, altered);
    }

    /** An applicant shows a single certificate, which the handshake has not verified. */
    @Test
    void neitherAnAlteredTokenNorTheCertificateOfAMemberEnrollsAMachine() throws Exception {
        X509Certificate altered = ForgedCertificates.altered(TOKEN.certificate(), "*.example.com", "*.another.com");
        X509Certificate member = CertificateWriter.read(MEMBER.certify(VERIFIER.verifyToken(TOKEN.certificate())));

        assertThatThrownBy(() -> VERIFIER.verifyToken(altered)).hasMessageContaining("signature");
        assertThatThrownBy(() -> VERIFIER.verifyToken(member)).hasMessageContaining("another purpose");
    }

    @Test
    void anApplicantMayShowAnyIssuerButNoCostlyChain() throws Exception {
        X509Certificate own = ForgedCertificates.by(CertificateWriter.name("anybody"), key.getPrivate())
                .forKey(key.getPublic());
        var anyKey = new TlsEngines.AnyKey();

        anyKey.checkClientTrusted(new X509Certificate[] {own}, "EC");
        assertThatThrownBy(() -> anyKey.checkClientTrusted(new X509Certificate[] {own, own, own}, "EC"))
                .isInstanceOf(TrustException.class);
    }

    @Test
    void tokenCertificateIsNotAcceptedAsAMember() throws Exception {
        PrivateKey tokenKey = TOKEN.signer().key();

        assertRefused(Reason.MALFORMED, tokenKey, TOKEN.certificate());
        assertRefused(Reason.MALFORMED, tokenKey, TOKEN.certificate(), TOKEN.certificate());
    }

    @Test
    void tokenCannotSignTokens() throws Exception {
        KeyPair second = P256.generate();
        X509Certificate secondToken = ForgedCertificates.by(TOKEN.signer())
                .granting(Kind.TOKEN, TOKEN.grant())
                .forKey(second.getPublic());
        X509Certificate posing = ForgedCertificates.by(
                        AUTHORITY.name(), TOKEN.signer().key())
                .granting(Kind.TOKEN, TOKEN.grant())
                .forKey(second.getPublic());
        X509Certificate bySecond = ForgedCertificates.by(secondToken.getSubjectX500Principal(), second.getPrivate())
                .forKey(key.getPublic());

        // Its issuer looks like the authority of another cluster.
        assertRefused(Reason.OTHER_SECRET, key.getPrivate(), bySecond, secondToken);
        assertRefused(Reason.MALFORMED, key.getPrivate(), bySecond, posing);
        assertRefused(Reason.MALFORMED, second.getPrivate(), secondToken, TOKEN.certificate());
        assertRefused(Reason.MALFORMED, key.getPrivate(), bySecond, secondToken, TOKEN.certificate());
    }

    @Test
    void memberCannotSignMembers() throws Exception {
        KeyPair insider = P256.generate();
        X509Certificate full =
                ForgedCertificates.by(ISSUER).granting(Kind.MEMBER, Grant.FULL).forKey(insider.getPublic());
        X509Certificate certified = ISSUER.issue(
                insider.getPublic(),
                Optional.of(new GrantExtension(
                        Kind.MEMBER, new Grant(Optional.of(Role.BACKEND), CLAIMS, Optional.empty()))));
        for (X509Certificate member : List.of(full, certified)) {
            X509Certificate under = ForgedCertificates.by(member.getSubjectX500Principal(), insider.getPrivate())
                    .granting(Kind.MEMBER, Grant.FULL)
                    .forKey(key.getPublic());
            assertRefused(Reason.MALFORMED, key.getPrivate(), under, member);
        }
    }

    @Test
    void memberAndTokenOfDifferentOriginAreRefused() throws Exception {
        JoinToken other = JoinToken.create(SECRET, Role.BACKEND, Claims.UNLIMITED, Instant.EPOCH);
        X509Certificate full =
                ForgedCertificates.by(ISSUER).granting(Kind.MEMBER, Grant.FULL).forKey(key.getPublic());
        X509Certificate renamed = ForgedCertificates.by(
                        other.signer().name(), TOKEN.signer().key())
                .forKey(key.getPublic());

        assertRefused(Reason.MALFORMED, key.getPrivate(), full, TOKEN.certificate());
        X509Certificate misnamed =
                ForgedCertificates.by(AUTHORITY.name(), TOKEN.signer().key()).forKey(key.getPublic());

        assertRefused(Reason.MALFORMED, key.getPrivate(), renamed, other.certificate());
        assertRefused(Reason.MALFORMED, key.getPrivate(), misnamed, TOKEN.certificate());
        assertRefused(
                Reason.MALFORMED,
                key.getPrivate(),
                ForgedCertificates.by(TOKEN.signer()).forKey(key.getPublic()),
                other.certificate());
        assertRefused(
                Reason.OTHER_SECRET,
                key.getPrivate(),
                ForgedCertificates.by(TOKEN.signer())
                        .granting(Kind.MEMBER, Grant.FULL)
                        .forKey(key.getPublic()));
    }

    @Test
    void selfSignedCertificateIsRefused() throws Exception {
        X500Principal ownName = CertificateWriter.name(ClusterAuthority.shortFingerprint(key.getPublic()));

        assertRefused(
                Reason.OTHER_SECRET,
                key.getPrivate(),
                ForgedCertificates.by(ownName, key.getPrivate())
                        .granting(Kind.MEMBER, Grant.FULL)
                        .forKey(key.getPublic()));
        assertRefused(
                Reason.MALFORMED,
                key.getPrivate(),
                ForgedCertificates.by(AUTHORITY.name(), key.getPrivate())
                        .granting(Kind.MEMBER, Grant.FULL)
                        .forKey(key.getPublic()));
        assertRefused(
                Reason.MALFORMED,
                key.getPrivate(),
                ForgedCertificates.by(CertificateWriter.name("www.example.com"), key.getPrivate())
                        .forKey(key.getPublic()));
    }

    @Test
    void trustAnchorIsNotAcceptedAsAMember() throws Exception {
        X509Certificate full =
                ForgedCertificates.by(ISSUER).granting(Kind.MEMBER, Grant.FULL).forKey(key.getPublic());

        assertRefused(Reason.MALFORMED, key.getPrivate(), full, AUTHORITY.anchor());
        assertThatThrownBy(() -> VERIFIER.verify(new X509Certificate[] {AUTHORITY.anchor()}))
                .isInstanceOf(TrustException.class);
    }

    @Test
    void otherKeyAndSignatureAlgorithmsAreRefused() throws Exception {
        KeyPair rsa = ForgedCertificates.rsa();
        KeyPair p384 = ForgedCertificates.p384();

        assertRefused(
                Reason.MALFORMED,
                rsa.getPrivate(),
                ForgedCertificates.by(AUTHORITY.name(), rsa.getPrivate())
                        .algorithm(ForgedCertificates.RSA_SHA256)
                        .granting(Kind.MEMBER, Grant.FULL)
                        .forKey(rsa.getPublic()));
        assertRefused(
                Reason.MALFORMED,
                rsa.getPrivate(),
                ForgedCertificates.by(ISSUER).granting(Kind.MEMBER, Grant.FULL).forKey(rsa.getPublic()));
        assertRefused(
                Reason.MALFORMED,
                p384.getPrivate(),
                ForgedCertificates.by(ISSUER).granting(Kind.MEMBER, Grant.FULL).forKey(p384.getPublic()));
        assertRefused(
                Reason.MALFORMED,
                key.getPrivate(),
                ForgedCertificates.by(ISSUER).version1().forKey(key.getPublic()));
    }

    @Test
    void missingCertificateIsRefused() throws Exception {
        InMemoryHandshake handshake = InMemoryHandshake.between(
                new RogueEndpoint(key.getPrivate()).client(), MEMBER.serverEngine(InMemoryHandshake.PROTOCOLS));

        assertThat(handshake.succeeded()).isFalse();
        assertThat(handshake.serverFailure()).isPresent();
        assertThatThrownBy(() -> VERIFIER.verify(new X509Certificate[0])).isInstanceOf(TrustException.class);
        assertThatThrownBy(() -> MEMBER.proofOf(
                        MEMBER.clientEngine(InMemoryHandshake.PROTOCOLS).getSession()))
                .isInstanceOf(TrustException.class);
    }

    @Test
    void certificateWithoutItsKeyIsRefused() throws Exception {
        X509Certificate stolen =
                ForgedCertificates.by(ISSUER).granting(Kind.MEMBER, Grant.FULL).forKey(key.getPublic());
        RogueEndpoint thief = new RogueEndpoint(P256.generate().getPrivate(), stolen);

        assertThat(InMemoryHandshake.between(thief.client(), MEMBER.serverEngine(InMemoryHandshake.PROTOCOLS))
                        .serverFailure())
                .isPresent();
        assertThat(InMemoryHandshake.between(MEMBER.clientEngine(InMemoryHandshake.PROTOCOLS), thief.server())
                        .clientFailure())
                .isPresent();
    }

    @Test
    void certificateOverEightKilobytesIsRefused() throws Exception {
        assertRefused(
                Reason.MALFORMED,
                key.getPrivate(),
                ForgedCertificates.by(ISSUER)
                        .json("{\"v\":1,\"kind\":\"member\"}" + " ".repeat(GrantExtension.MAX_CERTIFICATE_BYTES))
                        .forKey(key.getPublic()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "[]",
                "null",
                "{\"kind\":\"member\"}",
                "{\"v\":\"1\",\"kind\":\"member\"}",
                "{\"v\":2,\"kind\":\"member\"}",
                "{\"v\":1}",
                "{\"v\":1,\"kind\":\"token\"}",
                "{\"v\":1,\"kind\":\"king\"}",
                "{\"v\":1,\"kind\":\"member\"}{}",
                "{\"v\":1,\"kind\":\"member\",\"kind\":\"member\"}",
                "{\"v\":1,\"kind\":\"member\",\"paths\":[\"/\"]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\"}",
                "{\"v\":1,\"kind\":\"member\",\"domains\":[],\"ports\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"king\",\"domains\":[],\"ports\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":null,\"domains\":[],\"ports\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":{},\"ports\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":null,\"ports\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[\"UPPER.example\"],\"ports\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[\"*\"],\"ports\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[7],\"ports\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[],\"ports\":[443]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[],\"ports\":[\"0\"]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[],\"ports\":[\"70000\"]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[],\"ports\":[\"9-1\"]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[],\"ports\":[],\"addresses\":[]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[],\"ports\":[],\"addresses\":[\"a.example\"]}",
                "{\"v\":1,\"kind\":\"member\",\"addresses\":[\"10.0.0.7\"]}",
                "{\"v\":1,\"kind\":\"member\",\"role\":\"backend\",\"domains\":[],\"ports\":[],\"joins-until\":1}",
                "{\"v\":1,\"kind\":\"member\",\"a\":[[[[[[[[[[]]]]]]]]]]}"
            })
    void aGrantThatIsNotOneOfOursIsRefused(String json) throws Exception {
        X509Certificate certificate = ForgedCertificates.by(ISSUER).json(json).forKey(key.getPublic());

        assertThatThrownBy(() -> VERIFIER.verify(new X509Certificate[] {certificate}))
                .isInstanceOfSatisfying(
                        TrustException.class, e -> assertThat(e.reason()).isEqualTo(Reason.MALFORMED));
    }

    @ParameterizedTest
    @ValueSource(strings = {"-1", "1.5", "\"1\"", "null", "253402300800", "99999999999999999999"})
    void malformedExpiryIsRefused(String until) throws Exception {
        X509Certificate token = ForgedCertificates.by(ISSUER)
                .json("{\"v\":1,\"kind\":\"token\",\"role\":\"backend\",\"domains\":[],\"ports\":[],\"joins-until\":"
                        + until + "}")
                .forKey(key.getPublic());

        assertThatThrownBy(() -> VERIFIER.verifyToken(token)).isInstanceOf(TrustException.class);
    }

    private void assertBelieved(Grant grant, X509Certificate... chain) throws GeneralSecurityException {
        assertThat(VERIFIER.verify(chain).grant()).isEqualTo(grant);
        RogueEndpoint rogue = new RogueEndpoint(key.getPrivate(), chain);
        InMemoryHandshake asClient =
                InMemoryHandshake.between(rogue.client(), MEMBER.serverEngine(InMemoryHandshake.PROTOCOLS));
        InMemoryHandshake asServer =
                InMemoryHandshake.between(MEMBER.clientEngine(InMemoryHandshake.PROTOCOLS), rogue.server());
        assertThat(MEMBER.proofOf(asClient.server().getSession()).grant()).isEqualTo(grant);
        assertThat(MEMBER.proofOf(asServer.client().getSession()).grant()).isEqualTo(grant);
    }

    private static void assertRefused(Reason reason, PrivateKey key, X509Certificate... chain)
            throws GeneralSecurityException {
        assertThatThrownBy(() -> VERIFIER.verify(chain))
                .isInstanceOfSatisfying(
                        TrustException.class, e -> assertThat(e.reason()).isEqualTo(reason));
        RogueEndpoint rogue = new RogueEndpoint(key, chain);
        assertThat(InMemoryHandshake.between(rogue.client(), MEMBER.serverEngine(InMemoryHandshake.PROTOCOLS))
                        .serverFailure())
                .hasValueSatisfying(failure -> assertThat(failure).hasCauseInstanceOf(TrustException.class));
        assertThat(InMemoryHandshake.between(MEMBER.clientEngine(InMemoryHandshake.PROTOCOLS), rogue.server())
                        .clientFailure())
                .hasValueSatisfying(failure -> assertThat(failure).hasCauseInstanceOf(TrustException.class));
    }
}
