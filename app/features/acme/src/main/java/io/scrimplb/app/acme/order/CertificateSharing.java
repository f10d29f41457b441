package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.certificates.SealedBox;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.PeerState;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Member;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shares automatic certificates among load balancers. Peers first exchange {@link Hello} messages to find out whether
 * they use the same CA. If so, they replicate the {@link CertificateTable}. They also serve and test each other's
 * challenges. Confined to the event thread.
 */
final class CertificateSharing {
    /**
     * Announces that the sender uses automatic certificates.
     *
     * @param authority the sender's CA
     * @param key the sender's public key, with which peers encrypt secrets; see {@link SealedBox#publicKey()}
     */
    record Hello(
            String authority, String key, @Json.SkipInvalid Set<InetAddress> addresses) {
        private static final int MAX_ADDRESSES = 32;

        Hello {
            addresses = addresses.stream().limit(MAX_ADDRESSES).collect(Collectors.toUnmodifiableSet());
        }
    }

    /**
     * Asks another load balancer to fetch an HTTP-01 challenge as the CA would, to test that the host name leads to
     * this cluster. See {@link PreflightCheck}.
     */
    record CheckRequest(int port, SharedChallenge.Http challenge) {
        /** The receiver builds a URL from these values, so only a host name and a port number are accepted. */
        CheckRequest {
            if (!WantedCertificates.isIssuableName(challenge.host())
                    || IpLiteral.parse(challenge.host()).isPresent()
                    || port < 1
                    || port > 65_535) {
                throw new IllegalArgumentException("not a host name with a port");
            }
        }
    }

    /** How long to wait for all load balancers to confirm that they can answer an ACME challenge. */
    static final Duration SHOW_TIMEOUT = Duration.ofSeconds(10);

    /**
     * How long to wait for a peer to test a challenge URL. The wait is longer than the peer's own timeout, so that the
     * peer can report a failure.
     */
    static final Duration CHECK_TIMEOUT = Duration.ofSeconds(12);

    /**
     * Maximum number of challenge URLs that this load balancer tests for its peers at once. Each test needs a thread.
     */
    private static final int MAX_CHECKS = 8;

    private static final Codec<Hello> HELLO_CODEC = Codec.of(Hello.class);

    static final Question<Hello, Hello> HELLO = new Question<>("acme-hello", HELLO_CODEC, HELLO_CODEC);

    /**
     * Asks another load balancer to serve our ACME challenges, because the CA's validation request may reach any load
     * balancer. The receiver acknowledges with an empty string once it is serving them.
     */
    static final Question<ActiveChallenges.Listing, String> SHOW =
            new Question<>("acme-challenges", Codec.of(ActiveChallenges.Listing.class), Codec.TEXT);

    static final Question<CheckRequest, PreflightCheck.Result> CHECK = new Question<>(
                    "acme-check", Codec.of(CheckRequest.class), Codec.of(PreflightCheck.Result.class))
            .withMaxInProgress(MAX_CHECKS);

    private static final Logger log = LoggerFactory.getLogger(CertificateSharing.class);

    private final AcmeState state;
    private final String authority;
    private final Peers peers;
    private final Worker worker;
    private final Supplier<Set<InetAddress>> ownAddresses;
    private final Runnable onChange;
    private final SealedBox box = new SealedBox();
    private final CertificateTable table;
    private final ReplicatedTable<CertificateTable.Entry> replicated;
    private final Set<String> otherAuthority = new HashSet<>();

    /**
     * @param onChange called when a peer sends data, such as certificates or challenges. Also called at the end of each
     *     synchronization with a peer
     */
    CertificateSharing(
            AcmeState state,
            String authority,
            Peers peers,
            Roster roster,
            Worker worker,
            Supplier<Set<InetAddress>> ownAddresses,
            Runnable onChange) {
        this.state = state;
        this.authority = authority;
        this.peers = peers;
        this.worker = worker;
        this.ownAddresses = ownAddresses;
        this.onChange = onChange;
        this.table = new CertificateTable(state, box, onChange);
        this.replicated = new ReplicatedTable<>(CertificateTable.DEFINITION, table, peers, roster, worker);
    }

    /**
     * Starts answering the other load balancers. May be called on any thread.
     *
     * @param checker fetches a challenge for another load balancer
     */
    void open(Function<CheckRequest, CompletableFuture<PreflightCheck.Result>> checker) {
        peers.answer(HELLO, worker, this::answerHello);
        peers.answerLater(SHOW, worker, this::answerChallenges);
        peers.answerLater(
                CHECK,
                worker,
                (from, request) -> table.isSharedWith(from.id()) ? checker.apply(request) : Peers.noAnswer());
        replicated.onComparisonEnd(this::recordFetched);
        replicated.open();
    }

    void updateView(PeerView view) {
        List<String> gone = state.members().updateView(view, state.now());
        state.challenges().removeMembers(gone);
        otherAuthority.removeAll(gone);
        tick();
    }

    /** Sends the periodic hello messages, and resumes certificate orders that have finished waiting for peers. */
    void tick() {
        for (String id : state.members().takeDueForHello(state.now())) {
            // An unanswered hello is normally resent. Do not resend it to a peer that seems to have automatic
            // certificates turned off, because such a peer never answers.
            boolean once = state.members().nonParticipants(state.now()).contains(id);
            peers.ask(
                    once ? HELLO.withResendInterval(Duration.ZERO) : HELLO,
                    id,
                    hello(),
                    AcmeMembers.SYNC_TIMEOUT,
                    worker,
                    answer -> answer.ifPresent(hello -> register(id, hello)));
        }
        state.challenges().completeWaiting();
    }

    private Hello hello() {
        return new Hello(authority, box.publicKey(), ownAddresses.get());
    }

    private Hello answerHello(Member from, Hello hello) {
        register(from.id(), hello);
        return hello();
    }

    private void register(String id, Hello hello) {
        if (!hello.authority().equals(authority)) {
            if (otherAuthority.add(id)) {
                log.warn(
                        "load balancer {} gets its certificates from another CA, so no certificates are"
                                + " shared with that load balancer",
                        id);
            }
            return;
        }
        try {
            state.members().helloReceived(id, SealedBox.publicKey(hello.key()), hello.addresses());
            sendChallenges(id);
        } catch (GeneralSecurityException e) {
            log.warn("load balancer {} sent a key that cannot be used: {}", id, e.getMessage());
        }
    }

    private void recordFetched() {
        peers.otherIds().stream()
                .filter(id -> replicated.stateOf(id) == PeerState.FETCHED)
                .forEach(state.members()::markFetched);
        onChange.run();
    }

    void send(IssuedCertificate certificate) {
        replicated.push(List.of(CertificateTable.entry(certificate)));
    }

    void send(AcmeAccount account) {
        replicated.push(List.of(CertificateTable.entry(account)));
    }

    void sendLedgerOf(String host) {
        replicated.push(List.of(table.ledgerEntry(), table.hostEntry(host)));
    }

    void sendLostAccounts() {
        replicated.push(List.of(table.ledgerEntry()));
    }

    void sendChallenges() {
        state.members().participants().keySet().forEach(this::sendChallenges);
    }

    private void sendChallenges(String id) {
        ActiveChallenges.Listing own = state.challenges().own();
        peers.ask(SHOW, id, own, SHOW_TIMEOUT, worker, answer -> {
            if (answer.isPresent()) {
                state.members().confirmed(id, own.revision());
                state.challenges().completeWaiting();
            }
        });
    }

    private CompletableFuture<String> answerChallenges(Member from, ActiveChallenges.Listing challenges) {
        if (!table.isSharedWith(from.id())) {
            return Peers.noAnswer();
        }
        CompletableFuture<?> shown = state.challenges().received(from.id(), challenges);
        onChange.run();
        return shown.thenApply(done -> "");
    }

    /**
     * Asks another load balancer to test a challenge URL. The result is empty if that load balancer does not answer.
     * May be called on any thread.
     */
    CompletableFuture<Optional<PreflightCheck.Result>> requestCheck(String id, CheckRequest request) {
        return peers.ask(CHECK, List.of(id), request, CHECK_TIMEOUT, worker)
                .thenApply(answers -> Optional.ofNullable(answers.get(id))
                        .map(result ->
                                new PreflightCheck.Result(result.outcome(), OrderFailure.excerpt(result.detail()))));
    }

    /** Returns the IP addresses of this load balancer and of the peers with which it shares certificates. */
    Set<InetAddress> addresses() {
        Set<InetAddress> all = new HashSet<>(ownAddresses.get());
        all.addAll(state.members().addresses());
        return all;
    }
}
